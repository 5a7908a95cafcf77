/** Starts a lab's servers with the current settings and displays the progress. */
import * as vscode from 'vscode';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { sameServers } from '../../common/platform/server-settings.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { cancelledError } from '../../common/text/errors.ts';
import { section } from '../manifest-ids.ts';
import type { LabProcess } from '../processes/lab-process.ts';
import { currentProxy, currentSettings, trustedFolder } from '../settings/current-settings.ts';
import { localize } from '../ui/notifications.ts';
import { withProgress } from '../ui/progress-indicator.ts';
import type { WindowSession } from './window-session.ts';
import type { WorkspaceLabs } from './workspace-labs.ts';

export class LabStarter {
  readonly #session: WindowSession;
  readonly #process: LabProcess;
  readonly #workspace: WorkspaceLabs;
  readonly #listener: vscode.Disposable;
  readonly #enqueue = serialQueue();
  /** The settings that were in effect the last time a lab started. */
  #applied: Record<string, unknown> | undefined;
  #current: { readonly lab: string; readonly done: Promise<void>; readonly abort: AbortController } | undefined;

  constructor(session: WindowSession, process: LabProcess, workspace: WorkspaceLabs) {
    this.#session = session;
    this.#process = process;
    this.#workspace = workspace;
    // Forward setting changes immediately, because a running search must stop if its external servers no longer match
    // the settings. Ignore invalid settings here. They are reported the next time a lab starts.
    this.#listener = vscode.workspace.onDidChangeConfiguration((event) => {
      if (process.running && event.affectsConfiguration(section)) this.configure().catch(() => {});
    });
  }

  dispose(): void {
    this.#listener.dispose();
  }

  /** Whether the server settings have changed since a lab last started. */
  get outdated(): boolean {
    return !this.#applied || !sameServers(this.#applied, currentSettings());
  }

  /**
   * Starts a lab's servers and makes it the current lab. Calls are serialized, and concurrent calls for the same lab
   * share one startup. A call for another lab cancels it, so that the new lab appears at once.
   */
  async open(lab: LabInfo): Promise<void> {
    if (this.#isOpen(lab) && !this.outdated) return;
    if (this.#current?.lab !== lab.id) {
      this.#current?.abort.abort(cancelledError());
      const abort = new AbortController();
      const opening = { lab: lab.id, abort, done: this.#enqueue(() => this.#start(lab, abort.signal)) };
      this.#current = opening;
      const onSettled = (): void => {
        if (this.#current === opening) this.#current = undefined;
      };
      opening.done.then(onSettled, onSettled);
    }
    await this.#current.done;
  }

  /**
   * Sends the current settings to the lab process.
   * @throws HumanError 'bad-setting' if a setting is invalid.
   */
  async configure(signal?: AbortSignal): Promise<void> {
    await this.#process.request(
      {
        method: 'configure',
        settings: currentSettings(),
        workspace: trustedFolder(),
        proxy: currentProxy(),
      },
      { signal },
    );
  }

  #isOpen(lab: LabInfo): boolean {
    const { phase, services, lab: current } = this.#session.state;
    const settled = phase === 'ready' || phase === 'running';
    const isReady = (id: string): boolean => services.some((service) => service.id === id && service.state === 'ready');
    return settled && current?.id === lab.id && lab.services.every(({ id }) => isReady(id));
  }

  async #start(lab: LabInfo, replaced: AbortSignal): Promise<void> {
    const title = localize('Preparing the lab', '正在准备实验');
    await withProgress(title, vscode.ProgressLocation.Notification, async (options) => {
      const settings = currentSettings();
      const signal = AbortSignal.any([replaced, options.signal ?? replaced]);
      await this.configure(signal);
      await this.#workspace.prepare(lab);
      await this.#process.request(
        { method: 'open', lab: lab.id, results: [...this.#session.resultsOf(lab.id)] },
        { ...options, signal },
      );
      this.#applied = settings;
    });
  }
}

/** Sends the panel the selected scene's earlier runs, so that selecting a client shows that client's last run. */
import type * as vscode from 'vscode';
import type { View } from '../../common/protocol/panel-state.ts';
import type { WindowSession } from '../labs/window-session.ts';
import { localFolders } from '../settings/current-settings.ts';
import type { LabPanel } from './lab-panel.ts';

export class PastRuns {
  readonly #session: WindowSession;
  readonly #panel: LabPanel;
  readonly #log: vscode.LogOutputChannel;
  /** The paths of the histories last sent to the page. */
  #reported = '';

  constructor(session: WindowSession, panel: LabPanel, log: vscode.LogOutputChannel) {
    this.#session = session;
    this.#panel = panel;
    this.#log = log;
  }

  /** Updates the panel whenever the selection or the results change. */
  follow(): vscode.Disposable {
    return { dispose: this.#session.onChange(() => void this.#sync()) };
  }

  /** Resends the runs to a newly loaded page. */
  async refresh(): Promise<void> {
    this.#reported = '';
    await this.#sync();
  }

  async #sync(): Promise<void> {
    const files = this.#files();
    const wanted = files.join('\n');
    // Avoid competing for CPU time with a live run.
    const { phase, aside } = this.#session.state;
    if ((phase === 'running' && !aside) || wanted === this.#reported) return;
    this.#reported = wanted;
    const runs = await Promise.all(files.map((file) => this.#read(file)));
    if (this.#reported === wanted) this.#panel.send({ type: 'past', runs: runs.filter((run) => run !== undefined) });
  }

  /** Returns every client's history files for the selected scene, excluding the run that is already displayed. */
  #files(): string[] {
    const { state, header } = this.#session;
    const own = state.results.filter(({ scene }) => scene === state.scene);
    // List the latest runs first, because the panel shows the first run that it finds for each client.
    const files = [...own.map(({ file }) => file), ...own.map(({ before }) => before)].filter(
      (file) => file !== undefined,
    );
    return files.filter((file) => header === undefined || !file.endsWith(`${header.run}.jsonl`));
  }

  /** Reads a history. Returns undefined if the file has been pruned or is corrupted. */
  async #read(file: string): Promise<NonNullable<View['run']> | undefined> {
    const { readHistory } = await import('../../common/history/read.ts');
    const { inEditorPaths } = await import('../editor/editor-paths.ts');
    try {
      const { header, events } = await inEditorPaths((await readHistory(file)).history, localFolders());
      return { header, events: [...events] };
    } catch (error) {
      this.#log.debug(String(error));
      return undefined;
    }
  }
}

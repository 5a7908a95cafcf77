/** Gives the panel the earlier runs of its scene, so that each is in sight again when its client is chosen. */
import type * as vscode from 'vscode';
import type { View } from '../../protocol/panel-state.ts';
import type { WindowSession } from '../labs/window-session.ts';
import type { LabPanel } from './lab-panel.ts';

export class PastRuns {
  readonly #session: WindowSession;
  readonly #panel: LabPanel;
  readonly #log: vscode.LogOutputChannel;
  /** The histories that the page has been given. */
  #reported = '';

  constructor(session: WindowSession, panel: LabPanel, log: vscode.LogOutputChannel) {
    this.#session = session;
    this.#panel = panel;
    this.#log = log;
  }

  /** Follows what is chosen and what is run. */
  follow(): vscode.Disposable {
    return { dispose: this.#session.onChange(() => void this.#look()) };
  }

  /** The page is a new one, and has none. */
  async refresh(): Promise<void> {
    this.#reported = '';
    await this.#look();
  }

  async #look(): Promise<void> {
    const files = this.#files();
    const wanted = files.join('\n');
    // The run that is under way needs the machine.
    if (this.#session.state.phase === 'running' || wanted === this.#reported) return;
    this.#reported = wanted;
    const runs = await Promise.all(files.map((file) => this.#read(file)));
    if (this.#reported === wanted) this.#panel.send({ type: 'past', runs: runs.filter((run) => run !== undefined) });
  }

  /** Of all clients in the scene that is chosen, but for the run that the lab process shows itself. */
  #files(): string[] {
    const { state, header } = this.#session;
    const own = state.results.filter(({ scene }) => scene === state.scene);
    // The latest first: that is the one that stands for its client.
    const files = [...own.map(({ file }) => file), ...own.map(({ before }) => before)].filter(
      (file) => file !== undefined,
    );
    return files.filter((file) => header === undefined || !file.endsWith(`${header.run}.jsonl`));
  }

  /** Nothing for one that has made room for others, or is damaged. */
  async #read(file: string): Promise<NonNullable<View['run']> | undefined> {
    const { readHistory } = await import('../../history/read.ts');
    try {
      const { header, events } = (await readHistory(file)).history;
      return { header, events: [...events] };
    } catch (error) {
      this.#log.debug(String(error));
      return undefined;
    }
  }
}

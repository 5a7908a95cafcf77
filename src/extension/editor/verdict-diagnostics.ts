/** Highlights and annotates the line that caused a failure in the learner's file, and lists it in the Problems view. */
import * as vscode from 'vscode';
import { isCurrentFailure, isStale, resultOfRun } from '../../common/protocol/exercise-results.ts';
import type { WindowSession } from '../labs/window-session.ts';
import { blamedLineOf } from './blamed-line.ts';
import { LineProblems } from './line-problems.ts';

export class Diagnostics implements vscode.Disposable {
  readonly #session: WindowSession;
  readonly #problems = new LineProblems('distributed-lab');
  readonly #disposables: vscode.Disposable;
  /** The ID of the run whose verdict was last processed. */
  #run: string | undefined;
  /** The revision of the code that the diagnostic was reported for. */
  #revision: string | undefined;

  constructor(session: WindowSession) {
    this.#session = session;
    this.#disposables = vscode.Disposable.from(this.#problems, {
      dispose: session.onChange(() => void this.#follow()),
    });
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  async #follow(): Promise<void> {
    const { header, verdict } = this.#session;
    if (!header) {
      this.#run = undefined;
      return this.#problems.clear();
    }
    const progress = this.#session.progressOf(header.lab);
    const result = resultOfRun(this.#session.state.results, header.run);
    if (!verdict || !result || header.run === this.#run) return;
    // A run of edited code is not marked unless the edit is undone, because its line numbers may no longer match.
    if (isStale(result, progress)) return;
    this.#run = header.run;
    const mark = blamedLineOf(header, verdict);
    // A run that passes does not clear a failure of the same code.
    const hasFailure = Object.values(progress?.results ?? {}).some(isCurrentFailure);
    if (!mark && hasFailure && this.#revision === progress?.revision) return;
    this.#revision = result.revision;
    this.#problems.clear();
    if (mark) await this.#problems.add([mark]);
  }
}

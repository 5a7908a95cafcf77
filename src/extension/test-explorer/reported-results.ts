/** Marks Test Explorer results as outdated when the code changes, and restores them if the change is undone. */
import * as vscode from 'vscode';

interface Reported {
  readonly lab: string;
  readonly revision: string | undefined;
  readonly report: (run: vscode.TestRun, item: vscode.TestItem) => void;
}

export class ReportedResults {
  readonly #controller: vscode.TestController;
  readonly #revisionOf: (lab: string) => string | undefined;
  /** The last result of each test, by test ID. */
  readonly #results = new Map<string, Reported & { stale: boolean }>();

  /** @param revisionOf returns the current revision of a lab's exercise */
  constructor(controller: vscode.TestController, revisionOf: (lab: string) => string | undefined) {
    this.#controller = controller;
    this.#revisionOf = revisionOf;
  }

  add(run: vscode.TestRun, item: vscode.TestItem, result: Reported): void {
    result.report(run, item);
    this.#results.set(item.id, { ...result, stale: false });
  }

  forget(item: vscode.TestItem): void {
    this.#results.delete(item.id);
  }

  /** Compares each result with the current code. */
  update(): void {
    const restored = new Map<vscode.TestItem, Reported>();
    for (const [id, result] of this.#results) {
      const item = this.#controller.items.get(result.lab)?.children.get(id);
      const stale = result.revision !== this.#revisionOf(result.lab);
      if (!item || stale === result.stale) continue;
      result.stale = stale;
      if (stale) this.#controller.invalidateTestResults(item);
      else restored.set(item, result);
    }
    if (restored.size === 0) return;
    // VS Code cannot revalidate a result, so report it again. A continuous run does not open any views.
    const request = new vscode.TestRunRequest([...restored.keys()], undefined, undefined, true, true);
    const run = this.#controller.createTestRun(request, undefined, false);
    for (const [item, { report }] of restored) report(run, item);
    run.end();
  }
}

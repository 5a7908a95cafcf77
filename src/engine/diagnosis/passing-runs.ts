/** Summarizes a search's passing runs in bounded memory, so that a failing run can be compared with them. */

import type { HistoryEvent, Unrecorded, Verdict } from '../../common/protocol/history.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import type { CheckResult } from '../checkers/core/check-result.ts';
import type { RunCoverage } from '../coverage/run-coverage.ts';
import { type CommandShape, isBackground, labeledTasks, type Task } from './trace.ts';

/** The parts of a run's result that a diagnosis needs. */
export interface ObservedRun {
  readonly events: readonly HistoryEvent[];
  readonly verdict: Unrecorded<Verdict> & Pick<CheckResult, 'advice'>;
  readonly coverage?: Pick<RunCoverage, 'branches' | 'hits'> | undefined;
}

/** One path through an operation. */
interface Path {
  readonly steps: readonly CommandShape[];
  readonly result: string;
}

const limits = { operations: 64, paths: 100, steps: 40 } as const;

export class PassingRuns {
  /** The distinct paths through each operation. */
  readonly #paths = new Map<string, Map<string, Path>>();
  /** The number of runs that executed each branch. */
  readonly #branches = new Map<string, number>();
  #measuredRuns = 0;

  /** Ignores a run that did not pass. */
  add({ events, verdict, coverage }: ObservedRun): void {
    if (verdict.outcome !== 'holds') return;
    for (const branch of coverage?.branches ?? []) this.#branches.set(branch, (this.#branches.get(branch) ?? 0) + 1);
    if (coverage) this.#measuredRuns++;
    for (const task of labeledTasks(runModelOf(events))) {
      const kind = kindOf(task);
      if (!this.#paths.has(kind) && this.#paths.size < limits.operations) this.#paths.set(kind, new Map());
      const paths = this.#paths.get(kind);
      if (!paths || paths.size >= limits.paths || task.completion?.type === 'info') continue;
      const path = pathOf(task);
      paths.set(`${path.steps.map(keyOf)} ${path.result}`, path);
    }
  }

  /** Returns whether under a fifth of the runs executed the branch. A run can execute a faulty branch and still pass. */
  isRare(branch: string): boolean {
    return (this.#branches.get(branch) ?? 0) < this.#measuredRuns / 5;
  }

  /**
   * Returns the commands of the most similar passing execution of the same operation. If `task` returned a result, only
   * executions with that result are considered, because a different result explains different commands.
   */
  nearest(task: Task): readonly CommandShape[] | undefined {
    const { steps, result } = pathOf(task);
    const own = new Set(steps.flatMap((step) => [keyOf(step), step.signature]));
    const similarity = (path: Path): number =>
      path.steps
        .flatMap((step) => [keyOf(step), step.signature])
        .reduce((sum, key) => sum + (own.has(key) ? 1 : -0.1), 0);
    return [...(this.#paths.get(kindOf(task))?.values() ?? [])]
      .filter((path) => task.completion?.type !== 'ok' || path.result === result)
      .sort((a, b) => similarity(b) - similarity(a))[0]?.steps;
  }
}

const keyOf = ({ signature, outcome }: CommandShape): string => `${signature} ${outcome}`;

/** Processes such as A and B, or payments-1 and payments-2, run the same code. */
const kindOf = ({ invoke }: Task): string => `${invoke.process.replace(/^[A-Z]$|-\d+$/, '')} ${invoke.operation}`;

function pathOf({ commands, completion }: Task): Path {
  const steps = new Map<string, CommandShape>();
  for (const command of commands) {
    if (steps.size === limits.steps || isBackground(command)) break;
    const { operation, name, code, sql, signature, outcome, line } = command;
    steps.set(keyOf(command), { operation, name, code, sql, signature, outcome, line });
  }
  const value = JSON.stringify(completion?.value ?? null)
    .replace(/\d+/g, '0')
    .slice(0, 200);
  return { steps: [...steps.values()], result: `${completion?.type} ${value}` };
}

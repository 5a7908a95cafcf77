/**
 * Finds the pauses that would repeat a run that passed. If the paused request's next command conflicts with nothing that
 * the others did in that run, then pausing at that command gives everyone the same replies, and so on for the command
 * after it. The evidence is the paused run itself, so it includes the paths that only a race takes.
 *
 * The pauses at both ends of such a stretch always run, because the service may read a clock or start a task within it.
 */

import { memoized } from '../../common/run-model/interval-index.ts';
import type { Execution } from '../run/execution.ts';
import type { CaseRun } from '../run/run-case.ts';
import { pointKey } from '../run/trace.ts';
import { type Catalogs, conflicts, type Footprint, footprintOf, union } from './footprint.ts';

const endsTransaction = ({ command }: Execution): boolean => /commit|rollback/.test(command.statement.role);

/** The shapes of the commands with which pools test a connection. */
const pings: ReadonlySet<string> = new Set(['', 'PING', 'SELECT ?']);

/** Other setup commands can release a lock, as `ROLLBACK TO` and `SET autocommit` do. */
export const isInert = ({ command: { statement } }: Execution): boolean =>
  statement.role === 'setup' && pings.has(statement.shape.toUpperCase());

export class EquivalentPauses {
  readonly #catalogs: Catalogs;
  readonly #serial: Footprint;
  /** Background work depends on timing, so everything that it has done in any run counts. */
  #background = union([]);
  /** For each equivalent pause, the commands that followed the pause that ran, and the position of its own. */
  readonly #stretches = new Map<string, { readonly uses: readonly Footprint[]; readonly at: number }>();
  /** Returns the position of the first command that conflicts with background work. */
  #firstConflict = (_uses: readonly Footprint[]): number => -1;

  constructor(serial: readonly CaseRun[], catalogs: Catalogs) {
    this.#catalogs = catalogs;
    this.#serial = this.#of(serial.flatMap(({ stage }) => stage.trace.steps));
    for (const run of serial) this.#noteBackground(run);
  }

  /** The answer can change in either direction as runs are recorded. */
  has({ order, faults: [fault] }: CaseRun['planned']): boolean {
    const stretch = fault?.fault === 'pause' && this.#stretches.get(`${order} ${pointKey(fault)}`);
    const end = stretch ? this.#firstConflict(stretch.uses) : -1;
    return !!stretch && (end < 0 || stretch.at < end);
  }

  /** @param run passed with a single pause */
  record(run: CaseRun): void {
    this.#noteBackground(run);
    const { trace, injected } = run.stage;
    const [{ fault, step: paused } = {}] = injected;
    const attempt = paused?.attempt;
    if (!attempt || fault?.side !== 'after') return;
    // Requests on one instance also share its memory.
    if (
      trace.attempts.some(
        (one) => one !== attempt && one.gateway === attempt.gateway && one.invoke.time > paused.issuedAt,
      )
    )
      return;
    const own = trace.steps.filter((step) => step.attempt === attempt && !isInert(step));
    const later = own.slice(own.indexOf(paused) + 1);
    const others = this.#overtaking(run, later);
    const snapshots = snapshotReads(own);
    const uses = later.map((step) => this.#of([step]));
    for (const [i, step] of later.entries()) {
      if (!isMovable(step) || snapshots.has(step) || conflicts(uses[i] as Footprint, others)) return;
      for (const point of [step.before, later[i + 1]?.before && step.after])
        if (point) this.#stretches.set(`${run.planned.order} ${pointKey(point)}`, { uses, at: i });
    }
  }

  /** Returns what the other requests could do during a pause. @param later the commands that followed the pause */
  #overtaking({ stage: { trace } }: CaseRun, later: readonly Execution[]): Footprint {
    const [next, end] = [later[0], later.find(endsTransaction)];
    const others = trace.attempts.filter((attempt) => attempt !== next?.attempt);
    return union(
      others.map((attempt) => {
        const steps = trace.steps.filter((step) => step.attempt === attempt);
        const late = steps.find(
          ({ overtakes, after, time = 0 }) => after && !overtakes && time > (next?.issuedAt ?? 0),
        );
        if (!late) return this.#of(steps);
        const waitedForLock = next && end && late.issuedAt < next.issuedAt && (late.time ?? 0) > end.issuedAt;
        if (waitedForLock) return this.#of(steps.filter(({ issuedAt }) => issuedAt < end.issuedAt));
        // The request may only have been slow, and might have gone further in another run.
        return union([this.#of(steps), this.#serial]);
      }),
    );
  }

  #noteBackground({ stage }: CaseRun): void {
    this.#background = union([this.#background, this.#of(stage.trace.steps.filter(({ attempt }) => !attempt))]);
    this.#firstConflict = memoized((uses) => uses.findIndex((one) => conflicts(one, this.#background)));
  }

  #of(steps: readonly Execution[]): Footprint {
    return footprintOf(steps, this.#catalogs);
  }
}

/** Returns whether a command neither publishes data nor releases a lock. */
function isMovable({ command: { statement, transaction }, reply, after, isDurable }: Execution): boolean {
  if (!after || reply?.error || statement.subjects.length === 0 || statement.shape.includes(';')) return false;
  return statement.role === 'read' || (transaction !== undefined && !isDurable);
}

/** Returns the reads that can fix a transaction's snapshot of every table, and its first command. */
export function snapshotReads(steps: readonly Execution[]): Set<Execution> {
  const found = new Set<Execution>();
  const seen = new Map<unknown, Set<string>>();
  for (const step of steps) {
    const { connection, transaction, statement } = step.command;
    const roles = (transaction && seen.get(connection)) || new Set<string>();
    seen.set(connection, roles);
    if (endsTransaction(step)) roles.clear();
    // Without autocommit, the first statement opens the transaction.
    else if (step.after && (transaction || step.reply?.transaction === 'open')) {
      if (roles.size === 0 || (statement.role === 'read' && !roles.has('read'))) found.add(step);
      roles.add(statement.role);
    }
  }
  return found;
}

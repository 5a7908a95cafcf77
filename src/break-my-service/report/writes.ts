/** Determines which of a run's writes took effect, and which of them can have broken the invariant. */

import { hasTrait } from '../../common/commands/traits.ts';
import { isInterleaving } from '../../common/protocol/app/cases.ts';
import { lookupBy } from '../../common/run-model/interval-index.ts';
import { analyze, dialectOf } from '../../common/sql/analyze.ts';
import { mentionsTable } from '../../common/sql/predicates.ts';
import { sqlValues } from '../../common/sql/values.ts';
import { isEmptyReply } from '../deploy/traffic/statements.ts';
import { commitsIn } from '../run/record/commits.ts';
import type { RecordedFault, RecordedRun, RecordedStep, RecordedTrace } from '../run/record/recorded-run.ts';
import { isSql, sqlOf } from '../run/record/steps.ts';

/** Returns when a command went to the server, which is after any pause before it. */
export const sentAt = ({ invoke }: RecordedStep): number => invoke?.time ?? Number.POSITIVE_INFINITY;

/** Returns a function that finds the steps in which the same service sends the same statement, with the same detail. */
export function alikeIn(
  detailOf: (step: RecordedStep) => unknown,
): (step: RecordedStep, steps: readonly RecordedStep[]) => readonly RecordedStep[] {
  const keyOf = (step: RecordedStep): string => {
    const { statement, connection } = step.command;
    return `${connection.gateway.service} ${connection.server} ${statement.shape} ${JSON.stringify(detailOf(step))}`;
  };
  const lookup = lookupBy(keyOf);
  return (step, steps) => lookup(keyOf(step), steps);
}

export const alike = alikeIn(() => '');

export const hasSameArguments = (one: RecordedStep, other: RecordedStep): boolean =>
  JSON.stringify(one.command.args) === JSON.stringify(other.command.args);

export const hasSameResult = (one: RecordedStep, other: RecordedStep): boolean =>
  JSON.stringify(one.reply?.value) === JSON.stringify(other.reply?.value);

/** Returns the fault that decided a run: the last one that made something fail, or else the first. */
export const decisiveFault = ({ injected }: RecordedRun): RecordedFault | undefined =>
  injected.findLast(({ fault }) => !isInterleaving(fault.fault)) ?? injected[0];

/** Returns whether a second execution of a write adds to the first. */
export function accumulates(write: RecordedStep): boolean {
  if (!isSql(write)) return hasTrait(write.command.operation, 'accumulates', 'script');
  if (sqlOf(write).verb !== 'UPDATE' && sqlOf(write).onConflict !== 'update') return true;
  return [...sqlValues(write.command).stored.values()].includes(undefined);
}

/** Returns the tables or keys that a command is known to write. */
export function targetsOf(step: RecordedStep): readonly string[] {
  if (!isSql(step)) return step.command.statement.subjects;
  return sqlOf(step).statements.flatMap(({ writes }) => writes.map(({ table }) => table));
}

/** Returns whether a write calls a stored procedure or function, whose tables the traffic does not show. */
export const isRoutine = (step: RecordedStep): boolean =>
  ['CALL', 'SELECT', 'DO', 'EXECUTE'].includes(sqlOf(step).verb) &&
  targetsOf(step).length === 0 &&
  !sqlOf(step).calls.includes('nextval');

/** Two services can have tables of the same name in their own databases. */
export function sharesStore(
  { command: { connection: one } }: RecordedStep,
  { command: { connection: other } }: RecordedStep,
): boolean {
  return (
    one.server === other.server && (one.gateway.service === other.gateway.service || one.database === other.database)
  );
}

/** Returns whether a command uses a table or key that a write changes. */
export const usesTargetOf = (step: RecordedStep, write: RecordedStep): boolean =>
  sharesStore(step, write) && targetsOf(write).some((target) => step.command.statement.subjects.includes(target));

export const usesLockKey = (step: RecordedStep): boolean => /(?<![bc])lock/i.test(step.command.key ?? '');

/** Matches a table, or a segment of a key, that stores logins. Other names, such as `session_seat`, are business data. */
const sessionStore =
  /(^|[:./])((spring|django|laravel|phpredis|user|auth|login|http|web)[_-]?)?sessions?(_attributes)?($|[:./])/i;

/** Frameworks write sessions and locks in every request, so those rarely explain a violation. */
export const isBookkeeping = (step: RecordedStep): boolean =>
  usesLockKey(step) || sessionStore.test(step.command.statement.subjects[0] ?? '');

/** Returns whether the server accepted a write but found nothing to apply it to. */
export function isNoOp(step: RecordedStep): boolean {
  const { reply, command } = step;
  if (!reply || reply.error || reply.keptValues) return false;
  // A row count describes only the last or outermost statement.
  if (isSql(step))
    return (
      targetsOf(step).length === 1 &&
      sqlOf(step).statements.length === 1 &&
      sqlOf(step).verb !== 'SELECT' &&
      isEmptyReply(reply)
    );
  return hasTrait(command.operation, 'takes', 'reportsNoOp') && isEmptyReply(reply);
}

export class Writes {
  /** The writes that the services sent to the servers, with any result. */
  readonly all: readonly RecordedStep[];
  /** The writes that changed something and were committed. */
  readonly applied: readonly RecordedStep[];
  readonly #commits = new Map<RecordedStep, RecordedStep>();
  readonly #query: string | undefined;

  constructor(run: RecordedTrace & Pick<RecordedRun, 'violation'>) {
    this.#query = run.violation?.query;
    this.all = run.steps.filter(
      (step) =>
        !step.command.call &&
        !step.command.amqp?.delivery &&
        step.command.statement.role === 'write' &&
        (step.before || step.after || step.reply?.value === 'QUEUED') &&
        (isSql(step)
          ? targetsOf(step).length > 0 || isRoutine(step)
          : !hasTrait(step.command.operation, 'expires', 'endsTransaction')),
    );
    const commitOf = commitsIn(run);
    for (const write of this.all) {
      const commit = commitOf(write);
      if (commit && !isNoOp(write)) this.#commits.set(write, commit);
    }
    this.applied = [...this.#commits.keys()];
  }

  isApplied(write: RecordedStep): boolean {
    return this.#commits.has(write);
  }

  /** Returns the earliest time at which other requests could see a write. It is infinite if the write had no effect. */
  visibleAt(write: RecordedStep): number {
    const commit = this.#commits.get(write);
    return commit ? sentAt(commit) : Number.POSITIVE_INFINITY;
  }

  /** Returns whether the violated invariant reads one of a SQL command's tables. */
  isChecked(step: RecordedStep, tables: readonly string[] = targetsOf(step)): boolean {
    const query = analyze(this.#query ?? '', dialectOf(step.command.operation));
    return isSql(step) && tables.some((table) => mentionsTable(query, table));
  }

  /** Like {@link isChecked}, but the invariant must also name a column that an UPDATE sets. */
  setsCheckedColumn(write: RecordedStep): boolean {
    const columns = [...sqlValues(write.command).stored.keys()];
    return this.isChecked(write) && (sqlOf(write).verb !== 'UPDATE' || this.isChecked(write, columns));
  }

  /** Returns whether a write can change the result of the invariant's query. */
  isSuspect(write: RecordedStep): boolean {
    return this.isChecked(write) || (this.#query !== undefined && isRoutine(write));
  }

  /** Returns the writes that are most likely to matter to the invariant. */
  likeliest(writes: readonly RecordedStep[]): RecordedStep[] {
    const rank = (write: RecordedStep): number =>
      this.isChecked(write) ? 4 : this.isSuspect(write) ? 3 : isBookkeeping(write) ? 0 : isSql(write) ? 2 : 1;
    const ranks = writes.map(rank);
    const best = Math.max(...ranks);
    return writes.filter((_, i) => ranks[i] === best);
  }
}

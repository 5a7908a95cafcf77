/** Determines which of a run's writes took effect, and which of them can have broken the invariant. */

import { hasTrait } from '../../common/commands/traits.ts';
import { isInterleaving } from '../../common/protocol/app/cases.ts';
import { type Analysis, analyze, analyzeCommand, dialectOf, isStatement } from '../../common/sql/analyze.ts';
import { mentionsTable } from '../../common/sql/predicates.ts';
import { sqlValues } from '../../common/sql/values.ts';
import { isEmptyReply } from '../deploy/traffic/statements.ts';
import type { Execution } from '../run/execution.ts';
import { commitsIn } from '../run/record/commits.ts';
import type { CaseRun } from '../run/run-case.ts';
import type { Injected } from '../run/stage.ts';

export const isSql = ({ command }: Execution): boolean => isStatement(command.operation);

export const sqlOf = ({ command: { operation, args } }: Execution): Analysis =>
  analyzeCommand({ operation, value: args });

/** Returns when a command went to the server, which is after any pause before it. */
export const sentAt = ({ invoke }: Execution): number => invoke?.time ?? Number.POSITIVE_INFINITY;

/** Returns the steps in which the same service sends the same statement to the same server. */
export const alike = ({ command: { statement, connection } }: Execution, steps: readonly Execution[]): Execution[] =>
  steps.filter(
    ({ command }) =>
      command.statement.shape === statement.shape &&
      command.connection.server === connection.server &&
      command.connection.gateway.service === connection.gateway.service,
  );

export const hasSameArguments = (one: Execution, other: Execution): boolean =>
  JSON.stringify(one.command.args) === JSON.stringify(other.command.args);

export const hasSameResult = (one: Execution, other: Execution): boolean =>
  JSON.stringify(one.reply?.value) === JSON.stringify(other.reply?.value);

/** Returns the fault that decided a run: the last one that made something fail, or else the first. */
export const decisiveFault = ({ stage: { injected } }: CaseRun): Injected | undefined =>
  injected.findLast(({ fault }) => !isInterleaving(fault.fault)) ?? injected[0];

/** Returns the run without faults that starts with the same request. */
export const modelOf = (run: CaseRun, serial: readonly CaseRun[]): CaseRun | undefined =>
  serial.find(({ planned }) => planned.order[0] === run.planned.order[0]) ?? serial[0];

/** Returns whether a second execution of a write adds to the first. */
export function accumulates(write: Execution): boolean {
  if (!isSql(write)) return hasTrait(write.command.operation, 'accumulates', 'script');
  if (sqlOf(write).verb !== 'UPDATE' && sqlOf(write).onConflict !== 'update') return true;
  return [...sqlValues(write.command).stored.values()].includes(undefined);
}

/** Returns the tables or keys that a command is known to write. */
export function targetsOf(step: Execution): readonly string[] {
  if (!isSql(step)) return step.command.statement.subjects;
  return sqlOf(step).statements.flatMap(({ writes }) => writes.map(({ table }) => table));
}

/** Returns whether a write calls a stored procedure or function, whose tables the traffic does not show. */
export const isRoutine = (step: Execution): boolean =>
  ['CALL', 'SELECT', 'DO', 'EXECUTE'].includes(sqlOf(step).verb) &&
  targetsOf(step).length === 0 &&
  !sqlOf(step).calls.includes('nextval');

/** Two services can have tables of the same name in their own databases. */
export function sharesStore(
  { command: { connection: one } }: Execution,
  { command: { connection: other } }: Execution,
): boolean {
  return (
    one.server === other.server && (one.gateway.service === other.gateway.service || one.database === other.database)
  );
}

/** Returns whether a command uses a table or key that a write changes. */
export const usesTargetOf = (step: Execution, write: Execution): boolean =>
  sharesStore(step, write) && targetsOf(write).some((target) => step.command.statement.subjects.includes(target));

export const usesLockKey = (step: Execution): boolean => /(?<![bc])lock/i.test(step.command.key ?? '');

/** Matches a table, or a segment of a key, that stores logins. Other names, such as `session_seat`, are business data. */
const sessionStore =
  /(^|[:./])((spring|django|laravel|phpredis|user|auth|login|http|web)[_-]?)?sessions?(_attributes)?($|[:./])/i;

/** Frameworks write sessions and locks in every request, so those rarely explain a violation. */
export const isBookkeeping = (step: Execution): boolean =>
  usesLockKey(step) || sessionStore.test(step.command.statement.subjects[0] ?? '');

/** Returns whether the server accepted a write but reported that it changed nothing. */
export function isNoOp(step: Execution): boolean {
  const { reply, command } = step;
  if (!reply || reply.error) return false;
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
  readonly all: readonly Execution[];
  /** The writes that changed something and were committed. */
  readonly applied: readonly Execution[];
  readonly #commits = new Map<Execution, Execution>();
  readonly #query: string | undefined;

  constructor({ stage: { trace }, violation }: CaseRun) {
    this.#query = violation?.query;
    this.all = trace.steps.filter(
      (step) =>
        !step.command.call &&
        !step.command.amqp?.delivery &&
        step.command.statement.role === 'write' &&
        (step.before || step.after || step.reply?.value === 'QUEUED') &&
        (isSql(step)
          ? targetsOf(step).length > 0 || isRoutine(step)
          : !hasTrait(step.command.operation, 'expires', 'endsTransaction')),
    );
    const commitOf = commitsIn(trace);
    for (const write of this.all) {
      const commit = commitOf(write);
      if (commit && !isNoOp(write)) this.#commits.set(write, commit);
    }
    this.applied = [...this.#commits.keys()];
  }

  /** Returns the earliest time at which other requests could see a write. It is infinite if the write had no effect. */
  visibleAt(write: Execution): number {
    const commit = this.#commits.get(write);
    return commit ? sentAt(commit) : Number.POSITIVE_INFINITY;
  }

  /** Returns whether the violated invariant reads one of a SQL command's tables. */
  isChecked(step: Execution, tables: readonly string[] = targetsOf(step)): boolean {
    const query = analyze(this.#query ?? '', dialectOf(step.command.operation));
    return isSql(step) && tables.some((table) => mentionsTable(query, table));
  }

  /** Returns whether a write can change the result of the invariant's query. */
  isSuspect(write: Execution): boolean {
    return this.isChecked(write) || (this.#query !== undefined && isRoutine(write));
  }

  /** Returns the writes that are most likely to matter to the invariant. */
  likeliest(writes: readonly Execution[]): Execution[] {
    const rank = (write: Execution): number =>
      this.isChecked(write) ? 4 : this.isSuspect(write) ? 3 : isBookkeeping(write) ? 0 : isSql(write) ? 2 : 1;
    const ranks = writes.map(rank);
    const best = Math.max(...ranks);
    return writes.filter((_, i) => ranks[i] === best);
  }
}

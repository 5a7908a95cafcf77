/** Ranks the faults of one kind by how likely they are to expose a bug. Lower ranks run first. */
import { hasTrait } from '../../common/commands/traits.ts';
import { isInterleaving } from '../../common/protocol/app/cases.ts';
import type { Execution } from '../run/execution.ts';
import { activityOf } from '../run/record/steps.ts';
import type { CaseRun } from '../run/run-case.ts';
import type { Injected } from '../run/stage.ts';
import type { Scenario } from '../setup/service-file/config.ts';
import { type Catalogs, conflicts, footprintOf } from './footprint.ts';

const isWrite = ({ command: { statement, operation } }: Execution): boolean =>
  statement.role === 'write' && !hasTrait(operation, 'expires');
const subjectsOf = ({ command }: Execution): readonly string[] => command.statement.subjects;

/** For each step, returns whether its request makes a durable write later, and which of its subjects it writes next. */
function outlooksOf(steps: readonly Execution[]): Map<Execution, { hasDurable: boolean; written: string[] }> {
  const outlooks: ReturnType<typeof outlooksOf> = new Map();
  for (const own of Map.groupBy(steps, activityOf).values()) {
    const lastDurable = own.findLastIndex(({ isDurable }) => isDurable);
    const isWrittenNext = new Map<string, boolean>();
    for (const [at, step] of [...own.entries()].reverse()) {
      const written = subjectsOf(step).filter((name) => isWrittenNext.get(name));
      outlooks.set(step, { hasDurable: at < lastDurable, written });
      for (const name of subjectsOf(step)) isWrittenNext.set(name, isWrite(step));
    }
  }
  return outlooks;
}

/** Returns a function that ranks the faults at the commands of one serial run. */
export function faultRanks(
  { stage: { trace } }: CaseRun,
  serial: readonly CaseRun[],
  { noRows, proposed }: Scenario,
  catalogs: Catalogs,
): (injected: Injected) => number {
  const queries = JSON.stringify(Object.values({ ...noRows, ...proposed?.noRows }).map(({ query }) => query));
  const checked = new Set(queries.toLowerCase().match(/[\p{L}\w$]+/gu));
  const all = serial.flatMap(({ stage }) => stage.trace.steps);
  const written = footprintOf(all.filter(isWrite), catalogs);
  const users = new Map<string, Set<number | undefined>>();
  for (const step of all)
    for (const name of subjectsOf(step)) users.set(name, new Set(users.get(name)).add(step.attempt?.request));
  const outlooks = outlooksOf(trace.steps);
  // A transaction that updates several rows of a table can deadlock once it holds the first.
  const updates = trace.steps.filter(
    ({ command }) => command.transaction && command.statement.label.startsWith('UPDATE'),
  );
  const firstUpdates = new Set(
    [...Map.groupBy(updates, ({ command }) => command.transaction).values()]
      .flatMap((own) => [...Map.groupBy(own, ({ command }) => command.statement.label).values()])
      .map(([first, second]) => second && first),
  );

  /** Returns the tables and keys of a command that another request or background work also uses. */
  const sharedBy = (step: Execution): string[] =>
    subjectsOf(step).filter((name) => !step.attempt || (users.get(name)?.size ?? 0) > 1);

  function pauseRank(step: Execution): number {
    const shared = sharedBy(step);
    // The last read of a table before the request writes it is usually the check that a race defeats.
    const isCheck = (name: string): boolean =>
      step.command.statement.role === 'read' && !!outlooks.get(step)?.written.includes(name);
    const guarded = firstUpdates.has(step) ? shared : shared.filter(isCheck);
    if (guarded.length > 0) return guarded.some((name) => checked.has(name.toLowerCase())) ? 0 : 1;
    if (!conflicts(footprintOf([step], catalogs), written)) return 4;
    return shared.length > 0 && outlooks.get(step)?.hasDurable ? 2 : 3;
  }

  /** Work is lost or repeated if a fault separates two durable writes, or hides one from its caller. */
  function failureRank({ step, fault }: Injected): number {
    const { attempt, isDurable, command } = step;
    if (!isDurable || !(isWrite(step) || command.statement.role === 'commit')) return isWrite(step) ? 5 : 6;
    if (fault.side === 'before') return 4;
    if (!attempt || command.call) return 0;
    return command.key !== undefined ? 3 : outlooks.get(step)?.hasDurable ? 1 : 2;
  }

  return (injected) => {
    const { fault } = injected.fault;
    return isInterleaving(fault) || fault === 'redeliver' ? pauseRank(injected.step) : failureRank(injected);
  };
}

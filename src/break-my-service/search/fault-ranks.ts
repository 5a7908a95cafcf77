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
  const laterThan = (step: Execution): Execution[] =>
    trace.steps.slice(trace.steps.indexOf(step) + 1).filter((one) => activityOf(one) === activityOf(step));

  /** Returns the tables and keys of a command that another request or background work also uses. */
  const sharedBy = (step: Execution): string[] =>
    subjectsOf(step).filter((name) =>
      all.some(
        (one) => (!one.attempt || one.attempt.request !== step.attempt?.request) && subjectsOf(one).includes(name),
      ),
    );

  function pauseRank(step: Execution): number {
    const later = laterThan(step);
    const shared = sharedBy(step);
    // The last read of a table before the request writes it is usually the check that a race defeats.
    const guarded = shared.filter((name) => {
      const next = later.find((one) => subjectsOf(one).includes(name));
      return step.command.statement.role === 'read' && next && isWrite(next);
    });
    // A transaction that updates several rows of a table can deadlock once it holds the first.
    const { transaction, statement } = step.command;
    const [first, second] = trace.steps.filter(
      ({ command }) => command.transaction === transaction && command.statement.label === statement.label,
    );
    if (transaction && second && first === step && statement.label.startsWith('UPDATE')) guarded.push(...shared);
    if (guarded.length > 0) return guarded.some((name) => checked.has(name.toLowerCase())) ? 0 : 1;
    if (!conflicts(footprintOf([step], catalogs), written)) return 4;
    return shared.length > 0 && later.some(({ isDurable }) => isDurable) ? 2 : 3;
  }

  /** Work is lost or repeated if a fault separates two durable writes, or hides one from its caller. */
  function failureRank({ step, fault }: Injected): number {
    const { attempt, isDurable, command } = step;
    if (!isDurable || !(isWrite(step) || command.statement.role === 'commit')) return isWrite(step) ? 5 : 6;
    if (fault.side === 'before') return 4;
    if (!attempt || command.call) return 0;
    return command.key !== undefined ? 3 : laterThan(step).some((one) => one.isDurable) ? 1 : 2;
  }

  return (injected) => {
    const { fault } = injected.fault;
    return isInterleaving(fault) || fault === 'redeliver' ? pauseRank(injected.step) : failureRank(injected);
  };
}

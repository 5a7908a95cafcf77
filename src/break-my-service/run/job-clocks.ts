/** Finds signs that a job or a check depends on the time. The hooks see only the clocks of the service's processes. */
import { hasTrait } from '../../common/commands/traits.ts';
import { analyze } from '../../common/sql/analyze.ts';
import { mayDependOnTime, mayReturnTime } from '../../common/sql/predicates.ts';
import type { Catalog } from '../deploy/data/catalog.ts';
import { catalogDatabases, databaseOf } from '../deploy/data/databases.ts';
import type { Deployment } from '../deploy/deployment.ts';
import type { Gateway } from '../deploy/traffic/gateway.ts';
import { isEmptyReply } from '../deploy/traffic/statements.ts';
import type { Behavior } from './behavior.ts';
import type { Execution } from './execution.ts';
import { commitsIn } from './record/commits.ts';
import { isSql, sqlOf } from './record/steps.ts';
import type { Trace } from './trace.ts';

/** The arguments of each process's latest empty poll of each shape. They change if one of them is the time. */
const pollArguments = new WeakMap<Gateway, Map<string, string>>();

/** Returns whether the catalogs show that the runs so far should not have skipped time. */
export function learnSchema(
  behavior: Behavior,
  deployment: Deployment,
  scenario: string,
  all: readonly Catalog[],
): boolean {
  const hasSkipped = behavior.skipsWaits && behavior.skipped > 0;
  behavior.timeNames = {
    opaque: new Set(all.flatMap((one) => [...one.indirect, ...one.triggered])),
    columns: new Set(all.flatMap((one) => [...one.times])),
  };
  // A server without a catalog may change data on its own.
  if (all.length < catalogDatabases(deployment.sandbox).length || checksTime(behavior, deployment, scenario))
    behavior.skipsWaits = false;
  return hasSkipped && !behavior.skipsWaits;
}

/** An `after` step or a command can check anything. */
export function checksTime({ timeNames }: Behavior, deployment: Deployment, scenario: string): boolean {
  const { after, commands, noRows, proposed } = deployment.scenario(scenario);
  const queries = [...Object.values(noRows), ...Object.values(proposed?.noRows ?? {})].flatMap(
    (entry) => analyze(entry.query, databaseOf(deployment.sandbox, entry)?.dialect ?? 'postgres').statements,
  );
  return after.length + Object.keys(commands).length > 0 || queries.some((one) => mayDependOnTime(one, timeNames));
}

export function asksForTime(behavior: Behavior, step: Execution): boolean {
  const { command, reply } = step;
  const { statement, operation, args, connection } = command;
  const { shape, role } = statement;
  if (hasTrait(operation, 'readsClock')) return true;
  if (!reply || role === 'setup') return false;
  if (isSql(step) && sqlOf(step).statements.some((one) => mayDependOnTime(one, behavior.timeNames))) return true;
  if (!isEmptyReply(reply)) return false;
  const known = pollArguments.get(connection.gateway) ?? new Map<string, string>();
  const [previous, latest] = [known.get(shape), JSON.stringify(args)];
  pollArguments.set(connection.gateway, known.set(shape, latest));
  if (previous && previous !== latest && behavior.polls.has(shape)) return true;
  // A script can read the time, and a stream's messages can be claimed by their age.
  return hasTrait(operation, 'script', 'delivers');
}

/** Returns whether any of the steps after a skip may have read a time that one of them stored. */
export function readsOwnTime({ timeNames }: Behavior, trace: Trace, steps: readonly Execution[]): boolean {
  const found = steps.filter((step) => isSql(step) && step.reply && !step.reply.error && !isEmptyReply(step.reply));
  const commitOf = commitsIn(trace);
  const sees = (read: Execution, write: Execution): boolean =>
    sqlOf(write).writes.some(({ table }) => read.command.statement.subjects.includes(table)) &&
    (commitOf(write) !== undefined || write.transaction === read.transaction);
  return found.some(
    (read, at) => mayReturnTime(sqlOf(read), timeNames) && found.slice(0, at + 1).some((write) => sees(read, write)),
  );
}

/** Returns whether a job's tick sent nothing, or left the rows that it found. It may be waiting for them to age. */
export function hasPostponed(tick: readonly Execution[]): boolean {
  if (tick.some(({ isUnanswered, reply }) => isUnanswered || reply?.error)) return false;
  const found = tick.filter(({ reply, command }) => (reply && !isEmptyReply(reply)) || command.amqp);
  const hasActed = found.some(({ command }) => command.statement.role === 'write');
  return tick.length === 0 || (!hasActed && found.some(({ command }) => command.statement.subjects.length > 0));
}

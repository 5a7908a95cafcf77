/** Decides whether a crash needs the service's real startup. When in doubt, it does, and no spare is used. */
import { hasTrait } from '../../common/commands/traits.ts';
import { analyzeCommand, isStatement, type Statement } from '../../common/sql/analyze.ts';
import { statementRole } from '../../common/sql/roles.ts';
import type { Deployment } from '../deploy/deployment.ts';
import type { AppCommand } from '../deploy/traffic/gateway.ts';
import type { Scenario } from '../setup/service-file/config.ts';
import { type Catalogs, conflicts, type Footprint, footprintOf, union } from './footprint.ts';

/** The tables in which migration tools keep their history and locks. */
const history = /migrations(_lock)?$|schema_(history|version)$|^(databasechangelog|alembic_|goose_db_|sequelizemeta)/i;

/** @param used the data that the scenario's runs have used so far */
export function needsRealStartup(
  deployment: Deployment,
  scenario: Scenario,
  used: Footprint,
  catalogs: Catalogs,
): boolean {
  const { config, sandbox, running } = deployment;
  const hasUnseenState =
    config.outside.length > 0 ||
    sandbox.files.hasChanged ||
    Object.values(config.services).some(({ helper }) => helper) ||
    running.some(({ gateway }) => gateway.undecoded.length > 0);
  if (hasUnseenState || sandbox.broker?.queues.wasEmptied || ownsQueue(deployment)) return true;
  const steps = startupWork(deployment, used);
  // The `before` steps can change any data. A 'setup' command that remains subscribes or looks for open transactions.
  if (steps.some(({ command }) => scenario.before.length > 0 || command.statement.role !== 'read')) return true;
  const own = footprintOf(steps, catalogs);
  return own.writes.size > 0 || conflicts(own, used);
}

/** Returns whether an instance that starts can act on the unfinished work of another instance's request. */
export function startupUses(deployment: Deployment, used: Footprint, catalogs: Catalogs): boolean {
  return conflicts(footprintOf(startupWork(deployment, used), catalogs), used);
}

/** Returns whether an instance without requests uses no data at all, so that a spare can wait through any scenario. */
export const isPassive = (deployment: Deployment): boolean => startupWork(deployment, union([])).length === 0;

/** Returns the startup's commands, without migrations and the setup of connections. */
function startupWork({ startup }: Deployment, used: Footprint): { command: AppCommand }[] {
  const all = [...startup.commands.values()];
  // A migration releases its advisory lock, whereas a leader keeps it.
  const unlocks = all.some(({ statement }) => /advisory_(xact_|unlock)|release_lock/i.test(statement.shape));
  const isHarmless = ({ operation, args, statement, connection }: AppCommand): boolean => {
    if (!isStatement(operation)) return statement.role === 'setup' && !hasTrait(operation, 'subscription');
    const isHistory = (table: string): boolean => history.test(table) && !used.reads.has(`${connection.kind} ${table}`);
    return analyzeCommand({ operation, value: args }).statements.every((one) => {
      const tables = [...one.reads, ...one.writes.map(({ table }) => table)];
      const onlyLocks = tables.length === 0 && one.calls.some((name) => /advisory|^(get|release)_lock$/.test(name));
      return onlyLocks ? unlocks : usesNoRows(one) || (tables.length > 0 && tables.every(isHistory));
    });
  };
  return all.flatMap((command) => (isHarmless(command) ? [] : { command }));
}

function usesNoRows(statement: Statement): boolean {
  const { verb, words } = statement;
  if (verb === 'LISTEN' || words.includes('PG_PREPARED_XACTS')) return false;
  return ['CREATE', 'ALTER', 'COMMENT'].includes(verb) || !['read', 'lock', 'write'].includes(statementRole(statement));
}

/** A queue of an instance's own ends with it, whereas a spare's would already have collected the run's messages. */
function ownsQueue({ running, sandbox }: Deployment): boolean {
  const instances = running.filter(({ worker, service }) => !worker && !service).map(({ gateway }) => gateway.channels);
  const consumed = instances.map((channels) =>
    channels.flatMap(({ consumers }) => Array.from(consumers.values(), ({ queue }) => queue)),
  );
  return [...(sandbox.broker?.queues.byName ?? [])].some(([name, { owner, declaration }]) => {
    const count = consumed.filter((queues) => queues.includes(name)).length;
    return (
      instances.flat().some(({ relay }) => relay === owner) || (count > 0 && (declaration.autoDelete || count === 1))
    );
  });
}

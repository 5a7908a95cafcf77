/** Writes the start commands of services that call each other, and the entries of `services`. */
import { posix } from 'node:path';
import type { SandboxKind } from '../../../../common/protocol/inspector/records.ts';
import type { Wiring } from './feign.ts';
import { variable } from './service.ts';
import { prepareSteps, type Setup, scriptsOf } from './setup.ts';

const configurationServer = /nacos-config|cloud-starter-config|consul-config|apollo/;

export const startCommand = ({ service, plan }: Setup, { args }: Wiring): string =>
  [plan.start ?? 'your-start-command', ...new Set(args.get(service))].join(' ');

/** Returns the name of the database that a service uses outside the sandbox, as far as it is known. */
const databaseName = ({ plan, scripts }: Setup): string | undefined => scripts.database ?? plan.databaseName;

function sharesDatabase(one: Setup, other: Setup): boolean {
  const [name, otherName] = [databaseName(one), databaseName(other)];
  if (one.plan.database !== other.plan.database) return false;
  return name && otherName ? name === otherName : scriptsOf(one).some((path) => scriptsOf(other).includes(path));
}

/** An entry inherits the top-level `env`, so the main service's profiles and JSON settings must be undone. */
function ownVariables({ service, plan }: Setup, main: Setup, hasSeveralServers: boolean): Record<string, string> {
  const neutral = {
    SPRING_PROFILES_ACTIVE: service.spring?.read('spring.profiles.active') || 'default',
    SPRING_APPLICATION_JSON: '{}',
  };
  const inherited = main.plan.env;
  const env = { ...Object.fromEntries(Object.entries(neutral).filter(([name]) => name in inherited)), ...plan.env };
  return {
    ...Object.fromEntries(Object.entries(env).filter(([name, value]) => inherited[name] !== value)),
    ...(hasSeveralServers && plan.database && { DATABASE_URL: variable(`${plan.database}.url`) }),
  };
}

/** @param hasSeveralServers whether the file has several SQL servers */
export function serviceEntries(
  main: Setup,
  callees: ReadonlyMap<string, Setup>,
  wiring: Wiring,
  hasSeveralServers: boolean,
): Record<string, object> {
  const entries: Record<string, object> = {};
  const databases = new Map<Setup, string | undefined>([[main, undefined]]);
  for (const [name, setup] of callees) {
    const { plan, scripts, folder } = setup;
    const sharers = [...databases.keys()].filter((other) => sharesDatabase(setup, other));
    const database = sharers[0] ? databases.get(sharers[0]) : plan.database && (databaseName(setup) ?? name);
    databases.set(setup, database);
    const loaded = sharers.flatMap(scriptsOf);
    const load = scripts.load.filter((path) => !loaded.includes(posix.join(folder, path)));
    const env = ownVariables(setup, main, hasSeveralServers);
    entries[name] = {
      root: posix.relative(main.folder, folder) || undefined,
      start: startCommand(setup, wiring),
      env: Object.keys(env).length > 0 ? env : undefined,
      ready: plan.ready,
      database,
      prepare: prepareSteps({ ...setup, scripts: { ...scripts, load } }, hasSeveralServers ? plan.database : undefined),
    };
  }
  return entries;
}

/**
 * Without a health check, a called Spring service connects to its database on first use. That is not assumed if a
 * configuration server could supply a real address.
 */
export function lazyServers(main: Setup, callees: readonly Setup[]): SandboxKind[] {
  const all = [main, ...callees];
  const isLocal = all.every(({ service }) => !configurationServer.test(service.dependencies));
  const databases = callees.flatMap(({ plan }) => (isLocal && !plan.ready && plan.database) || []);
  return [...new Set([...databases, ...all.flatMap(({ plan }) => plan.lazy ?? [])])];
}

/** Applies the defaults of a valid service file, and expands its shorthands. */
import { resolve } from 'node:path';
import { appFaultKinds, defaultAppFaults } from '../../../common/protocol/app/cases.ts';
import { appWarningNames } from '../../../common/protocol/app/results.ts';
import type { SandboxKind } from '../../../common/protocol/inspector/records.ts';
import { isDatabase } from '../../../common/servers/server-kinds.ts';
import {
  type AppConfig,
  type DoubleRoute,
  type Invariants,
  type NamedService,
  type RedisCommand,
  type Scenario,
  type Service,
  type Step,
  selfName,
  type Worker,
} from './config.ts';
import type { Route } from './route-schema.ts';
import {
  type AppFile,
  type AppScenario,
  maxSerial,
  type Proposals,
  type RedisStep,
  type ScenarioStep,
} from './schema.ts';
import type { ServiceConfig } from './service-schema.ts';
import {
  dependenciesOf,
  hasAddress,
  listens,
  refersTo,
  resetRequest,
  sqlServerOf,
  startOrder,
  workersOf,
} from './services.ts';
import { parseDuration, splitCommand } from './syntax.ts';

function mapValues<From, To>(
  values: Readonly<Record<string, From>> | undefined,
  convert: (value: From, name: string) => To,
): Record<string, To> {
  return Object.fromEntries(Object.entries(values ?? {}).map(([name, value]) => [name, convert(value, name)]));
}

/** @param root the absolute path of the main service's folder */
export function resolveFile(file: AppFile, root: string, servers: readonly SandboxKind[]): AppConfig {
  const { failOn = [], requestTimeout = '15s' } = file;
  const services = mapValues(file.services, (entry, name) => namedService(file, name, entry, root, servers));
  return {
    ...service(file, undefined, root, servers),
    written: new Set(Object.keys(file) as (keyof AppFile)[]),
    start: splitCommand(file.start),
    workers: workers(file),
    services,
    callsSelf: refersTo(file, selfName) && !(selfName in services),
    startOrder: startOrder(file),
    ownDatabases: [...new Set(Object.values(services).flatMap(({ database }) => database ?? []))],
    scenarios: mapValues(file.scenarios, (one) => resolveScenario(file, one)),
    recordPort: file.recordPort ?? 0,
    redisPassword: file.redisPassword ?? true,
    lowerCaseTableNames: file.lowerCaseTableNames ?? false,
    lazy: file.lazy ?? [],
    outside: file.outside ?? [],
    unneeded: file.unneeded ?? [],
    unfenced: file.unfenced ?? [],
    readOnly: (file.readOnly ?? []).map((path) => resolve(root, path)),
    outcome: file.outcome,
    ignore: file.ignore ?? [],
    settle: parseDuration(file.settle ?? '1s'),
    skipTime: (file.skipTime ?? []).map(parseDuration),
    failOn: failOn.includes('warnings') ? appWarningNames : failOn,
    allow: file.allow ?? [],
    secondFaults: file.secondFaults ?? true,
    allPauses: file.allPauses ?? false,
    spare: file.spare ?? true,
    startTimeout: parseDuration(file.startTimeout ?? '2m'),
    requestTimeout: parseDuration(requestTimeout),
    requestTimeoutLabel: requestTimeout,
  };
}

function workers(file: AppFile): Worker[] {
  const entries = workersOf(file);
  const commands = entries.map(({ start }) => JSON.stringify(splitCommand(start)));
  let count = entries.length;
  return entries.map((entry, i) => {
    const isSingle = entry.instances === 1 || commands.filter((one) => one === commands[i]).length > 1;
    const name = i === 0 ? 'worker' : `worker-${i + 1}`;
    return { name, start: splitCommand(entry.start), copy: isSingle ? undefined : `worker-${++count}` };
  });
}

function service(file: AppFile, name: string | undefined, root: string, servers: readonly SandboxKind[]): Service {
  const { start, env, ready = [], prepare = [], database }: ServiceConfig = file.services?.[name ?? ''] ?? file;
  const sqlServer = sqlServerOf(file, servers.filter(isDatabase), name);
  return {
    name,
    root,
    start: start === undefined ? undefined : splitCommand(start),
    env: { ...file.env, ...env },
    ready: [ready].flat(),
    prepare: prepare.map((one) => {
      if ('sql' in one) return { ...one, service: name };
      if ('redis' in one) return redis(one);
      return 'run' in one ? { run: splitCommand(one.run) } : { build: splitCommand(one.build) };
    }),
    database,
    sqlServer,
    servers: servers.filter((kind) => refersTo([start, env], kind) || (database && kind === sqlServer)),
  };
}

function namedService(
  file: AppFile,
  name: string,
  entry: ServiceConfig,
  root: string,
  servers: readonly SandboxKind[],
): NamedService {
  const { url, host, routes, reset, helper = false, faults, gatewayTimeout } = entry;
  const send = resetRequest(entry);
  let copy = `${name}-2`;
  while (file.services?.[copy]) copy += '+';
  return {
    ...service(file, name, resolve(root, entry.root ?? ''), servers),
    name,
    copy: entry.start && !helper && entry.instances !== 1 ? copy : undefined,
    url,
    host,
    routes: routes && mapValues(routes, resolveRoute),
    reset: send ? { send } : reset ? { run: splitCommand(reset) } : undefined,
    helper,
    faults,
    gatewayTimeout: gatewayTimeout ? parseDuration(gatewayTimeout) : undefined,
    hasAddress: hasAddress(entry),
    listens: listens(file, name),
    dependencies: dependenciesOf(file, name),
  };
}

export const resolveRoute = (route: Route): DoubleRoute => ({ status: 200, headers: {}, where: {}, ...route });

/** Returns the entry of a test double that the file does not have yet. */
export function resolveDouble({ root }: AppConfig, name: string, host: string): NamedService {
  const entry = { host, routes: {} };
  return namedService({ start: '', scenarios: {}, services: { [name]: entry } }, name, entry, root, []);
}

export function resolveScenario(
  { faults = defaultAppFaults, failOn = [] }: Pick<AppFile, 'faults' | 'failOn'>,
  written: AppScenario,
): Scenario {
  const { before = [], together, noRows, responses, calls, serial, proposed } = written;
  const copies = together.flatMap(({ times = 1, ...request }) => Array(times).fill(request));
  const after = (written.after ?? []).map(step);
  const commands = mapValues(written.commands, splitCommand);
  const laterChecks = after.filter((one) => 'run' in one || Object.keys(one.expect).length > 0);
  // Deleting the last proposal answers it. Only {} asks for new ones.
  const kinds = Object.values(proposed ?? {});
  const isAnswered = kinds.length > 0 && kinds.every((named) => Object.keys(named ?? {}).length === 0);
  const opaqueChecks = Object.keys(commands).length + laterChecks.length;
  return {
    ...invariants(written),
    before: before.map((one) => ('sql' in one ? one : step(one))),
    together: copies,
    after,
    commands,
    proposed: proposed && !isAnswered ? invariants(proposed) : undefined,
    hasCallProposals: proposed?.calls !== undefined,
    proposesSerial: written.hasUsers === true && copies.length <= maxSerial,
    faults: written.faults ?? faults,
    allowedFaults: written.faults ?? appFaultKinds,
    opaqueChecks,
    canFailBuild:
      Object.keys({ ...noRows, ...responses, ...calls, ...serial }).length + opaqueChecks + failOn.length > 0,
  };
}

const redis = ({ redis, db = 0 }: RedisStep): RedisCommand => ({ redis: splitCommand(redis), db });

function step(written: ScenarioStep): Step {
  const one = { save: {}, expect: {}, ...written };
  if ('redis' in one) return { ...one, ...redis(one) };
  return 'run' in one ? { ...one, run: splitCommand(one.run) } : one;
}

function invariants({ noRows, responses = {}, calls = {}, serial = {} }: Proposals): Invariants {
  return {
    noRows: mapValues(noRows, (one) => (typeof one === 'string' ? { query: one } : one)),
    responses,
    calls,
    serial,
  };
}

/** The scenario of a run that only watches the service. */
export const idleScenario: Scenario = resolveScenario({}, { together: [] });

/** Returns the shortest way to write invariants in a service file. */
export function asWritten({ noRows, responses, calls, serial }: Invariants): object {
  const queries = mapValues(noRows, (one) => (Object.keys(one).length > 1 ? one : one.query));
  const kinds = Object.entries({ noRows: queries, responses, calls, serial });
  return Object.fromEntries(kinds.filter(([, named]) => Object.keys(named).length > 0));
}

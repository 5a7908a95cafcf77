/** What the entries of `services` refer to, and the order in which they start. */
import type { SandboxKind } from '../../../common/protocol/inspector/records.ts';
import { selfName } from './config.ts';
import type { AppFile, CommandLine } from './schema.ts';
import type { ServiceConfig } from './service-schema.ts';
import { patterns } from './syntax.ts';
import { variablesUnder } from './variables.ts';

export const servicesOf = ({ services = {} }: AppFile): [string, ServiceConfig][] => Object.entries(services);

export const workersOf = ({ workers = [] }: AppFile): { start: CommandLine; instances?: number | undefined }[] =>
  workers.map((one) => (typeof one === 'string' || Array.isArray(one) ? { start: one } : one));

export const hasAddress = ({ helper, start, url }: ServiceConfig): boolean => !helper || Boolean(start ?? url);

/** Returns the names of the variables that hold the services' addresses. */
export function addressVariables(config: AppFile): string[] {
  const names = servicesOf(config).flatMap(([name, service]) => (hasAddress(service) ? name : []));
  return [...names, selfName].flatMap((name) => [`${name}.url`, `${name}.host`, `${name}.port`]);
}

/** Returns `reset` if it is a request. A command such as `node /opt/purge.js` has the same form, but no HTTP method. */
export function resetRequest({ reset }: ServiceConfig): string | undefined {
  const method = typeof reset === 'string' && patterns.request.exec(reset)?.[1];
  return method && /^(?:GET|POST|PUT|PATCH|DELETE)$/i.test(method) ? reset : undefined;
}

export const refersTo = (value: unknown, name: string): boolean =>
  variablesUnder(value).some((variable) => variable.startsWith(`${name}.`));

/** Returns the other processes that an entry's own `start` and `env` refer to. */
export function dependenciesOf(config: AppFile, name: string): string[] {
  const { start, env } = config.services?.[name] ?? {};
  return servicesOf(config).flatMap(([other, service]) =>
    other !== name && service.start && refersTo([start, env], other) ? other : [],
  );
}

/**
 * Returns the entries that have `start`, each after its dependencies. Every entry inherits the top-level `env`, so a
 * reference there is only a preference: helpers come first, and then the services that it names.
 */
export function startOrder(config: AppFile): string[] {
  const rank = ([name, { helper }]: [string, ServiceConfig]): number =>
    helper ? 0 : refersTo(config.env, name) ? 1 : 2;
  const order = new Set<string>();
  const add = (name: string): void => {
    if (!order.has(name)) dependenciesOf(config, name).forEach(add);
    order.add(name);
  };
  for (const [name, { start }] of servicesOf(config).sort((a, b) => rank(a) - rank(b))) if (start) add(name);
  return [...order];
}

export function listens(config: AppFile, name: string): boolean {
  const service = config.services?.[name] ?? {};
  const { helper, url, ready, start, env } = service;
  const isUsed = refersTo(config, name) || variablesUnder([start, env]).includes('port');
  return !helper || isUsed || Boolean(url ?? ready ?? resetRequest(service));
}

/** Returns the one of `kinds` that a named service, or else the main service, uses by default. */
export function sqlServerOf(file: AppFile, kinds: readonly SandboxKind[], name?: string): SandboxKind | undefined {
  const namedIn = (part: unknown): SandboxKind[] =>
    kinds.filter((kind) => new RegExp(`\\$\\{${kind}\\.|"server":"${kind}"`).test(JSON.stringify(part ?? '')));
  const { services, start, workers, env } = file;
  const [ofMain, ofOthers] = [namedIn([start, workers, env]), namedIn(services)];
  const main = kinds.find((kind) => ofMain.includes(kind) || !ofOthers.includes(kind)) ?? kinds[0];
  return namedIn(name && services?.[name])[0] ?? main;
}

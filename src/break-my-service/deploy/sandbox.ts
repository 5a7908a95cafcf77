/** Starts the servers for a service. They are never shared with the Inspector's sandbox, because every run resets them. */

import type { RunHeader } from '../../common/protocol/history.ts';
import type { SandboxKind } from '../../common/protocol/inspector/records.ts';
import { productOf } from '../../common/servers/server-kinds.ts';
import { HumanError } from '../../common/text/errors.ts';
import { joinSentences, type Text } from '../../common/text/text.ts';
import { ServerSet } from '../../engine/servers/server-set.ts';
import { SourceLines } from '../../inspector/origins/source-lines.ts';
import { applicationAccount } from '../../inspector/sandbox/accounts.ts';
import { accessFor } from '../../inspector/sandbox/saved-access.ts';
import { type ServerOptions, startServers } from '../../inspector/sandbox/servers.ts';
import type { Endpoint } from '../../servers/core/admin.ts';
import type { AppData } from '../../servers/core/app-data.ts';
import { MariaDbData } from '../../servers/mariadb/app-data.ts';
import { mySqlMissing } from '../../servers/mysql/executable.ts';
import type { Link } from '../../servers/network/link.ts';
import { PostgresData } from '../../servers/postgres/app-data.ts';
import { RabbitMqData } from '../../servers/rabbitmq/app-data.ts';
import { RedisData } from '../../servers/redis/app-data.ts';
import { openLoginLink } from '../../servers/redis/login-link.ts';
import { ZooKeeperData } from '../../servers/zookeeper/app-data.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import { environmentProblems } from '../setup/service-file/consistency.ts';
import type { App } from '../setup/service-file/read.ts';
import { loadSecrets } from '../setup/service-file/secrets-file.ts';
import type { Variables } from '../setup/service-file/variables.ts';
import { possibleCause } from './isolation/blocked-log.ts';
import { Credentials } from './isolation/credentials.ts';
import { Guard } from './isolation/guard.ts';
import { ProjectCopy } from './isolation/project-copy.ts';
import { jdkVariables } from './processes/environment.ts';
import { ServerWatch } from './server-watch.ts';
import type { GatewayOptions } from './traffic/gateway.ts';
import { Gate } from './traffic/providers/gate.ts';
import { guessesAsCause } from './traffic/providers/guesses.ts';
import { ProviderDoubles } from './traffic/providers/provider-doubles.ts';
import { ServiceDirectory } from './traffic/service-directory.ts';

const dataTypes: Readonly<Record<SandboxKind, new (endpoint: Endpoint) => AppData>> = {
  postgres: PostgresData,
  mysql: MariaDbData,
  mariadb: MariaDbData,
  redis: RedisData,
  zookeeper: ZooKeeperData,
  rabbitmq: RabbitMqData,
};

export interface AppOptions extends Omit<ServerOptions, 'progress'> {
  readonly app: App;
  /** Asks the user whether to go on although a connection is unverified. Without it, the answer is no. */
  readonly confirm?: ((question: Text, detail: Text, signal: AbortSignal) => Promise<boolean>) | undefined;
  progress(message: Text, fraction?: number): void;
}

interface ServerUse {
  /** The servers that no serial run has used. It is undefined before the first run. */
  unused?: readonly SandboxKind[];
  /** The services that have connected to no server in any serial run. Undefined stands for the main service. */
  unconnected: readonly (string | undefined)[];
  /** Explains a login that a server has refused, which a service may tolerate by skipping its locks or its cache. */
  refusedLogin?: Text | undefined;
}

export interface AppSandbox extends AppOptions, GatewayOptions, Pick<RunHeader, 'runtime'> {
  readonly data: ReadonlyMap<SandboxKind, AppData>;
  readonly watch: ServerWatch;
  readonly guard: Guard;
  readonly files: ProjectCopy;
  readonly serverUse: ServerUse;
  readonly directory: ServiceDirectory;
  readonly gate: Gate;
  readonly providers: ProviderDoubles;
  readonly jdk: Variables;
}

/** Runs `use` with running servers, and stops them afterward. */
export async function withSandbox<T>(options: AppOptions, use: (sandbox: AppSandbox) => Promise<T>): Promise<T> {
  await loadSecrets(options.app.path);
  const credentials = new Credentials(options.app.config);
  const problem = environmentProblems(options.app).next().value;
  if (problem) throw new AppFileError(options.app, ...problem);
  const jdk = await jdkVariables(options.app);
  const directory = new ServiceDirectory(credentials);
  const sourceLines = await SourceLines.open();
  const files = await ProjectCopy.open(options.app);
  const guard = await Guard.open(options.app, files);
  const probed = guard.start(sourceLines.pythonHooks, options.log);
  const set = new ServerSet({ log: options.log });
  const watch = new ServerWatch();
  const data = new Map<SandboxKind, AppData>();
  const links: Link[] = [];
  try {
    await directory.open(options.app);
    const wanted = await Promise.all(
      options.app.servers.map(async (kind) => ({ kind, ...(await accessFor(undefined, kind, () => {})) })),
    );
    const serverOptions: ServerOptions = { ...options, progress: ({ text }) => options.progress(text) };
    const servers = await startServers(set, wanted, serverOptions, options.app.config);
    for (const { node } of servers) watch.add(node);
    // The two products differ in constraints and locking, so a verdict on MariaDB would say nothing about MySQL.
    if (servers.some(({ kind, node }) => productOf(node).kind !== kind))
      throw mySqlMissing(set.runtime?.kind === 'containers' ? options.settings.images.mysql : undefined);
    const endpoints = new Map<SandboxKind, Endpoint>();
    for (const { kind, node, password } of servers) {
      const account = await applicationAccount(kind, node.endpoint, password);
      if (kind === 'redis' && !options.app.config.redisPassword) links.push(await openLoginLink(account));
      endpoints.set(kind, kind === 'redis' && links[0] ? { host: '127.0.0.1', port: links[0].port } : account);
      data.set(kind, new dataTypes[kind](account));
      await data.get(kind)?.configure?.();
    }
    const services = servers.map(({ kind, node }) => ({ id: kind, kind, version: node.version }));
    await probed;
    const providers = new ProviderDoubles(options.app.config, directory, credentials);
    const sandbox = {
      ...options,
      signal: AbortSignal.any([options.signal, watch.signal]),
      watch,
      sourceLines,
      endpoints,
      data,
      broker: [...data.values()].find((one) => one instanceof RabbitMqData),
      services,
      runtime: set.runtime?.kind ?? '',
      guard,
      files,
      serverUse: { unconnected: [] },
      credentials,
      directory,
      providers,
      gate: new Gate(guard, providers, credentials),
      jdk,
      callees: directory.callees,
    };
    return await explained(sandbox, () => use(sandbox));
  } catch (error) {
    await watch.requireRunning();
    throw error;
  } finally {
    await probed;
    await Promise.all(
      [...data.values(), ...links, sourceLines, guard, files, directory].map((resource) => resource.close()),
    );
    await set.close();
  }
}

/** The failures that a blocked connection or a guessed reply can cause. */
const blockedMayCause = [
  'app-start-failed',
  'app-prepare-failed',
  'app-reset-failed',
  'app-not-connected',
  'bad-app-file',
];
/** These already name their cause. */
export const explainedErrors = new WeakSet<HumanError>();

/** Redacts the errors of `work`, and adds what the sandbox has blocked or guessed. A server's exit replaces any outcome. */
export async function explained<T>(sandbox: AppSandbox, work: () => Promise<T>): Promise<T> {
  const { guard, credentials, watch } = sandbox;
  try {
    return await work().finally(() => watch.requireRunning());
  } catch (error) {
    const blocked = guard.blocked.all;
    const causes = [blocked.length > 0 ? possibleCause(blocked) : [], guessesAsCause(sandbox) ?? []].flat();
    if (
      error instanceof HumanError &&
      blockedMayCause.includes(error.code) &&
      causes.length > 0 &&
      !explainedErrors.has(error)
    ) {
      explainedErrors.add(error);
      const next = joinSentences([...causes, error.next]);
      Object.assign(error, { next, message: `${error.text.en} ${next.en}` });
    }
    throw credentials.error(error);
  }
}

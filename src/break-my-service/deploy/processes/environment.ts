/** Builds the command line and the environment that point a user's command at the sandbox. */

import { findJdk, homeOf } from '../../../common/platform/executables/find-java.ts';
import { ownerEnvironment } from '../../../common/platform/processes/owned-resources.ts';
import { connectionVariables } from '../../../inspector/sandbox/environment-variables.ts';
import { connectionUrl, jdbcUrl } from '../../../servers/core/connection-url.ts';
import { type Command, serviceOf } from '../../setup/service-file/config.ts';
import type { App } from '../../setup/service-file/read.ts';
import { expand, type serverProperties, type Variables, variablesIn } from '../../setup/service-file/variables.ts';
import { endpointsOf } from '../data/databases.ts';
import type { Endpoints } from '../traffic/gateway.ts';

export interface Launch {
  readonly argv: readonly string[];
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

function serverVariables(endpoints: Endpoints): Variables {
  const entries = [...endpoints].flatMap(([kind, endpoint]) => {
    const { host, port, user, password, database } = endpoint;
    const values: Record<(typeof serverProperties)[number], unknown> = {
      ...{ host, port, user, password, database },
      url: connectionUrl(kind, endpoint),
      jdbcUrl: jdbcUrl(kind, endpoint),
      hosts: `${host}:${port}`,
    };
    return Object.entries({ ...values, ...(kind === 'rabbitmq' && { vhost: '/' }) }).map(([name, value]) => [
      `${kind}.${name}`,
      value,
    ]);
  });
  return Object.fromEntries(entries);
}

/**
 * Finds a JDK only for a file that asks for one. Any other service keeps the user's own `java`.
 * @throws HumanError 'no-builder'
 */
export async function jdkVariables({ json }: App): Promise<Variables> {
  if (!variablesIn(json).includes('jdk.home')) return {};
  return { 'jdk.home': await homeOf(await findJdk('Java', { code: 'no-builder' })) };
}

/** Returns a launch with only the variables that the sandbox and the service file set. */
export function ownLaunchOf(
  app: App,
  command: Command,
  endpoints: Endpoints,
  own: Variables & { readonly port: number },
  service?: string,
): Launch {
  const { root, env, database, sqlServer } = serviceOf(app.config, service);
  const servers = endpointsOf(endpoints, database);
  const variables = { ...own, ...serverVariables(servers) };
  const configured = Object.entries(env).map(([name, value]) => [name, expand(String(value), variables)]);
  return {
    argv: command.map((word) => expand(word, variables)),
    cwd: root,
    env: {
      PYTHONUNBUFFERED: '1',
      PORT: String(own.port),
      SERVER_PORT: String(own.port),
      ...connectionVariables(servers, sqlServer),
      ...Object.fromEntries(configured),
    },
  };
}

interface Surroundings {
  readonly app: App;
  readonly directory: { variables(): Variables };
  readonly jdk: Variables;
}

/** @param service the entry of `services` whose `root` and `env` apply */
export function launchOf(
  { app, directory, jdk }: Surroundings,
  command: Command,
  endpoints: Endpoints,
  own: Variables & { readonly port: number },
  service?: string,
): Launch {
  const launch = ownLaunchOf(app, command, endpoints, { ...directory.variables(), ...jdk, ...own }, service);
  // libpq prefers an inherited PGHOSTADDR or PGSERVICE to PGHOST.
  const { ELECTRON_RUN_AS_NODE, PGHOSTADDR, PGSERVICE, ...inherited } = process.env;
  return { ...launch, env: { ...inherited, ...launch.env, ...ownerEnvironment() } };
}

/** The test doubles that answer for outside hosts. An unknown host gets a new one, and an unknown route gets a guess. */
import { isIP } from 'node:net';
import type { AppConfig } from '../../../setup/service-file/config.ts';
import { guessRoute, type NewRoute } from '../../../setup/service-file/guess-route.ts';
import { resolveDouble, resolveRoute } from '../../../setup/service-file/resolve.ts';
import { parseHost } from '../../../setup/service-file/server-addresses.ts';
import { isReservedName } from '../../../setup/service-file/service-consistency.ts';
import type { Credentials } from '../../isolation/credentials.ts';
import type { Call } from '../call.ts';
import type { ServiceDirectory } from '../service-directory.ts';
import { callStatement } from '../statements.ts';
import type { TestDouble } from '../test-double.ts';

/** Past this many routes of a host, a call is reported as having no route. */
const maxRoutes = 50;

export class ProviderDoubles {
  /** The routes that the session has added, oldest first. */
  readonly added: NewRoute[] = [];
  /** How many of them the service file has. */
  saved = 0;
  readonly #config: AppConfig;
  readonly #directory: ServiceDirectory;
  readonly #credentials: Credentials;
  readonly #starting = new Map<string, Promise<TestDouble>>();

  constructor(config: AppConfig, directory: ServiceDirectory, credentials: Credentials) {
    this.#config = config;
    this.#directory = directory;
    this.#credentials = credentials;
  }

  async of(host: string, port: number): Promise<[name: string, double: TestDouble]> {
    const { services } = this.#config;
    const named = (wanted: number): string | undefined =>
      Object.values(services).find((one) => {
        const written = one.host ? parseHost(one.host.toLowerCase(), 0) : undefined;
        return written?.host.replace(/^(?:127\.0\.0\.1|::1)$/, 'localhost') === host && written.port === wanted;
      })?.name;
    const name = named(port) ?? named(0) ?? this.#add(host, port);
    const double = (await this.#starting.get(name)) ?? (this.#directory.callees.get(name) as TestDouble);
    double.learn ??= (call) => this.#learn(name, call);
    return [name, double];
  }

  /** The ports of this machine belong to different programs. */
  #add(host: string, port: number): string {
    const isLocal = host === 'localhost';
    const labels = host.split('.').slice(0, host.includes('.') ? -1 : 1);
    const words = labels.filter((label) => !/^(?:\w*api|www|smtp|com?|[^a-z].*)$/.test(label)).join('-');
    const base = isLocal ? `localhost-${port}` : (!isIP(host) && words.slice(0, 36)) || 'provider';
    let name = base;
    for (let n = 2; name in this.#config.services || isReservedName(name); n++) name = `${base}-${n}`;
    const written = isLocal ? `${host}:${port}` : isIP(host) === 6 ? `[${host}]` : host;
    Object.assign(this.#config.services, { [name]: resolveDouble(this.#config, name, written) });
    this.#starting.set(name, this.#directory.addDouble(name, {}));
    return name;
  }

  #learn(service: string, call: Pick<Call, 'method' | 'path' | 'body'>): ReturnType<NonNullable<TestDouble['learn']>> {
    const { routes = {} } = this.#config.services[service] ?? {};
    if (Object.keys(routes).length >= maxRoutes || !/^\w+ \//.test(`${call.method} ${call.path}`)) return undefined;
    let count = 0;
    const { shape } = callStatement(call, (path) => this.#credentials.text(path));
    const name = shape.replace(/(?<=\/)(?::|[^/]*[*{}])[^/]*/g, () => (++count > 1 ? `:id${count}` : ':id'));
    const route = guessRoute(name, call.body);
    this.added.push({ service, name, route });
    const resolved = resolveRoute(route);
    Object.assign(routes, { [name]: resolved });
    return [name, resolved];
  }
}

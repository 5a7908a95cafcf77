/** The test doubles that answer for outside hosts. An unknown host gets a new one, and an unknown route gets a guess. */
import { isIP } from 'node:net';
import { isCredential } from '../../../../common/redaction/http-credentials.ts';
import type { AppConfig } from '../../../setup/service-file/config.ts';
import { resolveDouble, resolveRoute } from '../../../setup/service-file/resolve.ts';
import { mailRoute } from '../../../setup/service-file/route-patterns.ts';
import type { Route } from '../../../setup/service-file/route-schema.ts';
import { parseHost } from '../../../setup/service-file/server-addresses.ts';
import { isReservedName } from '../../../setup/service-file/service-consistency.ts';
import type { Credentials } from '../../isolation/credentials.ts';
import type { Call } from '../call.ts';
import type { ServiceDirectory } from '../service-directory.ts';
import { callStatement } from '../statements.ts';
import type { TestDouble } from '../test-double.ts';

export interface NewRoute {
  readonly service: string;
  readonly name: string;
  readonly route: Route;
}

/** Past this many routes of a host, a call is reported as having no route. */
const maxRoutes = 50;
const maxEchoed = 20;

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
    const route = name === mailRoute ? { status: 250 } : guess(call, name);
    this.added.push({ service, name, route });
    const resolved = resolveRoute(route);
    Object.assign(routes, { [name]: resolved });
    return [name, resolved];
  }
}

/** Echoes the call's own fields through variables, so that none of its values reaches the service file. */
function guess({ method, body }: Pick<Call, 'method' | 'body'>, name: string): Route {
  const fields = body instanceof Object && !Array.isArray(body) ? Object.entries(body) : [];
  const variable = (selector: string): string => `\${${selector}}`;
  const id = `test_${variable('id')}`;
  // Source: https://www.rfc-editor.org/rfc/rfc6749#section-5.1
  if (fields.some(([field]) => field === 'grant_type'))
    return { proposed: true, json: { access_token: id, token_type: 'Bearer', expires_in: 3600 } };
  const echoed = fields
    .filter(([field, value]) => /^[a-z][a-z_]{0,39}\d?$/i.test(field) && !isCredential(field, String(value)))
    .slice(0, maxEchoed)
    .map(([field]) => [field, variable(`$.${field}`)]);
  const named = /\/:(\w+)$/.exec(name)?.[1];
  const json = { ...Object.fromEntries(echoed), id: named ? variable(`path:${named}`) : id };
  return {
    proposed: true,
    ...(/^(POST|PATCH)$/.test(method) && { idempotencyKey: true }),
    json: { status: 'succeeded', ...json },
  };
}

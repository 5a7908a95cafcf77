/** Lists the services in a workspace, selects among them, and finds what the sandbox cannot do for one. */
import { posix, resolve } from 'node:path';
import type { Text } from '../../../../common/text/text.ts';
import { serversIn } from '../../service-file/server-addresses.ts';
import { withoutRegistries } from './feign.ts';
import { isGateway } from './gateway.ts';
import { goServices } from './go.ts';
import { javaServices } from './java.ts';
import { nodeServices } from './node.ts';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import { pythonServices } from './python.ts';
import { driversIn } from './redirect.ts';
import { narrow, type Selection } from './selection.ts';
import { captures, type Service } from './service.ts';

/** A request that the user sent to the service as it normally runs. */
export interface KnownRequest {
  readonly path: string;
  readonly port?: number | undefined;
  /** The ID of the service to which the project's gateway passes the request. */
  readonly routedTo?: string;
}

const unsupported = Object.entries({
  Kafka: /kafka|sarama/i,
  RocketMQ: /rocketmq/i,
  ActiveMQ: /activemq/i,
  Nacos: /nacos(?!-config)/i,
  'Nacos Config': /nacos-config/,
  Eureka: /eureka/i,
  Consul: /\bconsul\b/i,
  Seata: /seata/i,
  Elasticsearch: /elasticsearch|opensearch/i,
  MongoDB: /mongo/i,
  Memcached: /memcache/i,
  MinIO: /minio/i,
});

const routeDeclaration = /(?:(?:Mapping|Controller|route|path|use|get|post|put|delete|group|prefix)\(|\bPath: )(.*)/gi;

const hasDriver = ({ dependencies }: Service): boolean => driversIn(dependencies).length > 0;

/** Of several services in one folder, only the first is returned. */
export function servicesIn(workspace: ProjectFiles): Service[] {
  // Node comes last, because a project in another language often has a package.json for its front end.
  return [javaServices, pythonServices, goServices, nodeServices]
    .flatMap((find) => find(workspace))
    .sort((a, b) => Number(hasDriver(b)) - Number(hasDriver(a)) || Number(!!a.isUnlikely) - Number(!!b.isUnlikely))
    .filter((service, i, all) => all.findIndex(({ id }) => id === service.id) === i);
}

/** Omits gateways, libraries and tools, unless nothing else uses a server. */
export function likelyServices(all: readonly Service[]): readonly Service[] {
  const services = narrow(all, ['dependencies', (one) => !isGateway(one)]).fitting;
  const hasBackend = services.some((one) => !one.isUnlikely && hasDriver(one));
  return narrow(services, ['name', (one) => !one.isUnlikely || (!hasBackend && hasDriver(one))]).fitting;
}

export const serviceNamed = ({ root }: ProjectFiles, services: readonly Service[], name: string): Service | undefined =>
  services.find(({ id }) => resolve(root, id) === resolve(root, name)) ??
  services.find(({ id }) => posix.basename(id) === name);

function hasRoute({ files, sources }: Service, path: string): boolean {
  const segments = path.split('?')[0]?.match(/[a-z][\w-]*/gi);
  // A Feign client declares the routes of another service.
  const code = files.code(...sources.filter((one) => !files.code(one).includes('@FeignClient')));
  const words = new Set(captures(code, routeDeclaration).flatMap((line) => line.split(/[^\w-]+/)));
  return !!segments?.every((segment) => words.has(segment));
}

/** If the request's path suggests one service and its port another, both remain. */
export function selectService(services: readonly Service[], request?: KnownRequest): Selection<Service> {
  const byPath = services.filter((one) => request && hasRoute(one, request.path));
  const byPort = services.filter(({ port }) => port && port === request?.port);
  return narrow(
    services,
    ['gateway', ({ id }) => id === request?.routedTo],
    ['request', (one) => byPath.includes(one) && byPort.includes(one)],
    ['request', (one) => byPath.includes(one) || byPort.includes(one)],
    ['dependencies', hasDriver],
    ['name', ({ id }) => !/demo|example|sample|generator|monitor/.test(id)],
  );
}

export const manifestNotes = ({ manifests }: ProjectFiles): Text[] => [
  ...note('malformed', ...Array.from(manifests, ([path, { line }]) => line !== undefined && `${path}:${line}`)),
  ...note('unread', ...Array.from(manifests, ([path, { tree, line }]) => !tree && !line && path)),
];

export function fixedAddressNotes({ files, sources }: Service): Text[] {
  const fixed = sources
    .filter((path) => !/generat|docker|(?:application|bootstrap)[\w-]*\.(?:ya?ml|properties)$/i.test(path))
    .flatMap((path) => {
      const lines = files.code(path).split('\n');
      const line = lines.findIndex(
        (one, i) =>
          /[\w.]:\d{4}|[/@]localhost/.test(one) &&
          one.length < 1000 &&
          serversIn(one).length > 0 &&
          !/env|default|example *=|\$\{/i.test(`${lines[i - 1]} ${one}`),
      );
      return line < 0 ? [] : `${path}:${line + 1}`;
    });
  return note('fixed', ...fixed);
}

export function unsupportedNotes(services: readonly Service[]): Text[] {
  const dependencies = services.map(withoutRegistries).join('\n');
  return note('unsupported', ...unsupported.map(([name, pattern]) => pattern.test(dependencies) && name));
}

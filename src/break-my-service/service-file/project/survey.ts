/** Ranks the services in a workspace, and finds what the sandbox cannot do for one. */
import type { Text } from '../../../common/text/text.ts';
import { serversIn } from '../server-addresses.ts';
import { goServices } from './go.ts';
import { javaServices } from './java.ts';
import { nodeServices } from './node.ts';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import { pythonServices } from './python.ts';
import { driversIn } from './redirect.ts';
import { captures, type Service } from './service.ts';

/** A request that the user sent to the service as it normally runs. */
export interface KnownRequest {
  readonly path: string;
  readonly port?: number | undefined;
}

const unsupported = Object.entries({
  RabbitMQ: /amqp|rabbit|\bpika\b/i,
  Kafka: /kafka|sarama/i,
  RocketMQ: /rocketmq/i,
  ActiveMQ: /activemq/i,
  Nacos: /nacos/i,
  Eureka: /eureka/i,
  Consul: /\bconsul\b/i,
  Seata: /seata/i,
  Elasticsearch: /elasticsearch|opensearch/i,
  MongoDB: /mongo/i,
  Memcached: /memcache/i,
  MinIO: /minio/i,
});

function scoreOf({ id, files, sources, dependencies, port }: Service, request: KnownRequest | undefined): number {
  const segments = request?.path.split('?')[0]?.match(/[a-z][\w-]*/gi) ?? [];
  const routes = request
    ? captures(files.code(...sources), /(?:Mapping|Controller|route|path|use|get|post|put|delete|group)\((.*)/gi)
    : [];
  const words = new Set(routes.join(' ').split(/[^\w-]+/));
  return (
    (driversIn(dependencies).length > 0 ? 16 : 0) +
    (port && port === request?.port ? 4 : 0) +
    (segments.every((segment) => words.has(segment)) ? 8 : 0) -
    (/demo|example|sample|generator|monitor/.test(id) ? 2 : 0) +
    sources.length / (sources.length + 100)
  );
}

/** Returns the most likely service first. */
export function servicesIn(workspace: ProjectFiles, request?: KnownRequest): Service[] {
  // Node comes last, because a project in another language often has a package.json for its front end.
  return [javaServices, pythonServices, goServices, nodeServices]
    .flatMap((find) => find(workspace))
    .map((service) => ({ service, score: scoreOf(service, request) - (service.isUnlikely ? 15 : 0) }))
    .sort((a, b) => b.score - a.score)
    .map(({ service }) => service)
    .filter((service, i, all) => all.findIndex(({ id }) => id === service.id) === i);
}

export const manifestNotes = ({ manifests }: ProjectFiles): Text[] => [
  ...note('malformed', ...Array.from(manifests, ([path, { line }]) => line !== undefined && `${path}:${line}`)),
  ...note('unread', ...Array.from(manifests, ([path, { tree, line }]) => !tree && !line && path)),
];

export function limitsOf({ files, sources, dependencies }: Service): Text[] {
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
  return [
    ...note('fixed', ...fixed),
    ...note('unsupported', ...unsupported.map(([name, pattern]) => pattern.test(dependencies) && name)),
  ];
}

/** The supported server kinds and their shared metadata. The implementations are in `src/servers`. */
import { type Text, text } from '../text/text.ts';

interface Facts {
  /** The official product name. */
  readonly name: string;
  /**
   * The default container image. Servers that run from JAR files use a JDK image, and all other servers use their
   * official image.
   */
  readonly image: string;
  /**
   * Set if the server is a course prerequisite because several tracks use it. Distributed Lab does not check for other
   * servers until a lab needs them.
   */
  readonly common?: true;
  /** Set for SQL databases. */
  readonly database?: true;
}

const servers = {
  redis: { name: 'Redis', image: 'redis:8.4', common: true },
  zookeeper: { name: 'ZooKeeper', image: 'zookeeper:3.9', common: true },
  postgres: { name: 'Postgres', image: 'postgres:18', common: true, database: true },
  consul: { name: 'Consul', image: 'hashicorp/consul:1.21' },
  mysql: { name: 'MySQL', image: 'mysql:8.4', database: true },
  mariadb: { name: 'MariaDB', image: 'mariadb:11.8', database: true },
  rocketmq: { name: 'RocketMQ', image: 'eclipse-temurin:21' },
  eureka: { name: 'Eureka', image: 'eclipse-temurin:21' },
  rabbitmq: { name: 'RabbitMQ', image: 'rabbitmq:4.2' },
} as const satisfies Readonly<Record<string, Facts>>;

export type ServerKind = keyof typeof servers;
/** The server kinds that a lab can use. RabbitMQ runs only in a sandbox. */
export type LabKind = Exclude<ServerKind, 'rabbitmq'>;
/** The server kinds that are used by several course tracks. Only these kinds can be configured as external servers. */
export type CommonKind = {
  [Kind in ServerKind]: (typeof servers)[Kind] extends { common: true } ? Kind : never;
}[ServerKind];

export const serverKindInfo: Readonly<Record<ServerKind, Facts>> = servers;
export const allKinds = Object.keys(servers) as ServerKind[];
export const commonKinds = allKinds.filter(isCommon);

export function isCommon(kind: ServerKind): kind is CommonKind {
  return serverKindInfo[kind].common === true;
}

/**
 * Returns a server's display name: 'redis' becomes 'Redis'. Instance names such as 'redis-2' and 'orders' are
 * unchanged.
 */
export function serverName(id: string): string {
  return Object.hasOwn(servers, id) ? serverKindInfo[id as ServerKind].name : id;
}

/** Returns whether this kind of server is a SQL database. */
export function isDatabase(kind: string | undefined): boolean {
  return kind !== undefined && Object.hasOwn(servers, kind) && serverKindInfo[kind as ServerKind].database === true;
}

/** Returns the kind whose wire protocol, SQL dialect and command names a server uses. MySQL shares MariaDB's. */
export function protocolOf<Kind extends string | undefined>(kind: Kind): Exclude<Kind, 'mysql'> | 'mariadb' {
  return kind === 'mysql' ? 'mariadb' : (kind as Exclude<Kind, 'mysql'>);
}

/** If MariaDB stands in for MySQL, the kind is 'mysql' and the version ends with '-MariaDB'. */
interface StartedServer {
  readonly kind: string;
  readonly version: string;
}

/** Returns the product that a server really runs. */
export function productOf({ kind, version }: StartedServer): StartedServer {
  const [, own] = /^(.*)-MariaDB$/.exec(version) ?? [];
  return own === undefined ? { kind, version } : { kind: 'mariadb', version: own };
}

/** Returns the real product and its version, such as 'MySQL 8.4.2'. */
export function productName(server: StartedServer): string {
  const { kind, version } = productOf(server);
  return `${serverName(kind)} ${version}`.trim();
}

/** Like {@link productName}, but also names the server that was requested if it differs. */
export function productLabel(server: StartedServer): Text {
  const [name, requested] = [productName(server), serverName(server.kind)];
  if (productOf(server).kind === server.kind) return text(name, name);
  return text(`${name} (in place of ${requested})`, `${name}（代替 ${requested}）`);
}

/** Returns the notice that must accompany a result if MariaDB stood in for MySQL, or else an empty list. */
export function fallbackNotices(started: readonly StartedServer[]): Text[] {
  const names = new Set(started.filter((server) => productOf(server).kind !== server.kind).map(productName));
  return Array.from(names, (name) =>
    text(
      `${name} is used in place of MySQL, so SQL support and locking can differ. To use MySQL, install MySQL 8.4 or pull its container image.`,
      `由 ${name} 代替 MySQL，SQL 支持和加锁行为可能不同。如需使用 MySQL，请安装 MySQL 8.4 或拉取其容器镜像。`,
    ),
  );
}

const runtimes: Readonly<Record<string, string>> = {
  containers: '容器',
  processes: '本机进程',
  external: '外部服务器',
};

/** Names the way in which servers run. */
export function runtimeLabel(runtime: string): Text {
  return text(runtime, runtimes[runtime] ?? runtime);
}

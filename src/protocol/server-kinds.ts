/** The kinds of servers that labs run on, and what all sides say of them. What each is and how it runs: `src/servers`. */

interface Facts {
  /** As its makers write it. */
  readonly name: string;
  /** The official image, where the settings name no other; of a server that is jars, that of a JDK. */
  readonly image: string;
  /** Labs of several tracks are built on it, so one has it before one begins. The others are looked for when their lab starts. */
  readonly common?: true;
  /** It holds tables, and is asked in SQL. */
  readonly database?: true;
}

const servers = {
  redis: { name: 'Redis', image: 'redis:8.4', common: true },
  zookeeper: { name: 'ZooKeeper', image: 'zookeeper:3.9', common: true },
  postgres: { name: 'Postgres', image: 'postgres:18', common: true, database: true },
  consul: { name: 'Consul', image: 'hashicorp/consul:1.21' },
  mariadb: { name: 'MariaDB', image: 'mariadb:11.8', database: true },
  rocketmq: { name: 'RocketMQ', image: 'eclipse-temurin:21' },
  eureka: { name: 'Eureka', image: 'eclipse-temurin:21' },
} as const satisfies Readonly<Record<string, Facts>>;

export type ServerKind = keyof typeof servers;
/** Kinds that labs of several tracks are built on; a server of the user's own can be of these. */
export type CommonKind = {
  [Kind in ServerKind]: (typeof servers)[Kind] extends { common: true } ? Kind : never;
}[ServerKind];

export const serverKindInfo: Readonly<Record<ServerKind, Facts>> = servers;
export const allKinds = Object.keys(servers) as ServerKind[];
export const commonKinds = allKinds.filter(isCommon);

export function isCommon(kind: ServerKind): kind is CommonKind {
  return serverKindInfo[kind].common === true;
}

/** How people call a service: 'redis' is Redis; 'redis-2' and 'orders' stay as they are, for there is more than one. */
export function serverName(id: string): string {
  return Object.hasOwn(servers, id) ? serverKindInfo[id as ServerKind].name : id;
}

/** Whether a service of this kind holds tables. */
export function isDatabase(kind: string | undefined): boolean {
  return kind !== undefined && Object.hasOwn(servers, kind) && serverKindInfo[kind as ServerKind].database === true;
}

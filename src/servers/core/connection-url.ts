/** Connection strings for users' programs. They contain the password. */
import { hostAndPort } from '../../common/inspector/server-url.ts';
import { isDatabase, type ServerKind } from '../../common/servers/server-kinds.ts';
import type { Endpoint } from './admin.ts';

function credentials(user: string | undefined, password: string | undefined): string {
  if (!user) return '';
  return `${encodeURIComponent(user)}${password ? `:${encodeURIComponent(password)}` : ''}@`;
}

/**
 * Returns a connection URL in the format that standard client libraries expect. ZooKeeper and RocketMQ clients take
 * `host:port` without a scheme.
 */
export function connectionUrl(kind: ServerKind, endpoint: Endpoint): string {
  const { user, password, database } = endpoint;
  const address = hostAndPort(endpoint);
  const path = database ? `/${encodeURIComponent(database)}` : '';
  switch (kind) {
    case 'redis':
      // redis-cli 7.0 sends an empty username unchanged, and the server rejects it.
      return `redis://${credentials(user || (password && 'default'), password)}${address}${path}`;
    case 'postgres':
      return `postgresql://${credentials(user, password)}${address}${path}`;
    case 'mysql':
    case 'mariadb':
      return `mysql://${credentials(user, password)}${address}${path}`;
    case 'rabbitmq':
      return `amqp://${credentials(user, password)}${address}`;
    case 'consul':
      return `http://${address}`;
    case 'eureka':
      return `http://${credentials(user, password)}${address}/eureka`;
    case 'zookeeper':
    case 'rocketmq':
      return address;
  }
}

/** Returns a JDBC URL that includes any credentials, or undefined if the server is not a SQL database. */
export function jdbcUrl(kind: ServerKind, endpoint: Endpoint): string | undefined {
  if (!isDatabase(kind)) return undefined;
  const { user, password, database = '' } = endpoint;
  // Every version of Connector/J knows these names. Without TLS, a login can need the server's public key.
  const options = kind === 'mysql' && { useSSL: 'false', allowPublicKeyRetrieval: 'true' };
  const query = Object.entries({ user, password, ...options })
    .flatMap(([name, value]) => (value ? `${name}=${encodeURIComponent(value)}` : []))
    .join('&');
  const driver = kind === 'postgres' ? 'postgresql' : kind;
  return `jdbc:${driver}://${hostAndPort(endpoint)}/${encodeURIComponent(database)}${query && `?${query}`}`;
}

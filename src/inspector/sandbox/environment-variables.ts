/** The environment variables that point a program at the sandbox. */
import { type SandboxKind, sandboxKinds } from '../../common/protocol/inspector/records.ts';
import { isDatabase } from '../../common/servers/server-kinds.ts';
import type { Endpoint } from '../../servers/core/admin.ts';
import { connectionUrl, jdbcUrl } from '../../servers/core/connection-url.ts';

type Variables = Record<string, string>;

/** Returns the database that `DATABASE_URL` and unqualified SQL refer to. */
export function mainDatabase(servers: ReadonlyMap<SandboxKind, unknown>): SandboxKind | undefined {
  return sandboxKinds.find((kind) => isDatabase(kind) && servers.has(kind));
}

export function connectionVariables(
  endpoints: ReadonlyMap<SandboxKind, Endpoint>,
  main = mainDatabase(endpoints),
): Variables {
  const variables: Variables = {};
  for (const [kind, endpoint] of endpoints) {
    if (kind === main) Object.assign(variables, dataSourceVariables(kind, endpoint));
    Object.assign(variables, serverVariables(kind, endpoint));
    if (kind === 'mariadb' && !endpoints.has('mysql')) Object.assign(variables, serverVariables('mysql', endpoint));
  }
  return variables;
}

function dataSourceVariables(kind: SandboxKind, endpoint: Endpoint): Variables {
  const source = {
    URL: jdbcUrl(kind, endpoint) ?? '',
    USERNAME: endpoint.user ?? '',
    PASSWORD: endpoint.password ?? '',
  };
  return { DATABASE_URL: connectionUrl(kind, endpoint), ...prefixed(['JDBC_DATABASE_', 'SPRING_DATASOURCE_'], source) };
}

function serverVariables(kind: SandboxKind, endpoint: Endpoint): Variables {
  const { host: HOST, user: USER = '', password: PASSWORD = '', database: DATABASE = '' } = endpoint;
  const PORT = String(endpoint.port);
  const URL = connectionUrl(kind, endpoint);
  const JDBC_URL = jdbcUrl(kind, endpoint) ?? '';
  switch (kind) {
    case 'redis':
      // Spring Boot 2 reads spring.redis.*, and Spring Boot 3 reads spring.data.redis.*.
      return prefixed(['REDIS_', 'SPRING_REDIS_', 'SPRING_DATA_REDIS_'], { URL, HOST, PORT, PASSWORD });
    case 'zookeeper':
      return { ZOOKEEPER_HOSTS: `${HOST}:${PORT}`, SPRING_CLOUD_ZOOKEEPER_CONNECTSTRING: `${HOST}:${PORT}` };
    case 'postgres':
      // The sandbox server does not support TLS. Disable it explicitly, because a driver default or an inherited
      // variable may require it.
      return prefixed(['PG'], { HOST, PORT, USER, PASSWORD, DATABASE, SSLMODE: 'disable' });
    case 'mysql':
      return {
        ...prefixed(['MYSQL_'], { URL, JDBC_URL, HOST, PORT, USER, PASSWORD, DATABASE }),
        // The command-line client reads these.
        ...prefixed(['MYSQL_'], { TCP_PORT: PORT, PWD: PASSWORD }),
      };
    case 'mariadb':
      return prefixed(['MARIADB_'], { URL, JDBC_URL });
    case 'rabbitmq':
      return {
        AMQP_URL: URL,
        ...prefixed(['RABBITMQ_'], { URL, HOST, PORT, USER, PASSWORD }),
        // Spring Boot prefers `addresses` to `host` and `port`.
        ...prefixed(['SPRING_RABBITMQ_'], { HOST, PORT, ADDRESSES: `${HOST}:${PORT}`, USERNAME: USER, PASSWORD }),
        SPRING_RABBITMQ_VIRTUALHOST: '/',
      };
  }
}

function prefixed(prefixes: readonly string[], values: Variables): Variables {
  return Object.fromEntries(
    prefixes.flatMap((prefix) => Object.entries(values).map(([name, value]) => [prefix + name, value])),
  );
}

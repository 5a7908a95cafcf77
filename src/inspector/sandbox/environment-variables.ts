/** The environment variables that point a program at the sandbox. */
import type { InspectedKind } from '../../common/protocol/inspector/records.ts';
import type { Endpoint } from '../../servers/core/admin.ts';
import { connectionUrl, jdbcUrl } from '../../servers/core/connection-url.ts';

type Variables = Record<string, string>;

export function connectionVariables(endpoints: ReadonlyMap<InspectedKind, Endpoint>): Variables {
  const mainDatabase = endpoints.has('postgres') ? 'postgres' : 'mariadb';
  const variables: Variables = {};
  for (const [kind, endpoint] of endpoints) {
    if (kind === mainDatabase) Object.assign(variables, dataSourceVariables(kind, endpoint));
    Object.assign(variables, serverVariables(kind, endpoint));
  }
  return variables;
}

function dataSourceVariables(kind: 'postgres' | 'mariadb', endpoint: Endpoint): Variables {
  const source = {
    URL: jdbcUrl(kind, endpoint) ?? '',
    USERNAME: endpoint.user ?? '',
    PASSWORD: endpoint.password ?? '',
  };
  return { DATABASE_URL: connectionUrl(kind, endpoint), ...prefixed(['JDBC_DATABASE_', 'SPRING_DATASOURCE_'], source) };
}

function serverVariables(kind: InspectedKind, endpoint: Endpoint): Variables {
  const { host: HOST, user: USER = '', password: PASSWORD = '', database: DATABASE = '' } = endpoint;
  const PORT = String(endpoint.port);
  const URL = connectionUrl(kind, endpoint);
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
    case 'mariadb':
      return {
        ...prefixed(['MARIADB_'], { URL, JDBC_URL: jdbcUrl(kind, endpoint) ?? '' }),
        // The command-line client reads MYSQL_TCP_PORT and MYSQL_PWD.
        ...prefixed(['MYSQL_'], { URL, HOST, PORT, USER, PASSWORD, DATABASE, TCP_PORT: PORT, PWD: PASSWORD }),
        // MySQL Connector/J accepts only its own scheme. By default it uses TLS, which the proxy cannot decode.
        MYSQL_JDBC_URL: `${jdbcUrl(kind, endpoint)?.replace('jdbc:mariadb:', 'jdbc:mysql:')}&sslMode=DISABLED`,
      };
  }
}

function prefixed(prefixes: readonly string[], values: Variables): Variables {
  return Object.fromEntries(
    prefixes.flatMap((prefix) => Object.entries(values).map(([name, value]) => [prefix + name, value])),
  );
}

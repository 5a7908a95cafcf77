import type { ServerKind } from '../common/servers/server-kinds.ts';
import { ErrorInjector } from './core/error-injector.ts';
import { MariaDbErrorRewriter } from './mariadb/error-rewriter.ts';
import { PostgresErrorRewriter } from './postgres/error-rewriter.ts';
import { RedisErrorRewriter } from './redis/error-rewriter.ts';

/** Creates the error injector for a link to a server, if the server supports the `reject` fault. */
export function errorInjectorFor(
  server: { readonly kind: ServerKind; readonly version: string } | undefined,
): ErrorInjector | undefined {
  switch (server?.kind) {
    case 'postgres':
      return new ErrorInjector(server.kind, (take) => new PostgresErrorRewriter(take));
    case 'redis':
      return new ErrorInjector(server.kind, (take) => new RedisErrorRewriter(take, server.version));
    case 'mysql':
    case 'mariadb':
      return new ErrorInjector('mariadb', (take) => new MariaDbErrorRewriter(take));
    default:
      return undefined;
  }
}

/** Selects the frames to show if the application's logic is itself an installed package. */
import { fileURLToPath } from 'node:url';
import type { Position } from './source-position.ts';

/** Packages and scopes whose frames are the same for every command. */
const plumbing = new Set(
  [
    'pg pg-pool pg-protocol pg-cursor pg-query-stream pg-promise mysql2 node-zookeeper-client',
    'amqplib amqp-connection-manager',
    'ioredis @ioredis redis @redis redis-parser standard-as-callback',
    'typeorm sequelize @sequelize sequelize-typescript knex objection bookshelf kysely drizzle-orm @mikro-orm @prisma .prisma',
    'tarn generic-pool sequelize-pool retry-as-promised async bluebird lodash rxjs tslib @babel @opentelemetry @sentry dd-trace',
    'undici axios follow-redirects got p-cancelable ky node-fetch superagent',
    'express router body-parser raw-body koa koa-compose @koa fastify hono @nestjs graphql @graphql-tools @apollo dataloader',
  ].flatMap((names) => names.split(' ')),
);

/** Ignores source maps, because packages rarely include the files that their maps refer to. */
export function libraryPosition(frame: NodeJS.CallSite): Position | undefined {
  const name = frame.getFileName() ?? '';
  const [owner = ''] = name.slice(name.lastIndexOf('node_modules') + 'node_modules/'.length).split(/[\\/]/, 1);
  const line = !plumbing.has(owner) && frame.getLineNumber();
  return line ? { file: name.startsWith('file:') ? fileURLToPath(name) : name, line } : undefined;
}

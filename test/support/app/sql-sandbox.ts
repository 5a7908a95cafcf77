/** A sandbox with one server and no service. */

import { type AppSandbox, withSandbox } from '../../../src/break-my-service/deploy/sandbox.ts';
import type { AppFile } from '../../../src/break-my-service/setup/service-file/schema.ts';
import type { InspectedKind } from '../../../src/common/protocol/inspector/records.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { withMariaDb } from '../../../src/servers/mariadb/connection.ts';
import { withPostgres } from '../../../src/servers/postgres/connection.ts';
import { fixtureOptions } from './fixture-service.ts';

export function withOneServer<T>(
  root: string,
  kind: InspectedKind,
  use: (sandbox: AppSandbox) => Promise<T>,
): Promise<T> {
  const config: Partial<AppFile> = {
    servers: [kind],
    prepare: [],
    scenarios: { one: { together: [{ send: 'GET /' }] } },
  };
  return withSandbox(fixtureOptions(root, config), use);
}

/** Runs `use` on a new connection, as a service would. */
export function asService<T>(
  kind: InspectedKind,
  endpoint: Endpoint,
  use: (client: { query(sql: string): Promise<unknown> }) => Promise<T>,
): Promise<T> {
  return kind === 'postgres' ? withPostgres(endpoint, use) : withMariaDb(endpoint, use);
}

/** Stand-ins for a user's own servers, for tests of the `external` runtime. */
import { type CommonKind, commonKinds } from '../../../src/common/servers/server-kinds.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { ProcessRuntime } from '../../../src/servers/runtimes/processes/process-runtime.ts';
import { startOptions, uniqueId } from '../../contract/support/runtimes.ts';

/** Starts one server of each kind for the enclosing suite. The servers' data is deleted before each test. */
export function externalServers(): Readonly<Record<CommonKind, Endpoint>> {
  const runtime = new ProcessRuntime();
  const endpoints = {} as Record<CommonKind, Endpoint>;
  before(async () => {
    for (const kind of commonKinds)
      endpoints[kind] = (await runtime.start(uniqueId(kind), kind, startOptions())).endpoint;
  });
  beforeEach(() => Promise.all(commonKinds.map((kind) => adminOf(kind).reset(endpoints[kind]))));
  after(() => runtime.close());
  return endpoints;
}

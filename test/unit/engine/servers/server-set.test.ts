/** Tests how servers are grouped when a lab starts, and how servers are reused between labs. */
import assert from 'node:assert/strict';
import { ServerSet } from '../../../../src/engine/servers/server-set.ts';
import type { ServerAdmin } from '../../../../src/servers/core/admin.ts';
import type { Runtime, ServerNode, StartOptions } from '../../../../src/servers/runtimes/runtime.ts';

const never = new AbortController().signal;
const noop = (): Promise<void> => Promise.resolve();

describe("a lab's servers", () => {
  /** The servers started so far, each with its group. */
  let started: { readonly server: string; readonly group: StartOptions['group'] }[];
  let stopped: string[];
  let services: ServerSet;

  const runtime: Runtime = {
    kind: 'processes',
    start: async (id, kind, { group }): Promise<ServerNode> => {
      const server = `${id}: ${kind}`;
      started.push({ server, group });
      const fields = { id, kind, version: '1', endpoint: { host: '127.0.0.1', port: 1 }, peers: undefined };
      const methods = { kill: noop, restart: noop, pause: noop, resume: noop };
      return { ...fields, ...methods, stop: async () => void stopped.push(server), onDown: () => {} };
    },
    close: noop,
  };

  beforeEach(() => {
    started = [];
    stopped = [];
    services = new ServerSet({ serviceOf: () => ({}) as ServerAdmin, changed: () => {}, log: () => {} });
  });

  it("are started with the members of their own group, in the lab's order", async () => {
    const wanted = [
      ...['b', 'a', 'c'].map((id) => ({ id, kind: 'zookeeper' as const, group: 'ensemble' })),
      { id: 'redis', kind: 'redis' as const },
    ];
    await services.start(runtime, wanted, never, () => {});
    assert.deepEqual(started, [
      ...['b', 'a', 'c'].map((id) => ({ server: `${id}: zookeeper`, group: ['b', 'a', 'c'] })),
      { server: 'redis: redis', group: undefined },
    ]);
  });

  it('are reused for the next lab, unless it gives the same ID to a different server type', async () => {
    const postgres = { id: 'orders', kind: 'postgres' } as const;
    const mariadb = { id: 'orders', kind: 'mariadb' } as const;
    for (const wanted of [postgres, postgres, mariadb]) {
      if (!services.has([wanted])) await services.start(runtime, [wanted], never, () => {});
      assert.equal(services.pick([wanted]).get('orders')?.node.kind, wanted.kind);
    }
    assert.deepEqual(
      started.map(({ server }) => server),
      ['orders: postgres', 'orders: mariadb'],
    );
    assert.deepEqual(stopped, ['orders: postgres']);
  });
});

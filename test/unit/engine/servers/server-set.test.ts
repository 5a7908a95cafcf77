/** Starting a lab's servers: who belongs together is told to each of them, and only what fits is kept for the next lab. */
import assert from 'node:assert/strict';
import { ServerSet } from '../../../../src/engine/servers/server-set.ts';
import type { Runtime, ServerNode, StartOptions } from '../../../../src/runtimes/runtime.ts';
import type { ServerAdmin } from '../../../../src/servers/core/admin.ts';

const never = new AbortController().signal;
const nothing = (): Promise<void> => Promise.resolve();

describe('the services of a lab', () => {
  /** What was started, and with which group. */
  let started: { readonly server: string; readonly group: StartOptions['group'] }[];
  let stopped: string[];
  let services: ServerSet;

  const runtime: Runtime = {
    kind: 'processes',
    start: async (id, kind, { group }): Promise<ServerNode> => {
      const server = `${id}: ${kind}`;
      started.push({ server, group });
      const place = { id, kind, version: '1', endpoint: { host: '127.0.0.1', port: 1 }, peers: undefined };
      const can = { kill: nothing, restart: nothing, pause: nothing, resume: nothing };
      return { ...place, ...can, stop: async () => void stopped.push(server), onDown: () => {} };
    },
    close: nothing,
  };

  beforeEach(() => {
    started = [];
    stopped = [];
    services = new ServerSet({ serviceOf: () => ({}) as ServerAdmin, changed: () => {}, log: () => {} });
  });

  it('are told of the others of their group, in the lab’s order, and of nobody else', async () => {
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

  it('are kept for the next lab, but not for one that calls a server of another kind alike', async () => {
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

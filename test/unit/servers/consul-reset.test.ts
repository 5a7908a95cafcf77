import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { consulAdmin } from '../../../src/servers/consul/admin.ts';

/** What a follower said just after a cut was healed, when it knew its leader and had no connection to it yet. */
const noWay = "rpc error getting client: failed to get conn: rpc error: lead thread didn't get connection";

/** Empties a server that has one key, and refuses so many times to remove it. Resolves with the keys that are left. */
async function emptiedAfter(refusals: number, status: number): Promise<readonly object[]> {
  let keys = [{ Key: 'order-42', Value: null }];
  const server = createServer(({ method, url }, response) => {
    if (method === 'DELETE' && refusals-- > 0) return void response.writeHead(status).end(noWay);
    if (method === 'DELETE') keys = [];
    response.end(JSON.stringify(url?.startsWith('/v1/kv/') ? keys : []));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    await consulAdmin.reset({ host: '127.0.0.1', port: (server.address() as AddressInfo).port });
    return keys;
  } finally {
    server.close().closeAllConnections();
  }
}

describe('a Consul that is emptied', () => {
  it('is asked again while it does not reach its leader', async () => {
    assert.deepEqual(await emptiedAfter(2, 500), []);
  });

  it('is not asked again for what it forbids', () => assert.rejects(emptiedAfter(1, 403), { status: 403 }));
});

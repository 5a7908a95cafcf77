import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { consulAdmin } from '../../../src/servers/consul/admin.ts';

/**
 * A real error message from a Consul follower. A partition had just healed, and the follower had not yet reconnected to
 * the leader.
 */
const leaderUnreachable = "rpc error getting client: failed to get conn: rpc error: lead thread didn't get connection";

/** Resets a stub server that has one key and rejects the first `refusals` deletes. Returns the remaining keys. */
async function resetAfter(refusals: number, status: number): Promise<readonly object[]> {
  let keys = [{ Key: 'order-42', Value: null }];
  const server = createServer(({ method, url }, response) => {
    if (method === 'DELETE' && refusals-- > 0) return void response.writeHead(status).end(leaderUnreachable);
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

describe('resetting Consul', () => {
  it('retries while the server cannot reach the leader', async () => {
    assert.deepEqual(await resetAfter(2, 500), []);
  });

  it('does not retry a forbidden request', () => assert.rejects(resetAfter(1, 403), { status: 403 }));
});

/** Tests port allocation for servers that have not started yet. */
import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { freePort, isFree } from '../../../../src/common/platform/free-port.ts';

describe('an allocated port', () => {
  it('is unique and below the ephemeral port range', async () => {
    const ports = await Promise.all(Array.from({ length: 200 }, freePort));
    assert.equal(new Set(ports).size, ports.length);
    assert.ok(ports.every((port) => port >= 1024 && port < 32_768));
  });

  it('is free until a server listens on it', async () => {
    const port = await freePort();
    assert.equal(await isFree(port), true);
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
    assert.equal(await isFree(port), false);
    await new Promise((resolve) => server.close(resolve));
  });
});

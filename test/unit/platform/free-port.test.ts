/** Ports for servers that are yet to start. */
import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { freePort, isFree } from '../../../src/platform/free-port.ts';

describe('a free port', () => {
  it('is none that a system would give to somebody else meanwhile, and given once', async () => {
    const ports = await Promise.all(Array.from({ length: 200 }, freePort));
    assert.equal(new Set(ports).size, ports.length);
    assert.ok(ports.every((port) => port >= 1024 && port < 32_768));
  });

  it('is free', async () => {
    const port = await freePort();
    assert.equal(await isFree(port), true);
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
    assert.equal(await isFree(port), false);
    await new Promise((resolve) => server.close(resolve));
  });
});

/**
 * Tests the SOCKS proxy that handles a server's outbound connections. The proxy allows a connection only if a link to
 * the destination exists.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { Link } from '../../../../src/servers/network/link.ts';
import { SocksProxy } from '../../../../src/servers/network/socks-proxy.ts';

describe('the SOCKS proxy', () => {
  let echo: Server;
  let link: Link;
  let proxy: SocksProxy;
  let client: Socket;
  let received: Buffer;
  const served = new Set<Socket>();

  /** Waits for the next `length` bytes and returns them. */
  async function receive(length: number): Promise<Buffer> {
    while (received.length < length) await once(client, 'data', { signal: AbortSignal.timeout(2000) });
    const bytes = received.subarray(0, length);
    received = received.subarray(length);
    return bytes;
  }

  /**
   * Sends the greeting and a CONNECT request for a port on 127.0.0.1, byte by byte if `piecemeal` is set.
   * @returns The response status.
   */
  async function handshake(port: number, piecemeal = false): Promise<number | undefined> {
    const request = Buffer.from([5, 2, 0, 2, 5, 1, 0, 1, 127, 0, 0, 1, port >> 8, port & 255]);
    if (!piecemeal) client.write(request);
    for (const byte of piecemeal ? request : []) {
      client.write(Buffer.from([byte]));
      await delay(2);
    }
    assert.deepEqual([...(await receive(2))], [5, 0]);
    return (await receive(10))[1];
  }

  beforeEach(async () => {
    echo = createServer((socket) => {
      served.add(socket);
      socket.on('error', () => {});
      socket.pipe(socket);
    });
    echo.listen(0, '127.0.0.1');
    await once(echo, 'listening');
    const { port } = echo.address() as AddressInfo;
    link = await Link.open('a>b', () => ({ host: '127.0.0.1', port }));
    proxy = await SocksProxy.open((wanted) => (wanted === port || wanted === link.port ? link : undefined));
    client = connect({ host: '127.0.0.1', port: proxy.port, noDelay: true });
    received = Buffer.alloc(0);
    client.on('data', (bytes) => {
      received = Buffer.concat([received, bytes]);
    });
    client.on('error', () => {});
    await once(client, 'connect');
  });
  afterEach(async () => {
    client.destroy();
    await proxy.close();
    await link.close();
    for (const socket of served) socket.destroy();
    served.clear();
    await new Promise((closed) => echo.close(closed));
  });

  it("routes a connection to the server's real address through the link, so that a cut blocks it", async () => {
    assert.equal(await handshake(link.target.port), 0);
    client.write('one');
    assert.equal((await receive(3)).toString(), 'one');
    link.cut();
    const buffered = link.held('requests');
    client.write('two');
    await buffered;
    assert.equal(link.waiting('requests'), 3);
    assert.equal(received.length, 0);
    link.flow();
    assert.equal((await receive(3)).toString(), 'two');
  });

  it("accepts the link's own address, even in a fragmented request", async () => {
    assert.equal(await handshake(link.port, true), 0);
    client.write('one');
    assert.equal((await receive(3)).toString(), 'one');
  });

  it('forwards data that a client sends before the handshake completes', async () => {
    const { port } = link;
    client.write(Buffer.from([5, 1, 0, 5, 1, 0, 3, 1, 97, port >> 8, port & 255, 104, 105]));
    assert.deepEqual([...(await receive(12))].slice(0, 4), [5, 0, 5, 0]);
    assert.equal((await receive(2)).toString(), 'hi');
  });

  it('closes the client connection when the server disconnects', async () => {
    assert.equal(await handshake(link.port), 0);
    const [server] = served;
    const closed = once(client, 'close', { signal: AbortSignal.timeout(2000) });
    server?.destroy();
    await closed;
  });

  it('refuses a target that has no link or is not listening', async () => {
    assert.equal(await handshake(1), 5);
    await once(client, 'close', { signal: AbortSignal.timeout(2000) });
    client = connect({ host: '127.0.0.1', port: proxy.port });
    client.on('data', (bytes) => {
      received = Buffer.concat([received, bytes]);
    });
    await new Promise((closed) => echo.close(closed));
    assert.equal(await handshake(link.port), 5);
  });

  it('drops a client that uses another protocol or disconnects during the handshake', async () => {
    const closed = once(client, 'close', { signal: AbortSignal.timeout(2000) });
    client.write('GET / HTTP/1.1\r\n\r\n'.padEnd(200, ' '));
    await closed;
    client = connect({ host: '127.0.0.1', port: proxy.port });
    await once(client, 'connect');
    client.end(Buffer.from([5, 1]));
    client.resume();
    await once(client, 'close', { signal: AbortSignal.timeout(2000) });
  });
});

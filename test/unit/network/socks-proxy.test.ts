/** A server's way out: it leads where the links lead, and nowhere else. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { Link } from '../../../src/network/link.ts';
import { SocksProxy } from '../../../src/network/socks-proxy.ts';

describe('an exit', () => {
  let echo: Server;
  let link: Link;
  let exit: SocksProxy;
  let client: Socket;
  let heard: Buffer;
  const served = new Set<Socket>();

  /** What is heard from now on, when it is so many bytes. */
  async function hear(length: number): Promise<Buffer> {
    while (heard.length < length) await once(client, 'data', { signal: AbortSignal.timeout(2000) });
    const bytes = heard.subarray(0, length);
    heard = heard.subarray(length);
    return bytes;
  }

  /** Greets and asks for a port of 127.0.0.1, in pieces if `piecemeal`. @returns the status of the answer */
  async function ask(port: number, piecemeal = false): Promise<number | undefined> {
    const request = Buffer.from([5, 2, 0, 2, 5, 1, 0, 1, 127, 0, 0, 1, port >> 8, port & 255]);
    if (!piecemeal) client.write(request);
    for (const byte of piecemeal ? request : []) {
      client.write(Buffer.from([byte]));
      await delay(2);
    }
    assert.deepEqual([...(await hear(2))], [5, 0]);
    return (await hear(10))[1];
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
    exit = await SocksProxy.open((wanted) => (wanted === port || wanted === link.port ? link : undefined));
    client = connect({ host: '127.0.0.1', port: exit.port, noDelay: true });
    heard = Buffer.alloc(0);
    client.on('data', (bytes) => {
      heard = Buffer.concat([heard, bytes]);
    });
    client.on('error', () => {});
    await once(client, 'connect');
  });
  afterEach(async () => {
    client.destroy();
    await exit.close();
    await link.close();
    for (const socket of served) socket.destroy();
    served.clear();
    await new Promise((closed) => echo.close(closed));
  });

  it('takes a connection for the true address over the link, so that a cut holds it', async () => {
    assert.equal(await ask(link.target.port), 0);
    client.write('one');
    assert.equal((await hear(3)).toString(), 'one');
    link.cut();
    const kept = link.held('requests');
    client.write('two');
    await kept;
    assert.equal(link.waiting('requests'), 3);
    assert.equal(heard.length, 0);
    link.flow();
    assert.equal((await hear(3)).toString(), 'two');
  });

  it('takes one for the link’s own address, too, in whatever pieces it is asked', async () => {
    assert.equal(await ask(link.port, true), 0);
    client.write('one');
    assert.equal((await hear(3)).toString(), 'one');
  });

  it('loses nothing of what a client sends without waiting for the answer', async () => {
    const { port } = link;
    client.write(Buffer.from([5, 1, 0, 5, 1, 0, 3, 1, 97, port >> 8, port & 255, 104, 105]));
    assert.deepEqual([...(await hear(12))].slice(0, 4), [5, 0, 5, 0]);
    assert.equal((await hear(2)).toString(), 'hi');
  });

  it('ends a connection when either side does', async () => {
    assert.equal(await ask(link.port), 0);
    const [server] = served;
    const closed = once(client, 'close', { signal: AbortSignal.timeout(2000) });
    server?.destroy();
    await closed;
  });

  it('refuses what no link leads to, and a target that nobody listens at', async () => {
    assert.equal(await ask(1), 5);
    await once(client, 'close', { signal: AbortSignal.timeout(2000) });
    client = connect({ host: '127.0.0.1', port: exit.port });
    client.on('data', (bytes) => {
      heard = Buffer.concat([heard, bytes]);
    });
    await new Promise((closed) => echo.close(closed));
    assert.equal(await ask(link.port), 5);
  });

  it('lets go of who speaks something else, or hangs up in the middle', async () => {
    const closed = once(client, 'close', { signal: AbortSignal.timeout(2000) });
    client.write('GET / HTTP/1.1\r\n\r\n'.padEnd(200, ' '));
    await closed;
    client = connect({ host: '127.0.0.1', port: exit.port });
    await once(client, 'connect');
    client.end(Buffer.from([5, 1]));
    client.resume();
    await once(client, 'close', { signal: AbortSignal.timeout(2000) });
  });
});

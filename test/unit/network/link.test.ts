import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { Link } from '../../../src/network/link.ts';

/** A server that answers each chunk with the same bytes in capitals, and counts what it got. */
async function startEcho(): Promise<{ server: Server; port: number; got: () => string; sockets: Socket[] }> {
  let got = '';
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => {});
    socket.on('data', (bytes) => {
      got += bytes.toString();
      socket.write(bytes.toString().toUpperCase());
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return { server, port: (server.address() as { port: number }).port, got: () => got, sockets };
}

async function until(what: string, holds: () => boolean): Promise<void> {
  const end = performance.now() + 2000;
  while (!holds()) {
    if (performance.now() > end) throw new Error(`did not come: ${what}`);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Resolves when the socket is closed, by an error or without. */
function closed(socket: Socket): Promise<void> {
  return new Promise((resolve) => socket.once('close', () => resolve()));
}

describe('a link', () => {
  let echo: Awaited<ReturnType<typeof startEcho>>;
  let link: Link;
  let client: Socket;
  let answers = '';

  beforeEach(async () => {
    echo = await startEcho();
    link = await Link.open('A>echo', () => ({ host: '127.0.0.1', port: echo.port }));
    client = connect(link.port, '127.0.0.1');
    answers = '';
    client.on('error', () => {});
    client.on('data', (bytes) => {
      answers += bytes.toString();
    });
    await once(client, 'connect');
  });

  afterEach(async () => {
    client.destroy();
    for (const socket of echo.sockets) socket.destroy();
    await link.close();
    echo.server.close();
  });

  it('carries bytes both ways', async () => {
    client.write('hello');
    await until('the answer', () => answers === 'HELLO');
  });

  it('holds nothing any more as soon as it is severed', async () => {
    link.hold('replies');
    client.write('a');
    await link.held('replies');
    link.sever();
    assert.equal(link.waiting('replies'), 0);
  });

  it('tells of the reply to what was asked since a time, and not of one to an earlier request', async () => {
    link.hold('replies');
    client.write('a');
    await link.held('replies');
    let isTold = false;
    const answered = link.answered(performance.now()).then(() => {
      isTold = true;
    });
    echo.sockets[0]?.write('late');
    await until('the late reply waits', () => link.waiting('replies') === 5);
    assert.equal(isTold, false);
    const second = connect(link.port, '127.0.0.1').on('error', () => {});
    second.write('b');
    await answered;
    assert.deepEqual([echo.got(), link.waiting('replies')], ['ab', 6]);
    second.destroy();
  });

  it('holds replies while requests arrive, and lets them go in order', async () => {
    link.hold('replies');
    client.write('a');
    await until('the request arrives', () => echo.got() === 'a');
    client.write('b');
    await until('both answers wait in the link', () => link.waiting('replies') === 2);
    assert.equal(answers, '');
    link.flow('replies');
    await until('both answers', () => answers === 'AB');
  });

  it('lets nothing through a cut, refuses nothing, loses nothing', async () => {
    link.cut();
    client.write('x');
    const second = connect(link.port, '127.0.0.1');
    await once(second, 'connect');
    second.write('y');
    await until('both wait', () => link.waiting('requests') === 2);
    assert.equal(echo.got(), '');
    link.flow();
    await until('both arrive', () => echo.got().length === 2 && answers === 'X');
    second.destroy();
  });

  it('tells nobody behind a cut that a side is gone, until it heals', async () => {
    client.write('a');
    await until('connected', () => answers === 'A');
    const gone = closed(echo.sockets[0] as Socket);
    let heard = false;
    void gone.then(() => {
      heard = true;
    });
    link.cut();
    client.resetAndDestroy();
    // A second connection proves that the link has had the time to pass on the end of the first.
    const second = connect(link.port, '127.0.0.1');
    await once(second, 'connect');
    second.write('y');
    await until('the second waits', () => link.waiting('requests') === 1);
    assert.equal(heard, false);
    link.flow();
    await gone;
    second.destroy();
  });

  it('delays every byte and keeps the order', async () => {
    link.delay(60);
    const sent = performance.now();
    client.write('a');
    await until('the request arrives', () => echo.got() === 'a');
    client.write('b');
    await until('the answers', () => answers === 'AB');
    // Timers of Node may fire up to a millisecond early.
    assert.ok(performance.now() - sent >= 118, 'each way takes its 60 ms');
  });

  it('severs: the client sees a reset, what was under way is lost, a new connection works', async () => {
    link.hold('replies');
    client.write('lost');
    await until('the reply waits', () => link.waiting('replies') === 4);
    const reset = closed(client);
    link.sever();
    await reset;
    link.flow();
    assert.equal(answers, '');
    const again = connect(link.port, '127.0.0.1');
    again.write('again');
    const [bytes] = (await once(again, 'data')) as [Buffer];
    assert.equal(bytes.toString(), 'AGAIN');
    again.destroy();
  });

  it('keeps its port when the service moves', async () => {
    const other = await startEcho();
    const { port } = link;
    for (const socket of echo.sockets) socket.destroy();
    echo.server.close();
    const moved = await Link.open('A>moving', () => ({ host: '127.0.0.1', port: other.port }));
    const target = connect(moved.port, '127.0.0.1');
    target.write('z');
    await once(target, 'data');
    assert.equal(link.port, port);
    assert.equal(other.got(), 'z');
    target.destroy();
    await moved.close();
    for (const socket of other.sockets) socket.destroy();
    other.server.close();
  });

  it('resets the client when the service does not listen', async () => {
    echo.server.close();
    const gone = closed(client);
    for (const socket of echo.sockets) socket.destroy();
    await gone;
    const refused = connect(link.port, '127.0.0.1');
    refused.on('error', () => {});
    await closed(refused);
  });

  it('does not read a sender faster than the other side takes', async () => {
    link.hold('requests');
    const chunk = 'x'.repeat(1 << 16);
    let accepted = 0;
    let blocked = false;
    while (!blocked && accepted < 1 << 27) {
      blocked = !client.write(chunk);
      accepted += chunk.length;
      await new Promise((resolve) => setImmediate(resolve));
    }
    assert.ok(blocked, 'the sender feels the backpressure');
    assert.ok(link.waiting('requests') < 1 << 22, 'the link keeps a bounded amount');
    const total = accepted;
    link.flow('requests');
    await until('all arrive', () => echo.got().length === total);
  });
});

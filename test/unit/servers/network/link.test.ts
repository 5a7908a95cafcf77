import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { Link } from '../../../../src/servers/network/link.ts';

/** Starts a server that echoes each chunk in uppercase and records the data it receives. */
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

async function until(what: string, condition: () => boolean): Promise<void> {
  const end = performance.now() + 2000;
  while (!condition()) {
    if (performance.now() > end) throw new Error(`Timed out waiting for ${what}`);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Resolves when the socket closes, with or without an error. */
function closed(socket: Socket): Promise<void> {
  return new Promise((resolve) => socket.once('close', () => resolve()));
}

describe('a link', () => {
  let echo: Awaited<ReturnType<typeof startEcho>>;
  let link: Link;
  let client: Socket;
  let responses = '';

  beforeEach(async () => {
    echo = await startEcho();
    link = await Link.open('A>echo', () => ({ host: '127.0.0.1', port: echo.port }));
    client = connect(link.port, '127.0.0.1');
    responses = '';
    client.on('error', () => {});
    client.on('data', (bytes) => {
      responses += bytes.toString();
    });
    await once(client, 'connect');
  });

  afterEach(async () => {
    client.destroy();
    for (const socket of echo.sockets) socket.destroy();
    await link.close();
    echo.server.close();
  });

  it('forwards bytes in both directions', async () => {
    client.write('hello');
    await until('the response', () => responses === 'HELLO');
  });

  it('discards buffered data as soon as it is severed', async () => {
    link.hold('replies');
    client.write('a');
    await link.held('replies');
    link.sever();
    assert.equal(link.waiting('replies'), 0);
  });

  it('signals a response only if its request was sent after the given time', async () => {
    link.hold('replies');
    client.write('a');
    await link.held('replies');
    let isSignaled = false;
    const answered = link.answered(performance.now()).then(() => {
      isSignaled = true;
    });
    echo.sockets[0]?.write('late');
    await until('the late response to be buffered', () => link.waiting('replies') === 5);
    assert.equal(isSignaled, false);
    const second = connect(link.port, '127.0.0.1').on('error', () => {});
    second.write('b');
    await answered;
    assert.deepEqual([echo.got(), link.waiting('replies')], ['ab', 6]);
    second.destroy();
  });

  it('holds responses while forwarding requests, and releases them in order', async () => {
    link.hold('replies');
    client.write('a');
    await until('the request', () => echo.got() === 'a');
    client.write('b');
    await until('both responses to be buffered', () => link.waiting('replies') === 2);
    assert.equal(responses, '');
    link.flow('replies');
    await until('both responses', () => responses === 'AB');
  });

  it('blocks all traffic while cut, without refusing connections or losing data', async () => {
    link.cut();
    client.write('x');
    const second = connect(link.port, '127.0.0.1');
    await once(second, 'connect');
    second.write('y');
    await until('both requests to be buffered', () => link.waiting('requests') === 2);
    assert.equal(echo.got(), '');
    link.flow();
    await until('both requests', () => echo.got().length === 2 && responses === 'X');
    second.destroy();
  });

  it('does not propagate a disconnect until the cut is healed', async () => {
    client.write('a');
    await until('connected', () => responses === 'A');
    const gone = closed(echo.sockets[0] as Socket);
    let sawClose = false;
    void gone.then(() => {
      sawClose = true;
    });
    link.cut();
    client.resetAndDestroy();
    // Send data on a second connection and wait for it to reach the link. By then, the link has had time to process the
    // reset of the first connection.
    const second = connect(link.port, '127.0.0.1');
    await once(second, 'connect');
    second.write('y');
    await until("the second connection's request to be buffered", () => link.waiting('requests') === 1);
    assert.equal(sawClose, false);
    link.flow();
    await gone;
    second.destroy();
  });

  it('delays every byte and keeps the order', async () => {
    link.delay(60);
    const sent = performance.now();
    client.write('a');
    await until('the request', () => echo.got() === 'a');
    client.write('b');
    await until('both responses', () => responses === 'AB');
    // Node's timers can fire up to a millisecond early.
    assert.ok(performance.now() - sent >= 118, 'each direction adds 60 ms');
  });

  it('resets the client and drops in-flight data when severed, but accepts new connections', async () => {
    link.hold('replies');
    client.write('lost');
    await until('the response to be buffered', () => link.waiting('replies') === 4);
    const reset = closed(client);
    link.sever();
    await reset;
    link.flow();
    assert.equal(responses, '');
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

  it('resets the client when the service is not listening', async () => {
    echo.server.close();
    const gone = closed(client);
    for (const socket of echo.sockets) socket.destroy();
    await gone;
    const refused = connect(link.port, '127.0.0.1');
    refused.on('error', () => {});
    await closed(refused);
  });

  it('does not read from the sender faster than it can forward @posix', async () => {
    link.hold('requests');
    const chunk = 'x'.repeat(1 << 16);
    let accepted = 0;
    let blocked = false;
    while (!blocked && accepted < 1 << 27) {
      blocked = !client.write(chunk);
      accepted += chunk.length;
      await new Promise((resolve) => setImmediate(resolve));
    }
    assert.ok(blocked, 'backpressure blocks the sender');
    assert.ok(link.waiting('requests') < 1 << 22, "the link's buffer is bounded");
    const total = accepted;
    link.flow('requests');
    await until('all the data', () => echo.got().length === total);
  });
});

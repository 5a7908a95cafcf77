import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { Backlog } from '../../../src/inspector/backlog.ts';
import { Budget, limits } from '../../../src/inspector/proxy/decoding-budget.ts';
import type { Address } from '../../../src/servers/network/link.ts';
import { dial, roundTrip, useProxies } from '../../support/inspector/recording-proxy.ts';

describe('sandbox proxy', () => {
  const open = useProxies();
  let server: Server;
  afterEach(() => void server.close());

  async function serve(
    handle = (socket: Socket): unknown =>
      socket.on('data', () => socket.write('+OK\r\n')).on('end', () => socket.end()),
  ): Promise<Address> {
    server = createServer({ allowHalfOpen: true }, (socket) => handle(socket.on('error', () => {})));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  }

  it('delivers a whole delayed reply after a half-close', async () => {
    const reply = Buffer.alloc(4e6, '+');
    const { port, faults } = await open(
      'redis',
      await serve((socket) => socket.resume().on('end', () => socket.end(reply))),
    );
    faults.update('app', { delayMs: 20 });
    assert.equal(Buffer.concat(await dial(port).end('GET k\r\n').toArray()).length, reply.length);
  });

  for (const kind of ['redis', 'postgres', 'zookeeper'] as const) {
    it(`forwards unreadable ${kind} traffic and reports a gap`, async () => {
      const { port, sink } = await open(kind, await serve((socket) => socket.pipe(socket)), { now: () => 0 });
      const socket = dial(port);
      for (const text of ['\x16\x03\x01\x02\x00', 'more']) assert.equal(await roundTrip(socket, text), text);
      assert.deepEqual(sink.gaps, ['unreadable']);
    });
  }

  it('keeps the connection when the sink and the identification throw', async () => {
    const errors: string[] = [];
    const fail = (name: string) => (): never => assert.fail(name);
    const { port } = await open('redis', await serve(), {
      sink: {
        opened: fail('opened'),
        command: fail('command'),
        reply: fail('reply'),
        gap: fail('gap'),
        closed: fail('closed'),
        isLockKey: fail('isLockKey'),
      },
      identify: async () => assert.fail('identify'),
      onError: (error) => errors.push((error as Error).message),
    });
    assert.equal(String(await dial(port).end('DEL k\r\n').toArray()), '+OK\r\n');
    assert.deepEqual(errors, ['identify', 'opened', 'isLockKey', 'command', 'reply', 'closed']);
  });

  it('reports deferred traffic before the end of its connection', async () => {
    const { port, sink } = await open('redis', await serve(), { backlog: new Backlog(() => 0) });
    const atClose = new Promise((resolve) => sink.once('closed', () => resolve(sink.lines)));
    dial(port).end('GET k\r\n').resume();
    assert.deepEqual(await atClose, ['get k -> "OK"']);
  });

  it('drops the reply to the next command, not to one whose decoding is deferred', async () => {
    const { port, sink, faults } = await open('redis', await serve(), { backlog: new Backlog(() => 0) });
    const socket = dial(port);
    await roundTrip(socket, 'GET before\r\n');
    faults.update('app', { dropNextReply: true });
    await assert.rejects(roundTrip(socket, 'GET after\r\n'), { code: 'ECONNRESET' });
    assert.deepEqual(sink.lines, ['get before -> "OK"', 'get after -> "OK"']);
  });

  it("cuts one client's old and new connections until it is healed", async () => {
    const names = ['app', 'app', 'other'];
    const { port, sink, faults } = await open('redis', await serve(), {
      identify: async () => ({ id: names.shift() ?? '' }),
    });
    const old = dial(port);
    await once(sink, 'opened');
    faults.update('app', { cut: true });
    const held = [roundTrip(old, 'GET old\r\n'), roundTrip(dial(port), 'GET new\r\n')];
    await once(sink, 'opened');
    await roundTrip(dial(port), 'GET other\r\n');
    assert.deepEqual(
      sink.commands.map(({ key }) => key),
      ['other'],
    );
    faults.update('app', { cut: false });
    assert.deepEqual(await Promise.all(held), ['+OK\r\n', '+OK\r\n']);
  });

  it('delays both directions, and reports the times at the server side', async () => {
    const { port, sink, faults } = await open('redis', await serve());
    faults.update('app', { delayMs: 50 });
    const start = performance.now();
    await roundTrip(dial(port), 'GET k\r\n');
    assert.ok(Number(sink.commands[0]?.time) / 1e6 >= start + 50);
    assert.ok(performance.now() >= start + 100);
  });

  it('rejects a port that is in use, and resets clients while the server is down', async () => {
    const target = await serve();
    await assert.rejects(open('redis', target, { port: target.port }), { code: 'EADDRINUSE' });
    const { port } = await open('redis', target);
    await once(server.close(), 'close');
    await assert.rejects(dial(port).toArray(), { code: 'ECONNRESET' });
  });

  it('closes while a connection waits for its identification', async () => {
    const asked = Promise.withResolvers<void>();
    const { proxy, sink } = await open('redis', await serve(), { identify: () => new Promise(() => asked.resolve()) });
    const received = dial(proxy.port).toArray();
    await asked.promise;
    await proxy.close();
    assert.deepEqual([await received, sink.connections], [[], []]);
  });
});

describe('decoding budget', () => {
  it('admits 2,000 commands a second, closes during a flood and reopens after it', () => {
    const budget = new Budget(limits.server);
    let now = 0;
    const admitted = (perSecond: number, seconds: number): number =>
      Array.from({ length: perSecond * seconds }).filter(() => {
        now += 1e9 / perSecond;
        return budget.take(now);
      }).length;
    assert.equal(admitted(2000, 30), 60_000);
    admitted(50_000, 1);
    assert.equal(admitted(50_000, 2), 0);
    admitted(2000, 1);
    assert.equal(admitted(2000, 5), 10_000);
    admitted(50_000, 1);
    assert.equal(admitted(1, 1), 1, 'the first command after a pause');
  });
});

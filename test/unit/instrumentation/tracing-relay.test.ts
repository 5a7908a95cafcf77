import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { Tracer } from '../../../src/instrumentation/tracer.ts';
import { openTracingRelay } from '../../../src/instrumentation/wire/tracing-relay.ts';
import type { FromClient } from '../../../src/protocol/client-messages.ts';
import * as wire from '../../../src/servers/redis/connector/wire.ts';

describe('what stands between a program and its Redis', () => {
  it('tells of its commands, and not of what its library says to keep the connection', async () => {
    const redis = createServer((socket) => socket.on('data', () => socket.write('+OK\r\n')));
    redis.listen(0, '127.0.0.1');
    await once(redis, 'listening');
    const { port } = redis.address() as AddressInfo;
    const told: FromClient[] = [];
    const tracer = new Tracer({ name: 'A', labs: '/', ordinal: 0 }, (message) => told.push(message));
    try {
      await tracer.operation({ op: 0, operation: 'acquire' }, async () => {
        const within = AsyncLocalStorage.snapshot();
        const link = { kind: 'redis', host: '127.0.0.1', port } as const;
        const program = connect(
          await openTracingRelay({
            link,
            wire,
            tracer,
            service: 'redis',
            within: (_, act) => within(act),
            log: assert.fail,
          }),
          '127.0.0.1',
        );
        for (const command of ['*1\r\n$4\r\nPING\r\n', '*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n']) {
          program.write(command);
          assert.equal(String((await once(program, 'data'))[0]), '+OK\r\n');
        }
        program.destroy();
        return { type: 'ok' };
      });
    } finally {
      redis.close();
    }
    const commands = told.flatMap((message) =>
      message.type === 'event' && message.event.type === 'invoke' ? message.event.operation : [],
    );
    assert.deepEqual(commands, ['redis.set']);
  });

  for (const [what, sent, back, words] of [
    ['passes on unchanged what it does not understand', 'PING\r\n', 'PING\r\n', /not understood/],
    ['hangs up on TLS', '\u0016\u0003\u0001', '', /speaks TLS/],
  ] as const) {
    it(`${what}, and says so`, async () => {
      const echo = createServer((socket) => socket.once('data', (bytes) => socket.end(bytes)));
      await once(echo.listen(0, '127.0.0.1'), 'listening');
      const link = { kind: 'redis', host: '127.0.0.1', port: (echo.address() as AddressInfo).port } as const;
      const tracer = new Tracer({ name: 'A', labs: '/', ordinal: 0 }, () => {});
      const told: string[] = [];
      const port = await openTracingRelay({
        link,
        tracer,
        service: 'redis',
        wire,
        within: (_, act) => act(),
        log: (line) => told.push(line),
      });
      const program = connect(port, '127.0.0.1');
      program.write(sent);
      const heard = (await program.toArray().finally(() => echo.close())).join('');
      assert.equal(heard, back);
      assert.match(told.join(), words);
    });
  }
});

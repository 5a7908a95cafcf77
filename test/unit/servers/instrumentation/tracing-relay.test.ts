import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import type { FromClient } from '../../../../src/common/protocol/client-messages.ts';
import { Tracer } from '../../../../src/servers/instrumentation/tracer.ts';
import { openTracingRelay } from '../../../../src/servers/instrumentation/wire/tracing-relay.ts';
import * as wire from '../../../../src/servers/redis/connector/wire.ts';

describe('the tracing relay between a program and Redis', () => {
  it("records the program's commands, but not the driver's keepalives", async () => {
    const redis = createServer((socket) => socket.on('data', () => socket.write('+OK\r\n')));
    redis.listen(0, '127.0.0.1');
    await once(redis, 'listening');
    const { port } = redis.address() as AddressInfo;
    const reported: FromClient[] = [];
    const tracer = new Tracer({ name: 'A', labs: '/', ordinal: 0 }, (message) => reported.push(message));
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
    const commands = reported.flatMap((message) =>
      message.type === 'event' && message.event.type === 'invoke' ? message.event.operation : [],
    );
    assert.deepEqual(commands, ['redis.set']);
  });

  for (const [what, sent, expected, logPattern] of [
    ['forwards undecodable traffic unchanged', 'PING\r\n', 'PING\r\n', /Could not decode/],
    ['closes a TLS connection', '\u0016\u0003\u0001', '', /using TLS/],
  ] as const) {
    it(`${what} and logs the reason`, async () => {
      const echo = createServer((socket) => socket.once('data', (bytes) => socket.end(bytes)));
      await once(echo.listen(0, '127.0.0.1'), 'listening');
      const link = { kind: 'redis', host: '127.0.0.1', port: (echo.address() as AddressInfo).port } as const;
      const tracer = new Tracer({ name: 'A', labs: '/', ordinal: 0 }, () => {});
      const reported: string[] = [];
      const port = await openTracingRelay({
        link,
        tracer,
        service: 'redis',
        wire,
        within: (_, act) => act(),
        log: (line) => reported.push(line),
      });
      const program = connect(port, '127.0.0.1');
      program.write(sent);
      const received = (await program.toArray().finally(() => echo.close())).join('');
      assert.equal(received, expected);
      assert.match(reported.join(), logPattern);
    });
  }
});

/** Tests how a program's source lines get from its channel to the history. The tests play the part of the hook. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import type { Call } from '../../../../src/common/learner-api/api.ts';
import { cacheFolder } from '../../../../src/common/platform/files/cache-folder.ts';
import { labsFolder } from '../../../../src/common/platform/package-paths.ts';
import type { FromClient } from '../../../../src/common/protocol/client-messages.ts';
import type { SourceLine } from '../../../../src/common/protocol/history.ts';
import { startCallGateway } from '../../../../src/engine/clients/programs/call-gateway.ts';
import { OperationTracker } from '../../../../src/engine/clients/programs/operation-tracker.ts';
import { ProgramLines } from '../../../../src/engine/clients/programs/program-lines.ts';
import { RunHooks } from '../../../../src/engine/processes/run-hooks.ts';
import { channelVariable } from '../../../../src/servers/driver-hooks/channel.ts';
import { isJava, startsJava } from '../../../../src/servers/driver-hooks/java-launchers.ts';
import { OriginWriter } from '../../../../src/servers/driver-hooks/node/origin-writer.ts';
import { ProgramError, Tracer } from '../../../../src/servers/instrumentation/tracer.ts';
import { openTracingRelay } from '../../../../src/servers/instrumentation/wire/tracing-relay.ts';
import * as redis from '../../../../src/servers/redis/connector/wire.ts';

const at = (line: number, file = '/项目/Lock.java'): SourceLine => ({ file, line });

describe("a program's source lines @posix", () => {
  let folder: string;
  let lines: ProgramLines;
  let sockets: Socket[];

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'dlab-lines '));
    lines = new ProgramLines(folder, labsFolder);
    sockets = [];
  });
  afterEach(() => {
    for (const socket of sockets) socket.destroy();
    rmSync(folder, { recursive: true });
  });

  /** Returns a function that reports a request's line, sends the request and waits for the response. */
  async function connectTo(port: number): Promise<(request: string, line?: SourceLine) => Promise<unknown>> {
    const socket = connect(port, '127.0.0.1');
    sockets.push(socket);
    await once(socket, 'connect');
    const writer = new OriginWriter(join(lines.environment[channelVariable] ?? '', `${port}`), socket.localPort ?? 0);
    socket.once('close', () => writer.close());
    return (request, line) => {
      if (line) writer.write(socket.bytesWritten, socket.bytesWritten + request.length, line);
      socket.write(request);
      return once(socket, 'data');
    };
  }

  /** Sends the requests in one operation, which then fails. A request for the key 'ping' counts as a heartbeat. */
  async function relay(...requests: [key: string, line?: SourceLine][]): Promise<FromClient[]> {
    const server = createServer((socket) => socket.on('data', () => socket.write('+OK\r\n'))).unref();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const reported: FromClient[] = [];
    const tracer = new Tracer({ name: 'A', labs: labsFolder, ordinal: 0 }, (message) => reported.push(message));
    let isHeartbeat = false;
    await tracer.operation({ op: 0, operation: 'acquire' }, async () => {
      const within = AsyncLocalStorage.snapshot();
      const port = await openTracingRelay({
        link: { kind: 'redis', host: '127.0.0.1', port: (server.address() as AddressInfo).port },
        wire: {
          ...redis,
          frameRequest: (bytes) => (bytes.length > 0 ? { end: bytes.length, isHeartbeat } : undefined),
          decoder: (listener) => {
            const decoder = redis.decoder(listener);
            const fromServer = decoder.fromServer.bind(decoder);
            decoder.fromServer = (bytes) => (isHeartbeat ? undefined : fromServer(bytes));
            return decoder;
          },
        },
        tracer,
        service: 'redis',
        within: (_, act) => within(act),
        linesOf: (connection) => lines.of(connection),
        log: assert.fail,
      });
      lines.listen(port);
      const send = await connectTo(port);
      for (const [key, line] of requests) {
        isHeartbeat = key === 'ping';
        await send(`*2\r\n$3\r\nGET\r\n$${key.length}\r\n${key}\r\n`, line);
      }
      throw new ProgramError('failed');
    });
    server.close();
    return reported;
  }

  const commandLines = (reported: readonly FromClient[]): (SourceLine | undefined)[] =>
    reported.flatMap((one) => (one.type === 'event' && one.event.type === 'invoke' ? [one.event.line] : []));

  it('stay with their commands after a heartbeat or a command without a line', async () => {
    const reported = await relay(['a', at(1)], ['ping'], ['b', at(2)], ['c'], ['d', at(4)]);
    assert.deepEqual(commandLines(reported), [at(1), at(2), undefined, at(4)]);
  });

  it('name files as for TypeScript, and never point into the cache', async () => {
    const builtIn = at(1, join(labsFolder, 'saga', 'solution.py'));
    const reported = await relay(['a', builtIn], ['b', at(2, join(cacheFolder(), 'libraries', 'lock.py'))]);
    assert.deepEqual(commandLines(reported), [at(1, 'saga/solution.py'), undefined]);
  });

  it("locate an operation's error at its last command that has a line", async () => {
    const done = (await relay(['a', at(1)], ['b', at(2)], ['c'])).find((one) => one.type === 'done');
    assert.deepEqual(done?.outcome, { type: 'info', error: 'failed', line: at(2) });
  });

  it('stay with their calls on a connection that is reused', async () => {
    const seen: (SourceLine | undefined)[] = [];
    const callFrom = (line: SourceLine | undefined): Call => (async () => seen.push(line)) as Call;
    const { port, pathname } = new URL(await startCallGateway(callFrom, new OperationTracker(), lines));
    const send = await connectTo(Number(port));
    const post = (path: string): string => `POST ${path} HTTP/1.1\r\nHost: lab\r\nContent-Length: 2\r\n\r\n{}`;
    const call = post(`${pathname}/stock/reserve?id=1`);
    for (const line of [at(1), undefined, at(3)]) await send(call, line);
    // The gateway does not read the body of a request that it rejects, so it cannot tell where the next one starts.
    await send(post('/unknown'), at(4));
    for (const line of [at(5), at(6)]) await send(call, line);
    assert.deepEqual(seen, [at(1), undefined, at(3), undefined, at(6)]);
  });
});

describe('the driver hooks of a run @posix', () => {
  it('go only to programs that want them, with a private folder that is removed afterward', async () => {
    const spec = { name: 'A', runs: { role: 'lock' }, calls: [], callLimit: 0, file: '/lock.py' };
    const others = [
      { ...spec, file: '/lock.ts' },
      { ...spec, hooks: false },
    ];
    const hooks = new RunHooks();
    await hooks.prepare([spec, ...others], { signal: new AbortController().signal, log: assert.fail });
    const { folder, environment } = hooks.of(spec) ?? assert.fail();
    assert.deepEqual(Object.keys(environment), ['PYTHONPATH']);
    assert.ok(existsSync(join(environment.PYTHONPATH?.split(delimiter)[0] ?? '', 'sitecustomize.py')));
    assert.deepEqual(
      others.map((other) => hooks.of(other)),
      [undefined, undefined],
    );
    assert.equal(statSync(folder).mode & 0o077, 0);
    await hooks.close();
    assert.ok(!existsSync(folder));
  });

  it('include the Java agent only for commands that start Java', () => {
    const commands = ['/opt/jdk/bin/java', 'C:\\JDK\\bin\\Java.exe', './mvnw', 'gradlew.bat', '/java/bin/python3'];
    assert.deepEqual(commands.filter(isJava), commands.slice(0, 2));
    assert.deepEqual(commands.filter(startsJava), commands.slice(0, 4));
  });
});

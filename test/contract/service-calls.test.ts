/**
 * Tests calls between processes over an unreliable link. Both sides trace each call, whether or not a response arrives.
 */
import assert from 'node:assert/strict';
import { request } from 'node:http';
import { text as read } from 'node:stream/consumers';
import type { Call, CallFailure } from '../../src/common/learner-api/api.ts';
import type { FromClient } from '../../src/common/protocol/client-messages.ts';
import { maxBodyBytes } from '../../src/engine/clients/json-body.ts';
import type { Role } from '../../src/engine/clients/roles/role.ts';
import { createCall } from '../../src/engine/clients/rpc/call.ts';
import { serveCalls } from '../../src/engine/clients/rpc/serve.ts';
import { Tracer } from '../../src/servers/instrumentation/tracer.ts';
import { Link } from '../../src/servers/network/link.ts';

type Event = Extract<FromClient, { type: 'event' }>['event'];

const token = 'of this run';

describe('a service call', function () {
  this.timeout(20_000);
  let link: Link;
  let call: Call;
  let caller: Tracer;
  let port = 0;
  let events: Event[] = [];
  /** Requests that the callee has received. Its `wait` operation responds only after `gate` resolves. */
  let received: unknown[] = [];
  let gate = Promise.withResolvers<void>();

  const role: Role = {
    async add(_key, value) {
      received.push(value);
      const { a, b } = value as { a: number; b: number };
      return { type: 'ok', value: { sum: a + b } };
    },
    async refuse() {
      throw new RangeError('not enough');
    },
    async wait(_key, value) {
      received.push(value);
      await gate.promise;
      return { type: 'ok' };
    },
  };

  beforeEach(async () => {
    [events, received, gate] = [[], [], Promise.withResolvers<void>()];
    const note = (message: FromClient): void => {
      if (message.type === 'event') events.push(message.event);
    };
    const labs = import.meta.dirname;
    const callee = new Tracer({ name: 'accounts', labs, ordinal: 1 }, note);
    caller = new Tracer({ name: 'orders', labs, ordinal: 0 }, note);
    port = await serveCalls(role, token, callee);
    link = await Link.open('orders>accounts', () => ({ host: '127.0.0.1', port }));
    call = createCall({ ports: { accounts: link.port }, serves: false, token, limit: 5000 }, caller);
  });
  afterEach(async () => {
    gate.resolve();
    await link.close();
  });

  /** Makes a call within operation 7 and returns its error. `limit` is the timeout in milliseconds. */
  async function failure(operation: string, limit = 5000): Promise<CallFailure> {
    const calling = createCall({ ports: { accounts: link.port }, serves: false, token, limit }, caller);
    let failed: CallFailure | undefined;
    await caller.operation({ op: 7, operation: 'act' }, async () => {
      failed = await calling('accounts', operation, {}).then(
        () => assert.fail('expected the call to fail'),
        (error: CallFailure) => error,
      );
      return { type: 'ok' };
    });
    assert.ok(failed);
    return failed;
  }

  const ofCaller = (): Event | undefined => events.findLast(({ process }) => process === 'orders');
  /** Sends a raw HTTP request, as an unrelated program would. */
  async function rawRequest(headers: Record<string, string>, body = '{}', method = 'POST'): Promise<[number, string]> {
    const { promise, resolve, reject } = Promise.withResolvers<[number, string]>();
    const sent = request({ host: '127.0.0.1', port, method, path: '/add', agent: false, headers });
    sent.once('error', reject);
    sent.once('response', async (response) => resolve([response.statusCode ?? 0, await read(response)]));
    sent.end(body);
    return promise;
  }

  it('returns the response', async () => {
    assert.deepEqual(await call('accounts', 'add', { a: 1, b: 2 }), { sum: 3 });
  });

  it('is traced as a command of the caller and a child operation of the callee', async () => {
    await caller.operation({ op: 7, operation: 'act' }, async () => ({
      type: 'ok',
      value: await call('accounts', 'add', { a: 1, b: 2 }),
    }));
    const traced = events.map((event) => ('operation' in event ? [event.process, event.type, event.operation] : []));
    assert.deepEqual(traced, [
      ['orders', 'invoke', 'call add'],
      ['accounts', 'invoke', 'add'],
      ['accounts', 'ok', 'add'],
      ['orders', 'ok', 'call add'],
    ]);
    const [command, operation, , reply] = events as Extract<Event, { op: number }>[];
    assert.deepEqual([command?.parent, command?.service, command?.value], [7, 'accounts', { a: 1, b: 2 }]);
    assert.deepEqual([operation?.parent, operation?.value], [command?.op, { a: 1, b: 2 }]);
    assert.deepEqual(reply?.value, { sum: 3 });
  });

  it('receives an error response with the message that the callee threw', async () => {
    const error = await failure('refuse');
    assert.equal(error.answered, true);
    assert.match(error.message, /accounts responded to 'refuse' with an error: RangeError: not enough/);
    assert.equal(ofCaller()?.type, 'fail');
  });

  it('receives an error response for an unknown operation', async () => {
    for (const operation of ['toString', 'constructor', 'nothing/such']) {
      const error = await failure(operation);
      assert.equal(error.answered, true);
      assert.match(error.message, /Unknown operation/);
    }
  });

  it('has an unknown outcome and is not retried when it times out', async () => {
    const error = await failure('wait', 150);
    assert.equal(error.answered, false);
    assert.match(error.message, /did not respond to 'wait' \(no reply within 150 ms\), so the outcome is unknown/);
    assert.equal(ofCaller()?.type, 'info');
    assert.equal(received.length, 1);
    // The callee finishes the operation even though the caller has stopped waiting.
    gate.resolve();
    await new Promise(setImmediate);
    assert.deepEqual([events.at(-1)?.process, (events.at(-1) as { type: string }).type], ['accounts', 'ok']);
  });

  it('has an unknown outcome when the connection breaks before the response', async () => {
    link.hold('replies');
    const failing = failure('wait');
    gate.resolve();
    await link.held('replies');
    link.sever();
    assert.equal((await failing).answered, false);
    assert.equal(received.length, 1);
  });

  it('has an unknown outcome when the callee is down, because the caller cannot tell whether the request arrived', async () => {
    port = 0;
    assert.equal((await failure('add')).answered, false);
  });

  it('waits during a partition and completes after it heals', async () => {
    link.cut();
    const calling = call('accounts', 'add', { a: 1, b: 1 });
    await link.held('requests');
    assert.deepEqual(received, []);
    link.flow();
    assert.deepEqual(await calling, { sum: 2 });
  });

  it('does not block other calls', async () => {
    const slow = call('accounts', 'wait', {});
    assert.deepEqual(await call('accounts', 'add', { a: 2, b: 2 }), { sum: 4 });
    gate.resolve();
    assert.equal(await slow, null);
  });

  it('fails if the request is too large', async () => {
    await assert.rejects(call('accounts', 'add', 'x'.repeat(maxBodyBytes)), /longer than 65536 bytes/);
    assert.deepEqual(received, []);
  });

  it('fails if there is no link to the callee', async () => {
    await assert.rejects(call('inventory', 'add', {}), /no link to a process named inventory/);
  });

  it('is rejected if it lacks the run’s token, comes from a web page or has no valid body', async () => {
    const authorization = `Bearer ${token}`;
    assert.equal((await rawRequest({}))[0], 401);
    assert.equal((await rawRequest({ authorization: 'Bearer of another run' }))[0], 401);
    assert.equal((await rawRequest({ authorization, origin: 'https://example.org' }))[0], 403);
    assert.equal((await rawRequest({ authorization }, '', 'GET'))[0], 405);
    assert.equal((await rawRequest({ authorization }, '{'))[0], 400);
    // The server rejects the body before reading all of it, so the connection may break before the response arrives.
    const tooLong = rawRequest({ authorization }, JSON.stringify('x'.repeat(maxBodyBytes)));
    assert.equal((await tooLong.catch(() => [400]))[0], 400);
    assert.deepEqual(received, []);
    assert.equal((await rawRequest({ authorization }, '{"a":1,"b":2}'))[1], '{"sum":3}');
  });
});

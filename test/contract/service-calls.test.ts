/** Calls between processes: over a link that can fail, answered or not, each told of on both sides. */
import assert from 'node:assert/strict';
import { request } from 'node:http';
import { text as read } from 'node:stream/consumers';
import { maxBodyBytes } from '../../src/clients/json-body.ts';
import type { Role } from '../../src/clients/roles/role.ts';
import { createCall } from '../../src/clients/rpc/call.ts';
import { serveCalls } from '../../src/clients/rpc/serve.ts';
import { Tracer } from '../../src/instrumentation/tracer.ts';
import type { Call, CallFailure } from '../../src/learner-api/api.ts';
import { Link } from '../../src/network/link.ts';
import type { FromClient } from '../../src/protocol/client-messages.ts';

type Event = Extract<FromClient, { type: 'event' }>['event'];

const token = 'of this run';

describe('a call', function () {
  this.timeout(20_000);
  let link: Link;
  let call: Call;
  let caller: Tracer;
  let port = 0;
  let events: Event[] = [];
  /** What the callee was asked for, and what lets it reply. */
  let asked: unknown[] = [];
  let gate = Promise.withResolvers<void>();

  const role: Role = {
    async add(_key, value) {
      asked.push(value);
      const { a, b } = value as { a: number; b: number };
      return { type: 'ok', value: { sum: a + b } };
    },
    async refuse() {
      throw new RangeError('not enough');
    },
    async wait(_key, value) {
      asked.push(value);
      await gate.promise;
      return { type: 'ok' };
    },
  };

  beforeEach(async () => {
    [events, asked, gate] = [[], [], Promise.withResolvers<void>()];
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

  /** Calls as the operation 7, with a shorter limit where one is given. */
  async function failure(operation: string, limit = 5000): Promise<CallFailure> {
    const calling = createCall({ ports: { accounts: link.port }, serves: false, token, limit }, caller);
    let failed: CallFailure | undefined;
    await caller.operation({ op: 7, operation: 'act' }, async () => {
      failed = await calling('accounts', operation, {}).then(
        () => assert.fail('was answered'),
        (error: CallFailure) => error,
      );
      return { type: 'ok' };
    });
    assert.ok(failed);
    return failed;
  }

  const ofCaller = (): Event | undefined => events.findLast(({ process }) => process === 'orders');
  /** Sends a request as somebody else would. */
  async function foreign(headers: Record<string, string>, body = '{}', method = 'POST'): Promise<[number, string]> {
    const { promise, resolve, reject } = Promise.withResolvers<[number, string]>();
    const sent = request({ host: '127.0.0.1', port, method, path: '/add', agent: false, headers });
    sent.once('error', reject);
    sent.once('response', async (response) => resolve([response.statusCode ?? 0, await read(response)]));
    sent.end(body);
    return promise;
  }

  it('brings the reply', async () => {
    assert.deepEqual(await call('accounts', 'add', { a: 1, b: 2 }), { sum: 3 });
  });

  it('is a command of the one and an operation of the other, joined', async () => {
    await caller.operation({ op: 7, operation: 'act' }, async () => ({
      type: 'ok',
      value: await call('accounts', 'add', { a: 1, b: 2 }),
    }));
    const told = events.map((event) => ('operation' in event ? [event.process, event.type, event.operation] : []));
    assert.deepEqual(told, [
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

  it('that the other’s code refuses is answered, with its words', async () => {
    const error = await failure('refuse');
    assert.equal(error.answered, true);
    assert.match(error.message, /accounts answered 'refuse' with an error: RangeError: not enough/);
    assert.equal(ofCaller()?.type, 'fail');
  });

  it('of what the other cannot do is answered, too', async () => {
    for (const operation of ['toString', 'constructor', 'nothing/such']) {
      const error = await failure(operation);
      assert.equal(error.answered, true);
      assert.match(error.message, /There is no operation/);
    }
  });

  it('whose reply does not come in time leaves the outcome open, and is done once', async () => {
    const error = await failure('wait', 150);
    assert.equal(error.answered, false);
    assert.match(error.message, /did not answer 'wait' \(no reply within 150 ms\): nobody knows/);
    assert.equal(ofCaller()?.type, 'info');
    assert.equal(asked.length, 1);
    // The other side does not know that nobody listens, and comes to its end.
    gate.resolve();
    await new Promise(setImmediate);
    assert.deepEqual([events.at(-1)?.process, (events.at(-1) as { type: string }).type], ['accounts', 'ok']);
  });

  it('whose connection breaks before the reply leaves the outcome open', async () => {
    link.hold('replies');
    const failing = failure('wait');
    gate.resolve();
    await link.held('replies');
    link.sever();
    assert.equal((await failing).answered, false);
    assert.equal(asked.length, 1);
  });

  it('to a process that is not there leaves the outcome open: the caller cannot know how far it came', async () => {
    port = 0;
    assert.equal((await failure('add')).answered, false);
  });

  it('waits in a link that is cut, and goes on when that is healed', async () => {
    link.cut();
    const calling = call('accounts', 'add', { a: 1, b: 1 });
    await link.held('requests');
    assert.deepEqual(asked, []);
    link.flow();
    assert.deepEqual(await calling, { sum: 2 });
  });

  it('does not keep another from being served', async () => {
    const slow = call('accounts', 'wait', {});
    assert.deepEqual(await call('accounts', 'add', { a: 2, b: 2 }), { sum: 4 });
    gate.resolve();
    assert.equal(await slow, null);
  });

  it('has a request of bounded length', async () => {
    await assert.rejects(call('accounts', 'add', 'x'.repeat(maxBodyBytes)), /longer than 65536 bytes/);
    assert.deepEqual(asked, []);
  });

  it('goes only where a link leads', async () => {
    await assert.rejects(call('inventory', 'add', {}), /no link to a process inventory/);
  });

  it('is not served to who has not the run’s token, nor to a page of a browser, nor without a body', async () => {
    const authorization = `Bearer ${token}`;
    assert.equal((await foreign({}))[0], 401);
    assert.equal((await foreign({ authorization: 'Bearer of another run' }))[0], 401);
    assert.equal((await foreign({ authorization, origin: 'https://example.org' }))[0], 403);
    assert.equal((await foreign({ authorization }, '', 'GET'))[0], 405);
    assert.equal((await foreign({ authorization }, '{'))[0], 400);
    // Before it is read to its end: the answer may come, or the connection break first.
    const tooLong = foreign({ authorization }, JSON.stringify('x'.repeat(maxBodyBytes)));
    assert.equal((await tooLong.catch(() => [400]))[0], 400);
    assert.deepEqual(asked, []);
    assert.equal((await foreign({ authorization }, '{"a":1,"b":2}'))[1], '{"sum":3}');
  });
});

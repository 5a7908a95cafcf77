import assert from 'node:assert/strict';
import { commandOf } from '../../src/common/run-model/row-changes.ts';
import { runModelOf } from '../../src/common/run-model/run-model.ts';
import { ServicesScript } from './engine/checkers/support/service-history-builder.ts';

type Send = (time: [number, number], args: unknown[], reply?: unknown, service?: string) => number;

/** Starts a request. Returns a function that sends its commands. */
function request(script: ServicesScript, operation = 'postgres.query'): Send {
  const parent = script.operation([0], 'A', 'order', {});
  return (time, args, reply = { rowCount: 1 }, service = 'db') =>
    script.command(time, parent, { process: 'A', service, operation }, args, { reply });
}

function causesIn({ events }: ServicesScript): (number | undefined)[] {
  const model = runModelOf(events);
  return model.states.map((state) => model.reliableCauseOf(state)?.op);
}

describe('the run model', () => {
  const update = 'UPDATE account SET balance = 0 WHERE owner = $1';
  let script: ServicesScript;
  beforeEach(() => {
    script = new ServicesScript();
  });

  it('is cached until an event is added or replaced', () => {
    script.operation([0, 1], 'A', 'order', {});
    const { events } = script;
    const completion = events.pop();
    assert.ok(completion?.type === 'ok');
    assert.equal(runModelOf(events), runModelOf(events));
    events.push(completion);
    assert.equal(runModelOf(events).requests[0]?.outcome, 'ok');
    events[1] = { ...completion, type: 'fail' };
    assert.equal(runModelOf(events).requests[0]?.outcome, 'fail');
  });

  it('finds the write and the commit of each row, and does not blame a locking read', () => {
    const send = request(script);
    send([1, 2], ['BEGIN']);
    const writes = [send([3, 4], [update, 'ann']), send([5, 6], [update, 'bob'])];
    request(script)([7, 12], ['SELECT FROM account WHERE owner = $1 FOR UPDATE', 'bob']);
    const commit = send([9, 10], ['COMMIT']);
    script.state(20, 'db', 'account/ann', {}, { by: 'A', transaction: '1', since: 4 });
    script.state(21, 'db', 'account/bob', {}, { by: 'A', transaction: '1', since: 8 });
    assert.deepEqual(causesIn(script), [commit, commit]);
    const { operations, states } = runModelOf(script.events);
    for (const map of [operations, new Map(operations)])
      assert.deepEqual(
        states.map((state) => commandOf(map, state)?.invoke.op),
        writes,
      );
  });

  it('finds a blocked write that many statements overtook', () => {
    const blocked = request(script)([1, 200], [update, 'ann']);
    for (let i = 2; i < 100; i++) request(script)([i, i + 1], [update, 'bob']);
    script.state(210, 'db', 'account/ann', {}, { by: 'A', since: 199 });
    assert.deepEqual(causesIn(script), [blocked]);
  });

  it('matches a lock to the command on its own server, despite many rejected attempts', () => {
    const send = request(script, 'redis.SET');
    const votes = ['one', 'two'].map((server) => send([1, 2], ['lock', 'a'], 'OK', server));
    for (let i = 2; i < 100; i++) send([i, i + 1], ['lock', 'b'], null, 'one');
    for (const server of ['one', 'two']) script.state(110, server, 'lock', 'a', { cause: 'set' });
    assert.deepEqual(causesIn(script), votes);
  });

  it('follows commands to a promoted replica', () => {
    script.state(0, 'primary', 'replication', { role: 'primary' }, { cause: 'seen' });
    script.fault(1, 'promote', 'replica');
    const set = request(script, 'redis.set')([2, 3], ['lock', 'a'], 'OK', 'primary');
    script.state(4, 'replica', 'lock', 'a', { cause: 'set' });
    assert.deepEqual(causesIn(script), [undefined, set]);
  });
});

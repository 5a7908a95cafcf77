import assert from 'node:assert/strict';
import { checkSelfWait } from '../../../../../src/engine/checkers/locks/waiting/waiting-for-own-lock.ts';
import { verdictName, withoutMessages } from '../support/golden-messages.ts';
import { key, Script } from '../support/lock-history-builder.ts';

describe('checkSelfWait', () => {
  /** Client A's SET takes effect at 10 ms, but the connection closes at 40 ms, before a response arrives. */
  function lostReply(): { script: Script; acquire: number; set: number } {
    const script = new Script();
    const acquire = script.invoke(0, 'A', 'acquire');
    const set = script.invoke(5, 'A', 'redis.set', { parent: acquire, line: 9 });
    script.state(10, 'A', 1500);
    script.end(40, set, 'info', { error: 'Connection is closed.' });
    return { script, acquire, set };
  }

  for (const late of [false, true]) {
    it(`fails when a client waits for its own lease to expire${late ? ', even if the expiration is observed late' : ''}`, () => {
      const { script, acquire, set } = lostReply();
      script.did(90, 'A', 'redis.set', null, { parent: acquire });
      if (!late) script.state(1200, null, null, 'expired');
      script.did(1218, 'A', 'redis.set', 'OK', { parent: acquire });
      if (!late) script.state(1219, 'A', 1500);
      script.end(1220, acquire, 'ok');
      if (late) script.state(1222, null, null, 'expired');
      if (late) script.state(1222, 'A', 1500);
      script.did(1600, 'A', 'release', true);
      script.state(1602, null, null);
      assert.deepEqual(withoutMessages(checkSelfWait(script.events, key)), {
        outcome: 'violated',
        name: 'waited-for-itself',
        operations: [acquire, set],
        guilty: set,
        line: { file: 'redis-lock/naive.ts', line: 9 },
        interval: { from: 10_000_000, to: 1_220_000_000 },
      });
    });
  }

  it('reports only the part of the wait during which the client held the lock', () => {
    const { script, acquire } = lostReply();
    script.state(1511, null, null, 'expired');
    script.did(3050, 'A', 'redis.set', 'OK', { parent: acquire });
    script.state(3051, 'A', 1500);
    script.end(3052, acquire, 'ok');
    assert.equal(verdictName(checkSelfWait(script.events, key)), 'waited-for-itself');
  });

  it('passes when the client recognizes its lock, later loses the lease and acquires the lock again', () => {
    const { script, acquire } = lostReply();
    script.end(92, acquire, 'ok');
    script.state(1511, null, null, 'expired');
    script.did(1600, 'A', 'release', false);
    script.acquire(1700, 'A', 1500);
    assert.equal(checkSelfWait(script.events, key).outcome, 'holds');
  });

  it('passes when the client recognizes its own lock', () => {
    const { script, acquire } = lostReply();
    script.did(90, 'A', 'redis.get', 'A', { parent: acquire });
    script.end(92, acquire, 'ok');
    script.did(500, 'A', 'release', true);
    script.state(501, null, null);
    const result = checkSelfWait(script.events, key);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'lost-reply-survived');
  });

  it('passes when the client releases its own lock and retries', () => {
    const { script, acquire } = lostReply();
    script.did(60, 'A', 'redis.eval', 1, { parent: acquire });
    script.state(61, null, null, 'del');
    script.did(65, 'A', 'redis.set', 'OK', { parent: acquire });
    script.state(66, 'A', 1500);
    script.end(67, acquire, 'ok');
    assert.equal(checkSelfWait(script.events, key).outcome, 'holds');
  });

  it('fails when the client gives up on a lock it already holds', () => {
    const { script, acquire } = lostReply();
    script.end(300, acquire, 'fail');
    const result = checkSelfWait(script.events, key);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'refused-its-own');
  });

  it('fails when the client waits until its own lease expires and then gives up', () => {
    const { script, acquire } = lostReply();
    script.state(1511, null, null, 'expired');
    script.end(1600, acquire, 'fail');
    assert.equal(verdictName(checkSelfWait(script.events, key)), 'waited-for-itself');
  });

  it('fails when the expiration is observed only after the client has reacquired the lock', () => {
    const { script, acquire } = lostReply();
    const again = script.invoke(1501, 'A', 'redis.set', { parent: acquire });
    const sent = script.events.at(-1);
    if (sent?.type === 'invoke') sent.value = [key, 'A', 'PX', '1500', 'NX'];
    script.end(1502, again, 'ok', { value: 'OK' });
    script.end(1502, acquire, 'ok');
    script.did(1503, 'A', 'release', true);
    script.invoke(1504, 'A', 'acquire');
    script.state(1510, null, null, 'expired');
    script.state(1510, 'A', 1500);
    assert.equal(checkSelfWait(script.events, key).outcome, 'violated');
  });

  it('is inconclusive when the request was lost rather than the response', () => {
    const script = new Script();
    const acquire = script.invoke(0, 'A', 'acquire');
    const set = script.invoke(5, 'A', 'redis.set', { parent: acquire });
    script.end(40, set, 'info');
    const again = script.invoke(90, 'A', 'redis.set', { parent: acquire });
    script.state(92, 'A', 1500);
    script.end(93, again, 'ok', { value: 'OK' });
    script.end(94, acquire, 'ok');
    assert.equal(checkSelfWait(script.events, key).outcome, 'unknown');
  });

  for (const sent of ['A', 'another token']) {
    const [outcome, origin] = sent === 'A' ? ['violated', 'the current acquire'] : ['unknown', 'an earlier acquire'];
    it(`returns '${outcome}' when a sample shows that the client is waiting for a lock from ${origin}`, () => {
      const script = new Script();
      const send = (ms: number, parent: number, token: string): number => {
        const set = script.invoke(ms, 'A', 'redis.set', { parent });
        const request = script.events.at(-1);
        if (request?.type === 'invoke') request.value = [key, token, 'PX', '1000', 'NX'];
        return set;
      };
      const before = script.invoke(0, 'A', 'acquire');
      script.end(2, send(1, before, 'A'), 'ok', { value: 'OK' });
      script.end(3, before, 'ok');
      const acquire = script.invoke(4, 'A', 'acquire');
      script.end(40, send(5, acquire, sent), 'info', { error: 'Connection is closed.' });
      script.state(60, 'A', 1000, 'seen');
      script.state(1060, null, null, 'expired');
      script.did(1070, 'A', 'redis.set', 'OK', { parent: acquire });
      script.state(1071, 'A', 1500);
      script.end(1072, acquire, 'ok');
      assert.equal(checkSelfWait(script.events, key).outcome, outcome);
    });
  }

  for (const session of ['0xA', '0xB']) {
    const [outcome, which] = session === '0xA' ? ['violated', 'the same session'] : ['unknown', 'another session'];
    it(`returns '${outcome}' when a ZooKeeper client reacquires the lock in ${which}`, () => {
      const script = new Script();
      const acquire = script.invoke(0, 'A', 'acquire');
      const list = script.invoke(5, 'A', 'zookeeper.children', { parent: acquire });
      script.znode(6, 'A-1', 'A', 'A');
      script.end(1000, list, 'info', { error: 'ConnectionLoss' });
      script.znode(1500, 'A-2', 'A', 'A');
      script.znode(3000, 'A-1', null, null, 'closeSession');
      script.znode(3001, 'A-3', 'A', 'A');
      const again = script.events.findLast((event) => event.type === 'state' && event.key === key);
      if (again?.type === 'state') again.session = session;
      script.end(3010, acquire, 'ok');
      assert.equal(checkSelfWait(script.events, key).outcome, outcome);
    });
  }

  it('is inconclusive when no response was lost or the acquire never completed', () => {
    const { script } = lostReply();
    assert.equal(checkSelfWait(script.events, key).outcome, 'unknown');
    const fine = new Script();
    const acquire = fine.invoke(0, 'A', 'acquire');
    const set = fine.invoke(5, 'A', 'redis.set', { parent: acquire });
    fine.state(10, 'A', 1500);
    fine.end(11, set, 'ok', { value: 'OK' });
    fine.end(12, acquire, 'ok');
    assert.equal(checkSelfWait(fine.events, key).outcome, 'unknown');
  });
});

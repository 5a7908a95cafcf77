import assert from 'node:assert/strict';
import { checkBlockedByPrepared } from '../../../../src/checkers/transactions/blocked-by-prepared.ts';
import { verdictName } from '../support/golden-messages.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

const behind = (...blockedBy: readonly object[]): unknown => [
  { pid: 7, for: 'stock/book', blockedBy, statement: 'UPDATE stock SET quantity = quantity - 1' },
];

/** The coordinator prepares at 110 ms and dies at 150; from 200 on the till waits for what is locked. */
function blocked(): ServicesScript {
  const script = new ServicesScript();
  const op = script.operation([100], 'coordinator', 'order', { id: 'o-1' });
  const target = { process: 'coordinator', service: 'inventory', line: 33 };
  script.command([110, 112], op, target, [`PREPARE TRANSACTION 'o-1:inventory'`]);
  script.state(120, 'inventory', 'prepared/o-1:inventory', '{}', { cause: 'prepared', since: 111 });
  script.exit(150, 'coordinator');
  script.operation([190], 'till', 'sell', { item: 'book' });
  const waiting = behind({ prepared: 'o-1:inventory' });
  script.state(290, 'inventory', 'waiting/till', waiting, { cause: 'waiting', since: 200 });
  return script;
}

describe('who waits for a prepared transaction', () => {
  it('is found when nobody ends it, with whoever prepared it', () => {
    const script = blocked();
    script.state(700, 'inventory', 'waiting/till', behind({ prepared: 'o-1:inventory' }), { cause: 'seen' });
    const result = checkBlockedByPrepared(script.events);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'blocked-by-prepared');
    assert.deepEqual([result.operations, result.guilty, result.line?.line], [[0, 2], 1, 33]);
    assert.deepEqual(result.interval, { from: 200e6, to: 700e6 });
  });

  it('is told with the length of the wait when it is over', () => {
    const script = blocked();
    script.state(630, 'inventory', 'prepared/o-1:inventory', null, { cause: 'aborted' });
    script.state(640, 'inventory', 'waiting/till', null, { cause: 'over' });
    script.log(900);
    const result = checkBlockedByPrepared(script.events);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'blocked-for-a-while');
  });

  it('is nobody who waits for a session', () => {
    const script = new ServicesScript();
    script.state(290, 'inventory', 'waiting/till', behind({ pid: 9, name: 'coordinator' }), { cause: 'waiting' });
    const result = checkBlockedByPrepared(script.events);
    assert.deepEqual([result.outcome, verdictName(result)], ['holds', 'nobody-blocked']);
  });

  it('waits for it no more once it is ended, though a session may have what was locked', () => {
    const script = blocked();
    script.state(630, 'inventory', 'prepared/o-1:inventory', null, { cause: 'committed' });
    script.state(640, 'inventory', 'waiting/till', behind({ pid: 9, name: 'standby' }), { cause: 'waiting' });
    assert.equal(checkBlockedByPrepared(script.events).outcome, 'holds');
  });
});

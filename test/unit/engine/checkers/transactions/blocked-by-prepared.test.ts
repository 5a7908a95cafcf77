import assert from 'node:assert/strict';
import { checkBlockedByPrepared } from '../../../../../src/engine/checkers/transactions/blocked-by-prepared.ts';
import { verdictName } from '../support/golden-messages.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

const behind = (...blockedBy: readonly object[]): unknown => [
  { pid: 7, for: 'stock/book', blockedBy, statement: 'UPDATE stock SET quantity = quantity - 1' },
];

/** The coordinator prepares at 110 ms and crashes at 150 ms. At 200 ms, `till` starts waiting for the locked row. */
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

describe('checkBlockedByPrepared', () => {
  it('fails when the blocking transaction is never resolved, and names the process that prepared it', () => {
    const script = blocked();
    script.state(700, 'inventory', 'waiting/till', behind({ prepared: 'o-1:inventory' }), { cause: 'seen' });
    const result = checkBlockedByPrepared(script.events);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'blocked-by-prepared');
    assert.deepEqual([result.operations, result.guilty, result.line?.line], [[0, 2], 1, 33]);
    assert.deepEqual(result.interval, { from: 200e6, to: 700e6 });
  });

  it('passes when the wait ends, and reports its duration', () => {
    const script = blocked();
    script.state(630, 'inventory', 'prepared/o-1:inventory', null, { cause: 'aborted' });
    script.state(640, 'inventory', 'waiting/till', null, { cause: 'over' });
    script.log(900);
    const result = checkBlockedByPrepared(script.events);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'blocked-for-a-while');
  });

  it('ignores a process that is blocked by an ordinary session', () => {
    const script = new ServicesScript();
    script.state(290, 'inventory', 'waiting/till', behind({ pid: 9, name: 'coordinator' }), { cause: 'waiting' });
    const result = checkBlockedByPrepared(script.events);
    assert.deepEqual([result.outcome, verdictName(result)], ['holds', 'nobody-blocked']);
  });

  it('ends the wait when the transaction is resolved, even if another session then locks the row', () => {
    const script = blocked();
    script.state(630, 'inventory', 'prepared/o-1:inventory', null, { cause: 'committed' });
    script.state(640, 'inventory', 'waiting/till', behind({ pid: 9, name: 'standby' }), { cause: 'waiting' });
    assert.equal(checkBlockedByPrepared(script.events).outcome, 'holds');
  });
});

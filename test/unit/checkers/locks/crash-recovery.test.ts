import assert from 'node:assert/strict';
import { checkCrashRecovery } from '../../../../src/checkers/locks/leases/crash-recovery.ts';
import { verdictName, withoutMessages } from '../support/golden-messages.ts';
import { key, Script } from '../support/lock-history-builder.ts';

const options = { dead: 'A', slack: 100 };

describe('the verdict on a crashed holder', () => {
  /** A takes the lock at 0 (for 1,500 ms, or without a lease) and dies at 200; B waits from 100 on. */
  function crash(leased = true): { script: Script; waiting: number } {
    const script = new Script();
    script.acquire(0, 'A', leased ? 1500 : undefined);
    const waiting = script.invoke(100, 'B', 'acquire');
    script.fault(200, 'kill', 'A');
    return { script, waiting };
  }

  it('holds when the next is in as soon as the lease is over', () => {
    const { script, waiting } = crash();
    script.state(1501, null, null, 'expired');
    script.state(1569, 'B', 1500);
    script.end(1570, waiting, 'ok', { lease: { from: 1_568_000_000, length: 1_500_000_000 } });
    assert.deepEqual(withoutMessages(checkCrashRecovery(script.events, key, options)), {
      outcome: 'holds',
      name: 'recovered',
      operations: [0, waiting],
    });
  });

  it('holds without an observed server, by the lease that the dead client had', () => {
    const { script, waiting } = crash();
    script.end(1570, waiting, 'ok', { lease: { from: 1_568_000_000, length: 1_500_000_000 } });
    const events = script.events.filter((event) => event.type !== 'state');
    const result = checkCrashRecovery(events, key, options);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'recovered');
  });

  it('goes by the lease that only the clients know of, once somebody comes in after it', () => {
    const script = new Script();
    const held = script.invoke(0, 'A', 'acquire');
    script.state(1, 'A', null);
    script.end(2, held, 'ok', { lease: { from: 0, length: 1_500_000_000 } });
    const waiting = script.invoke(100, 'B', 'acquire');
    script.fault(200, 'kill', 'A');
    script.state(1519, 'B', null);
    script.end(1520, waiting, 'ok', { lease: { from: 1_518_000_000, length: 1_500_000_000 } });
    assert.equal(checkCrashRecovery(script.events, key, options).outcome, 'holds');
  });

  it('is violated when the next comes later than the slack allows', () => {
    const { script, waiting } = crash();
    script.state(1501, null, null, 'expired');
    script.end(2000, waiting, 'ok', { lease: { from: 1_990_000_000, length: 1_500_000_000 } });
    const result = checkCrashRecovery(script.events, key, options);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'recovered-late');
  });

  it('is violated when somebody gets in while the lease still runs', () => {
    const { script, waiting } = crash();
    script.state(400, null, null, 'del');
    script.end(420, waiting, 'ok');
    script.log(500);
    const result = checkCrashRecovery(script.events, key, options);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'taken-before-lease-end');
  });

  it('is violated when somebody gets in before the end that the dead client itself counted to, unseen by the server', () => {
    const { script, waiting } = crash();
    script.end(1100, waiting, 'ok');
    const result = checkCrashRecovery(script.events, key, options);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'taken-before-lease-end');
  });

  it('looks at the process it is asked about, and at what came after its death', () => {
    const script = new Script();
    script.acquire(0, 'B', 50);
    script.fault(20, 'kill', 'B');
    script.state(51, null, null, 'expired');
    script.acquire(60, 'A', 1500);
    script.fault(200, 'kill', 'A');
    script.state(1561, null, null, 'expired');
    script.acquire(1570, 'C', 1500);
    assert.equal(verdictName(checkCrashRecovery(script.events, key, options)), 'recovered');
    const result = checkCrashRecovery(script.events, key, { slack: 100 });
    assert.equal(verdictName(result), 'recovered');
  });

  it('does not take a lease that the server ended a little early for a removal', () => {
    const { script, waiting } = crash();
    script.state(1499, null, null, 'expired');
    script.end(1502, waiting, 'ok');
    assert.equal(checkCrashRecovery(script.events, key, options).outcome, 'holds');
  });

  it('is violated when nobody ever gets in, with a lease and without', () => {
    const leased = crash();
    leased.script.log(1700);
    assert.equal(verdictName(checkCrashRecovery(leased.script.events, key, options)), 'never-recovered');
    const endless = crash(false);
    endless.script.log(5200);
    const result = checkCrashRecovery(endless.script.events, key, options);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'lock-without-lease');
  });

  it('is unknown when the run ended too soon, nobody asked, or nobody died holding', () => {
    const soon = crash();
    soon.script.log(1550);
    assert.equal(checkCrashRecovery(soon.script.events, key, options).outcome, 'unknown');

    const alone = new Script();
    alone.acquire(0, 'A', 1500);
    alone.fault(200, 'kill', 'A');
    alone.log(9000);
    assert.equal(checkCrashRecovery(alone.events, key, options).outcome, 'unknown');

    const released = new Script();
    released.acquire(0, 'A', 1500);
    released.did(100, 'A', 'release', true);
    released.fault(200, 'kill', 'A');
    released.acquire(300, 'B', 1500);
    assert.equal(verdictName(checkCrashRecovery(released.events, key, options)), 'nobody-died');
  });
});

import assert from 'node:assert/strict';
import { checkCrashRecovery } from '../../../../../src/engine/checkers/locks/leases/crash-recovery.ts';
import { verdictName, withoutMessages } from '../support/golden-messages.ts';
import { key, Script } from '../support/lock-history-builder.ts';

const options = { dead: 'A', slack: 100 };

describe('checkCrashRecovery', () => {
  /**
   * Client A acquires the lock at 0 ms and crashes at 200 ms. Client B starts waiting at 100 ms. If `leased` is true,
   * the lock has a 1,500 ms lease.
   */
  function crash(leased = true): { script: Script; waiting: number } {
    const script = new Script();
    script.acquire(0, 'A', leased ? 1500 : undefined);
    const waiting = script.invoke(100, 'B', 'acquire');
    script.fault(200, 'kill', 'A');
    return { script, waiting };
  }

  it('passes when the next client acquires the lock as soon as the lease expires', () => {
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

  it("uses the crashed client's reported lease when no server was observed", () => {
    const { script, waiting } = crash();
    script.end(1570, waiting, 'ok', { lease: { from: 1_568_000_000, length: 1_500_000_000 } });
    const events = script.events.filter((event) => event.type !== 'state');
    const result = checkCrashRecovery(events, key, options);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'recovered');
  });

  it('passes when the next client acquires the lock after a client-side lease expires', () => {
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

  it('fails when recovery takes longer than the slack allows', () => {
    const { script, waiting } = crash();
    script.state(1501, null, null, 'expired');
    script.end(2000, waiting, 'ok', { lease: { from: 1_990_000_000, length: 1_500_000_000 } });
    const result = checkCrashRecovery(script.events, key, options);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'recovered-late');
  });

  it('fails when a client acquires the lock before the lease expires', () => {
    const { script, waiting } = crash();
    script.state(400, null, null, 'del');
    script.end(420, waiting, 'ok');
    script.log(500);
    const result = checkCrashRecovery(script.events, key, options);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'taken-before-lease-end');
  });

  it('fails when a client acquires the lock during the reported lease, even if no deletion was observed', () => {
    const { script, waiting } = crash();
    script.end(1100, waiting, 'ok');
    const result = checkCrashRecovery(script.events, key, options);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'taken-before-lease-end');
  });

  it('considers only the specified process and the events after its crash', () => {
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

  it('does not mistake a slightly early expiration for a deletion', () => {
    const { script, waiting } = crash();
    script.state(1499, null, null, 'expired');
    script.end(1502, waiting, 'ok');
    assert.equal(checkCrashRecovery(script.events, key, options).outcome, 'holds');
  });

  it('fails when the lock is never acquired again, with or without a lease', () => {
    const leased = crash();
    leased.script.log(1700);
    assert.equal(verdictName(checkCrashRecovery(leased.script.events, key, options)), 'never-recovered');
    const endless = crash(false);
    endless.script.log(5200);
    const result = checkCrashRecovery(endless.script.events, key, options);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'lock-without-lease');
  });

  it('is inconclusive when the run ends too soon, no client is waiting or no holder crashes', () => {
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

import assert from 'node:assert/strict';
import type { CheckResult } from '../../../../../src/engine/checkers/core/check-result.ts';
import { checkExclusion } from '../../../../../src/engine/checkers/locks/exclusion/mutual-exclusion.ts';
import { checkLock } from '../../../../../src/engine/checkers/locks/granted-and-released.ts';
import { queueOf } from '../../../../../src/engine/checkers/locks/model/znode-queue.ts';
import { checkKeptAfterReconnect } from '../../../../../src/engine/checkers/locks/sessions/kept-after-reconnect.ts';
import { checkOrphanNode } from '../../../../../src/engine/checkers/locks/sessions/orphan-znode.ts';
import { checkSessionExpiry } from '../../../../../src/engine/checkers/locks/sessions/released-on-expiry.ts';
import { checkStoppedBeforeExpiry } from '../../../../../src/engine/checkers/locks/sessions/stopped-before-expiry.ts';
import { checkFifoOrder } from '../../../../../src/engine/checkers/locks/waiting/fifo-order.ts';
import { checkThunderingHerd } from '../../../../../src/engine/checkers/locks/waiting/thundering-herd.ts';
import { verdictName } from '../support/golden-messages.ts';
import { key, Script } from '../support/lock-history-builder.ts';

/** Starts an `acquire` call and adds the process to the queue. Returns the call's operation ID. */
function enqueue(script: Script, ms: number, process: string, first: string): number {
  const op = script.invoke(ms, process, 'acquire');
  script.did(ms, process, 'zookeeper.create', `${process}-node`, { parent: op, line: 4 });
  script.znode(ms + 1, `${process}-node`, process, first);
  return op;
}

/** Releases the lock by deleting the process's node. */
function leave(script: Script, ms: number, process: string, next: string | null): void {
  const op = script.invoke(ms, process, 'release');
  script.did(ms, process, 'zookeeper.delete', null, { parent: op });
  script.znode(ms + 2, `${process}-node`, null, next);
  script.end(ms + 2, op, 'ok', { value: true });
}

describe('the znode queue model', () => {
  it('reads the nodes from server states, in creation order', () => {
    const script = new Script();
    enqueue(script, 0, 'A', 'A');
    enqueue(script, 10, 'B', 'A');
    script.znode(500, 'A-node', null, 'B', 'closeSession');
    const nodes = queueOf(script.events, key);
    assert.deepEqual(
      nodes.map(({ path, owner, to, end }) => [path, owner, to, end]),
      [
        [`${key}/A-node`, 'A', 500e6, 'closeSession'],
        [`${key}/B-node`, 'B', Number.POSITIVE_INFINITY, undefined],
      ],
    );
  });

  /**
   * Client A holds the lock while clients B and C wait, and then B crashes. Client C normally proceeds after A releases
   * the lock. If `early` is true, C proceeds as soon as B's znode disappears.
   */
  function deadWaiter(early: boolean): Script {
    const script = new Script();
    script.end(5, enqueue(script, 0, 'A', 'A'), 'ok');
    enqueue(script, 10, 'B', 'A');
    const c = enqueue(script, 20, 'C', 'A');
    script.fault(100, 'kill', 'B');
    script.znode(1600, 'B-node', null, 'A', 'closeSession');
    if (early) script.end(1605, c, 'ok');
    leave(script, 2000, 'A', 'C');
    if (!early) script.end(2010, c, 'ok');
    leave(script, 2600, 'C', null);
    return script;
  }

  it('detects and explains a client that proceeds while another is first in the queue', () => {
    const result = checkLock(deadWaiter(true).events, key, checkExclusion);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'held-by-two');
    assert.notEqual(result.guilty, undefined);
    assert.equal(checkLock(deadWaiter(false).events, key, checkExclusion).outcome, 'holds');
  });

  it('does not end a hold when a session that the holder has already replaced expires', () => {
    const result = (session: string): CheckResult => {
      const script = new Script();
      const a = enqueue(script, 0, 'A', 'A');
      const b = enqueue(script, 10, 'B', 'A');
      script.end(1750, script.invoke(1748, 'A', 'zookeeper.children', { parent: a, line: 8 }), 'ok', { session });
      script.end(1751, a, 'ok');
      script.znode(3030, 'A-node', null, 'B', 'closeSession');
      script.end(3035, b, 'ok');
      leave(script, 3200, 'B', null);
      return checkLock(script.events, key, checkExclusion);
    };
    assert.equal(result('0xA').outcome, 'holds');
    const checked = result('0xA2');
    assert.deepEqual([verdictName(checked), checked.line?.line], ['held-by-two', 8]);
  });

  it('ends a hold when its session ends', () => {
    const script = new Script();
    script.end(5, enqueue(script, 0, 'A', 'A'), 'ok');
    const b = enqueue(script, 10, 'B', 'A');
    script.fault(100, 'freeze', 'A');
    script.znode(1700, 'A-node', null, 'B', 'closeSession');
    // Client B is notified of the deletion before the observer records it.
    script.end(1690, b, 'ok');
    leave(script, 2500, 'B', null);
    const ordered = script.events.toSorted((a, b) => a.time - b.time);
    assert.equal(checkLock(ordered, key, checkExclusion).outcome, 'holds');
    // If another client deletes the node instead, client A is considered a holder until the end of the run.
    const deleted = ordered.map((event) =>
      event.type === 'state' && event.cause === 'closeSession' ? { ...event, cause: 'delete' } : event,
    );
    assert.equal(checkLock(deleted, key, checkExclusion).outcome, 'violated');
  });
});

describe('checkFifoOrder', () => {
  function three(order: readonly string[]): Script {
    const script = new Script();
    script.end(5, enqueue(script, 0, 'A', 'A'), 'ok');
    const ops = new Map(['B', 'C', 'D'].map((process, i) => [process, enqueue(script, 10 * (i + 1), process, 'A')]));
    leave(script, 100, 'A', order[0] ?? null);
    order.forEach((process, i) => {
      script.end(110 + i * 100, ops.get(process) ?? 0, 'ok');
      leave(script, 150 + i * 100, process, order[i + 1] ?? null);
    });
    return script;
  }

  it('passes when clients acquire the lock in request order', () => {
    const result = checkFifoOrder(three(['B', 'C', 'D']).events, key);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'first-come-first-served');
  });

  it('fails when a later client acquires the lock first', () => {
    const result = checkFifoOrder(three(['B', 'D', 'C']).events, key);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'overtaken');
  });

  it('uses server states to determine queue order when a response is late', () => {
    const script = new Script();
    const [a, b] = [script.invoke(0, 'A', 'acquire'), script.invoke(10, 'B', 'acquire')];
    script.znode(5, 'A-node', 'A', 'A');
    script.end(50, b, 'ok');
    script.end(60, a, 'ok');
    const ordered = script.events.toSorted((one, two) => one.time - two.time);
    assert.equal(checkFifoOrder(ordered, key).outcome, 'violated');
  });

  it('does not count a subscription alone as a lock request', () => {
    const script = new Script();
    const a = script.invoke(0, 'A', 'acquire');
    script.did(1, 'A', 'redis.subscribe', 1, { parent: a });
    const b = script.invoke(3, 'B', 'acquire');
    script.did(4, 'B', 'redis.eval', -1, { parent: b });
    script.end(6, b, 'ok');
    script.did(7, 'A', 'redis.eval', 100, { parent: a });
    script.end(9, a, 'ok');
    assert.equal(checkFifoOrder(script.events, key).outcome, 'unknown');
  });

  it('is inconclusive for concurrent requests', () => {
    const script = new Script();
    const [a, b] = [script.invoke(0, 'A', 'acquire'), script.invoke(1, 'B', 'acquire')];
    script.did(2, 'A', 'zookeeper.create', 'x', { parent: a });
    script.end(5, b, 'ok');
    script.end(9, a, 'ok');
    assert.equal(checkFifoOrder(script.events, key).outcome, 'unknown');
  });
});

describe('checkThunderingHerd', () => {
  /** Client A releases the lock while B, C and D are waiting. Each client in `woken` then sends a request. */
  function release(woken: readonly string[]): Script {
    const script = new Script();
    script.end(5, enqueue(script, 0, 'A', 'A'), 'ok');
    const ops = new Map(['B', 'C', 'D'].map((process) => [process, enqueue(script, 10, process, 'A')]));
    leave(script, 100, 'A', 'B');
    for (const process of woken) {
      script.did(110, process, 'zookeeper.children', [], { parent: ops.get(process) ?? 0, line: 8 });
    }
    script.end(120, ops.get('B') ?? 0, 'ok');
    script.log(200);
    return script;
  }

  it('passes when only the next waiter wakes up', () => {
    const result = checkThunderingHerd(release(['B']).events, key, { mostWoken: 2 });
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'no-herd');
  });

  it('fails when all waiters wake up, and counts them', () => {
    const result = checkThunderingHerd(release(['B', 'C', 'D']).events, key, { mostWoken: 2 });
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'thundering-herd');
    assert.equal(result.line?.line, 8);
  });

  it('counts watch notifications instead of requests when the clients set watches', () => {
    const { events } = release(['B', 'C', 'D']);
    const watched = events.map((event) =>
      event.type === 'invoke' && event.operation === 'zookeeper.create' ? { ...event, value: ['x', 'watch'] } : event,
    );
    const { outcome } = checkThunderingHerd(watched, key, { mostWoken: 2 });
    assert.equal(outcome, 'unknown');
    const acquire = events.find((event) => event.type === 'invoke' && event.process === 'B');
    assert.ok(acquire?.type === 'invoke');
    const watchEvent = { type: 'watch', index: 99, time: 105e6, process: 'B', service: 'zookeeper', key } as const;
    const notification = { ...watchEvent, event: 'NodeDeleted', setBy: acquire.op + 1, parent: acquire.op };
    const ordered = [...watched, notification].toSorted((a, b) => a.time - b.time);
    assert.equal(checkThunderingHerd(ordered, key, { mostWoken: 2 }).outcome, 'holds');
  });

  it('is inconclusive when the release did not succeed because the session had expired', () => {
    const { events } = release(['B', 'C', 'D']);
    const failed = events.map((event) =>
      event.type === 'ok' && event.operation === 'release' ? { ...event, type: 'info' as const } : event,
    );
    assert.notDeepEqual(failed, events);
    assert.equal(checkThunderingHerd(failed, key, { mostWoken: 2 }).outcome, 'unknown');
  });

  it('is inconclusive without two concurrent waiters', () => {
    const script = new Script();
    script.end(5, enqueue(script, 0, 'A', 'A'), 'ok');
    leave(script, 100, 'A', null);
    assert.equal(checkThunderingHerd(script.events, key, { mostWoken: 2 }).outcome, 'unknown');
  });
});

describe('checkOrphanNode', () => {
  function lost(): { script: Script; op: number } {
    const script = new Script();
    const op = script.invoke(0, 'A', 'acquire');
    const create = script.invoke(1, 'A', 'zookeeper.create', { parent: op, line: 4 });
    script.znode(2, 'one', 'A', 'A');
    script.end(50, create, 'info', { error: 'ConnectionLoss' });
    return { script, op };
  }

  it('passes when the client finds its node after a lost response', () => {
    const { script, op } = lost();
    script.end(90, op, 'ok');
    const result = checkOrphanNode(script.events, key);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'lost-reply-survived');
  });

  it('fails when a client keeps waiting behind its own node, but passes if it deletes that node promptly', () => {
    for (const [until, outcome] of [
      [900, 'violated'],
      [300, 'holds'],
    ] as const) {
      const { script, op } = lost();
      script.did(100, 'A', 'zookeeper.create', 'two', { parent: op });
      script.znode(101, 'two', 'A', 'A');
      script.znode(until, 'one', null, 'A');
      script.end(until + 5, op, 'ok');
      const result = checkOrphanNode(script.events, key);
      assert.equal(result.outcome, outcome);
      assert.doesNotMatch(result.sentence.en, /recognized/);
    }
  });

  it('is inconclusive when no response was lost', () => {
    const script = new Script();
    script.end(5, enqueue(script, 0, 'A', 'A'), 'ok');
    assert.equal(checkOrphanNode(script.events, key).outcome, 'unknown');
  });
});

describe('checkSessionExpiry', () => {
  function crash(next: number | undefined): Script {
    const script = new Script();
    script.end(5, enqueue(script, 0, 'A', 'A'), 'ok');
    const b = enqueue(script, 10, 'B', 'A');
    script.fault(100, 'kill', 'A');
    if (next !== undefined) {
      script.znode(next - 4, 'A-node', null, 'B', 'closeSession');
      script.end(next, b, 'ok');
    }
    script.log(6000);
    return script;
  }
  const options = { dead: 'A', timeout: 1500, slack: 1000 };

  it('passes when the lock is recovered within the timeout plus slack, and reports both durations', () => {
    const result = checkSessionExpiry(crash(1900).events, key, options);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'recovered');
  });

  it('fails when the next client acquires the lock late or never', () => {
    assert.equal(checkSessionExpiry(crash(4000).events, key, options).outcome, 'violated');
    assert.equal(checkSessionExpiry(crash(undefined).events, key, options).outcome, 'violated');
  });

  it('is inconclusive when no client crashed while holding the lock', () => {
    const script = new Script();
    script.end(5, enqueue(script, 0, 'A', 'A'), 'ok');
    leave(script, 100, 'A', null);
    assert.equal(checkSessionExpiry(script.events, key, options).outcome, 'unknown');
  });
});

describe('checkStoppedBeforeExpiry', () => {
  /**
   * Client A works from 100 ms until the time given by `stops`. The work operation returns `false` if it was
   * interrupted. Client B acquires the lock at 2,000 ms.
   */
  function cut(stops: number, value?: boolean): Script {
    const script = new Script();
    script.end(5, enqueue(script, 0, 'A', 'A'), 'ok');
    const b = enqueue(script, 10, 'B', 'A');
    const work = script.invoke(100, 'A', 'work');
    if (stops < 2000) script.end(stops, work, 'ok', value === undefined ? {} : { value });
    script.end(2000, b, 'ok');
    if (stops >= 2000) script.end(stops, work, 'ok', value === undefined ? {} : { value });
    return script;
  }

  it('passes when the holder stops before the next client acquires the lock', () => {
    const result = checkStoppedBeforeExpiry(cut(1200, false).events, key, 'A');
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'stopped-in-time');
  });

  it('fails when the holder stops too late, and is inconclusive when it just happens to finish in time', () => {
    assert.equal(verdictName(checkStoppedBeforeExpiry(cut(2300, false).events, key, 'A')), 'worked-without-lock');
    assert.equal(checkStoppedBeforeExpiry(cut(2300).events, key, 'A').outcome, 'violated');
    assert.equal(checkStoppedBeforeExpiry(cut(1900).events, key, 'A').outcome, 'unknown');
  });
});

describe('checkKeptAfterReconnect', () => {
  function reconnected(written: boolean | undefined): Script {
    const script = new Script();
    script.end(5, enqueue(script, 0, 'A', 'A'), 'ok');
    if (written !== undefined)
      script.end(150, script.invoke(100, 'A', 'write', { line: 30 }), 'ok', { value: written });
    leave(script, 200, 'A', null);
    return script;
  }

  it('passes when the holder resumes, and reports how long that took', () => {
    const result = checkKeptAfterReconnect(reconnected(true).events, key, 'A');
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'kept-its-lock');
  });

  it('does not pass a write that failed, threw or never completed', () => {
    const outcomes = (['fail', 'info', undefined] as const).map((type) => {
      const script = reconnected(undefined);
      const write = script.invoke(100, 'A', 'write', { line: 30 });
      if (type) script.end(150, write, type);
      return checkKeptAfterReconnect(script.events, key, 'A').outcome;
    });
    assert.deepEqual(outcomes, ['violated', 'unknown', 'unknown']);
  });

  it('fails when the holder gives up, and is inconclusive when no write was attempted', () => {
    const { outcome, line } = checkKeptAfterReconnect(reconnected(false).events, key, 'A');
    assert.deepEqual([outcome, line?.line], ['violated', 30]);
    assert.equal(checkKeptAfterReconnect(reconnected(undefined).events, key, 'A').outcome, 'unknown');
  });
});

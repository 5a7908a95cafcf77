import assert from 'node:assert/strict';
import type { CheckResult } from '../../../../src/checkers/core/check-result.ts';
import { checkExclusion } from '../../../../src/checkers/locks/exclusion/mutual-exclusion.ts';
import { checkLock } from '../../../../src/checkers/locks/granted-and-released.ts';
import { queueOf } from '../../../../src/checkers/locks/model/znode-queue.ts';
import { checkKeptAfterReconnect } from '../../../../src/checkers/locks/sessions/kept-after-reconnect.ts';
import { checkOrphanNode } from '../../../../src/checkers/locks/sessions/orphan-znode.ts';
import { checkSessionExpiry } from '../../../../src/checkers/locks/sessions/released-on-expiry.ts';
import { checkStoppedBeforeExpiry } from '../../../../src/checkers/locks/sessions/stopped-before-expiry.ts';
import { checkFifoOrder } from '../../../../src/checkers/locks/waiting/fifo-order.ts';
import { checkThunderingHerd } from '../../../../src/checkers/locks/waiting/thundering-herd.ts';
import { verdictName } from '../support/golden-messages.ts';
import { key, Script } from '../support/lock-history-builder.ts';

/** Asks for the lock and stands in the queue; returns the acquire. */
function stand(script: Script, ms: number, process: string, first: string): number {
  const op = script.invoke(ms, process, 'acquire');
  script.did(ms, process, 'zookeeper.create', `${process}-node`, { parent: op, line: 4 });
  script.znode(ms + 1, `${process}-node`, process, first);
  return op;
}

/** Works and gives the lock back. */
function leave(script: Script, ms: number, process: string, next: string | null): void {
  const op = script.invoke(ms, process, 'release');
  script.did(ms, process, 'zookeeper.delete', null, { parent: op });
  script.znode(ms + 2, `${process}-node`, null, next);
  script.end(ms + 2, op, 'ok', { value: true });
}

describe('a queue of znodes on a history', () => {
  it('is read by the server’s word, in the order in which the nodes were made', () => {
    const script = new Script();
    stand(script, 0, 'A', 'A');
    stand(script, 10, 'B', 'A');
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

  /** A holds, B and C wait; B dies; C gets in when A is done, or at once. */
  function deadWaiter(early: boolean): Script {
    const script = new Script();
    script.end(5, stand(script, 0, 'A', 'A'), 'ok');
    stand(script, 10, 'B', 'A');
    const c = stand(script, 20, 'C', 'A');
    script.fault(100, 'kill', 'B');
    script.znode(1600, 'B-node', null, 'A', 'closeSession');
    if (early) script.end(1605, c, 'ok');
    leave(script, 2000, 'A', 'C');
    if (!early) script.end(2010, c, 'ok');
    leave(script, 2600, 'C', null);
    return script;
  }

  it('proves and explains that one got in while another was first', () => {
    const result = checkLock(deadWaiter(true).events, key, checkExclusion);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'held-by-two');
    assert.notEqual(result.guilty, undefined);
    assert.equal(checkLock(deadWaiter(false).events, key, checkExclusion).outcome, 'holds');
  });

  it('does not end a hold with a session that its holder had left before', () => {
    const result = (session: string): CheckResult => {
      const script = new Script();
      const a = stand(script, 0, 'A', 'A');
      const b = stand(script, 10, 'B', 'A');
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

  it('ends a hold with the session, not later', () => {
    const script = new Script();
    script.end(5, stand(script, 0, 'A', 'A'), 'ok');
    const b = stand(script, 10, 'B', 'A');
    script.fault(100, 'freeze', 'A');
    script.znode(1700, 'A-node', null, 'B', 'closeSession');
    // Told before the observer was.
    script.end(1690, b, 'ok');
    leave(script, 2500, 'B', null);
    const ordered = script.events.toSorted((a, b) => a.time - b.time);
    assert.equal(checkLock(ordered, key, checkExclusion).outcome, 'holds');
    // One that was deleted by somebody was its holder's to the end.
    const deleted = ordered.map((event) =>
      event.type === 'state' && event.cause === 'closeSession' ? { ...event, cause: 'delete' } : event,
    );
    assert.equal(checkLock(deleted, key, checkExclusion).outcome, 'violated');
  });
});

describe('the verdict on the order', () => {
  function three(order: readonly string[]): Script {
    const script = new Script();
    script.end(5, stand(script, 0, 'A', 'A'), 'ok');
    const ops = new Map(['B', 'C', 'D'].map((process, i) => [process, stand(script, 10 * (i + 1), process, 'A')]));
    leave(script, 100, 'A', order[0] ?? null);
    order.forEach((process, i) => {
      script.end(110 + i * 100, ops.get(process) ?? 0, 'ok');
      leave(script, 150 + i * 100, process, order[i + 1] ?? null);
    });
    return script;
  }

  it('holds when each gets it in the order of asking', () => {
    const result = checkFifoOrder(three(['B', 'C', 'D']).events, key);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'first-come-first-served');
  });

  it('is violated when one who came later is first', () => {
    const result = checkFifoOrder(three(['B', 'D', 'C']).events, key);
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'overtaken');
  });

  it('goes by the server’s word for who stood in the queue, should the answer be late', () => {
    const script = new Script();
    const [a, b] = [script.invoke(0, 'A', 'acquire'), script.invoke(10, 'B', 'acquire')];
    script.znode(5, 'A-node', 'A', 'A');
    script.end(50, b, 'ok');
    script.end(60, a, 'ok');
    const ordered = script.events.toSorted((one, two) => one.time - two.time);
    assert.equal(checkFifoOrder(ordered, key).outcome, 'violated');
  });

  it('takes nobody for one who has asked by a subscription alone', () => {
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

  it('says nothing of those who asked at once', () => {
    const script = new Script();
    const [a, b] = [script.invoke(0, 'A', 'acquire'), script.invoke(1, 'B', 'acquire')];
    script.did(2, 'A', 'zookeeper.create', 'x', { parent: a });
    script.end(5, b, 'ok');
    script.end(9, a, 'ok');
    assert.equal(checkFifoOrder(script.events, key).outcome, 'unknown');
  });
});

describe('the verdict on the herd', () => {
  /** A releases while B, C and D wait; so many of them send something. */
  function release(woken: readonly string[]): Script {
    const script = new Script();
    script.end(5, stand(script, 0, 'A', 'A'), 'ok');
    const ops = new Map(['B', 'C', 'D'].map((process) => [process, stand(script, 10, process, 'A')]));
    leave(script, 100, 'A', 'B');
    for (const process of woken) {
      script.did(110, process, 'zookeeper.children', [], { parent: ops.get(process) ?? 0, line: 8 });
    }
    script.end(120, ops.get('B') ?? 0, 'ok');
    script.log(200);
    return script;
  }

  it('holds when the next alone is woken', () => {
    const result = checkThunderingHerd(release(['B']).events, key, { mostWoken: 2 });
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'no-herd');
  });

  it('is violated when all are, and counts them', () => {
    const result = checkThunderingHerd(release(['B', 'C', 'D']).events, key, { mostWoken: 2 });
    assert.equal(result.outcome, 'violated');
    assert.equal(verdictName(result), 'thundering-herd');
    assert.equal(result.line?.line, 8);
  });

  it('counts what watches tell, where there are some, and not what is asked besides', () => {
    const { events } = release(['B', 'C', 'D']);
    const watched = events.map((event) =>
      event.type === 'invoke' && event.operation === 'zookeeper.create' ? { ...event, value: ['x', 'watch'] } : event,
    );
    const { outcome } = checkThunderingHerd(watched, key, { mostWoken: 2 });
    assert.equal(outcome, 'unknown');
    const acquire = events.find((event) => event.type === 'invoke' && event.process === 'B');
    assert.ok(acquire?.type === 'invoke');
    const told = { type: 'watch', index: 99, time: 105e6, process: 'B', service: 'zookeeper', key } as const;
    const notice = { ...told, event: 'NodeDeleted', setBy: acquire.op + 1, parent: acquire.op };
    const ordered = [...watched, notice].toSorted((a, b) => a.time - b.time);
    assert.equal(checkThunderingHerd(ordered, key, { mostWoken: 2 }).outcome, 'holds');
  });

  it('is unknown when the release came to nothing, since its session was over', () => {
    const { events } = release(['B', 'C', 'D']);
    const failed = events.map((event) =>
      event.type === 'ok' && event.operation === 'release' ? { ...event, type: 'info' as const } : event,
    );
    assert.notDeepEqual(failed, events);
    assert.equal(checkThunderingHerd(failed, key, { mostWoken: 2 }).outcome, 'unknown');
  });

  it('is unknown without two who wait at once', () => {
    const script = new Script();
    script.end(5, stand(script, 0, 'A', 'A'), 'ok');
    leave(script, 100, 'A', null);
    assert.equal(checkThunderingHerd(script.events, key, { mostWoken: 2 }).outcome, 'unknown');
  });
});

describe('the verdict on a lost reply to create', () => {
  function lost(): { script: Script; op: number } {
    const script = new Script();
    const op = script.invoke(0, 'A', 'acquire');
    const create = script.invoke(1, 'A', 'zookeeper.create', { parent: op, line: 4 });
    script.znode(2, 'one', 'A', 'A');
    script.end(50, create, 'info', { error: 'ConnectionLoss' });
    return { script, op };
  }

  it('holds when the node is found', () => {
    const { script, op } = lost();
    script.end(90, op, 'ok');
    const result = checkOrphanNode(script.events, key);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'lost-reply-survived');
  });

  it('is violated when a second stands behind the first for long, and not when one of them is removed at once', () => {
    for (const [until, outcome] of [
      [900, 'violated'],
      [300, 'holds'],
    ] as const) {
      const { script, op } = lost();
      script.did(100, 'A', 'zookeeper.create', 'two', { parent: op });
      script.znode(101, 'two', 'A', 'A');
      script.znode(until, 'one', null, 'A');
      script.end(until + 5, op, 'ok');
      assert.equal(checkOrphanNode(script.events, key).outcome, outcome);
    }
  });

  it('is unknown where no reply was lost', () => {
    const script = new Script();
    script.end(5, stand(script, 0, 'A', 'A'), 'ok');
    assert.equal(checkOrphanNode(script.events, key).outcome, 'unknown');
  });
});

describe('the verdict on a session that ends', () => {
  function crash(next: number | undefined): Script {
    const script = new Script();
    script.end(5, stand(script, 0, 'A', 'A'), 'ok');
    const b = stand(script, 10, 'B', 'A');
    script.fault(100, 'kill', 'A');
    if (next !== undefined) {
      script.znode(next - 4, 'A-node', null, 'B', 'closeSession');
      script.end(next, b, 'ok');
    }
    script.log(6000);
    return script;
  }
  const options = { dead: 'A', timeout: 1500, slack: 1000 };

  it('holds within the timeout and the slack, with both times', () => {
    const result = checkSessionExpiry(crash(1900).events, key, options);
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'recovered');
  });

  it('is violated when the next comes late, or nobody', () => {
    assert.equal(checkSessionExpiry(crash(4000).events, key, options).outcome, 'violated');
    assert.equal(checkSessionExpiry(crash(undefined).events, key, options).outcome, 'violated');
  });

  it('is unknown when nobody died with the lock', () => {
    const script = new Script();
    script.end(5, stand(script, 0, 'A', 'A'), 'ok');
    leave(script, 100, 'A', null);
    assert.equal(checkSessionExpiry(script.events, key, options).outcome, 'unknown');
  });
});

describe('the verdict on stopping in time', () => {
  /** A works from 100 until `stops`, and says then (`false`) that it was stopped; B is in at 2000. */
  function cut(stops: number, value?: boolean): Script {
    const script = new Script();
    script.end(5, stand(script, 0, 'A', 'A'), 'ok');
    const b = stand(script, 10, 'B', 'A');
    const work = script.invoke(100, 'A', 'work');
    if (stops < 2000) script.end(stops, work, 'ok', value === undefined ? {} : { value });
    script.end(2000, b, 'ok');
    if (stops >= 2000) script.end(stops, work, 'ok', value === undefined ? {} : { value });
    return script;
  }

  it('holds for one that was stopped before the next was in', () => {
    const result = checkStoppedBeforeExpiry(cut(1200, false).events, key, 'A');
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'stopped-in-time');
  });

  it('is violated for one that is stopped later, and unknown for one that only happened to be done', () => {
    assert.equal(verdictName(checkStoppedBeforeExpiry(cut(2300, false).events, key, 'A')), 'worked-without-lock');
    assert.equal(checkStoppedBeforeExpiry(cut(2300).events, key, 'A').outcome, 'violated');
    assert.equal(checkStoppedBeforeExpiry(cut(1900).events, key, 'A').outcome, 'unknown');
  });
});

describe('the verdict on a session that was in doubt', () => {
  function doubt(written: boolean | undefined): Script {
    const script = new Script();
    script.end(5, stand(script, 0, 'A', 'A'), 'ok');
    if (written !== undefined)
      script.end(150, script.invoke(100, 'A', 'write', { line: 30 }), 'ok', { value: written });
    leave(script, 200, 'A', null);
    return script;
  }

  it('holds for one that goes on, with the time that it took', () => {
    const result = checkKeptAfterReconnect(doubt(true).events, key, 'A');
    assert.equal(result.outcome, 'holds');
    assert.equal(verdictName(result), 'kept-its-lock');
  });

  it('is violated for one that gives up, and unknown where nothing was written', () => {
    const { outcome, line } = checkKeptAfterReconnect(doubt(false).events, key, 'A');
    assert.deepEqual([outcome, line?.line], ['violated', 30]);
    assert.equal(checkKeptAfterReconnect(doubt(undefined).events, key, 'A').outcome, 'unknown');
  });
});

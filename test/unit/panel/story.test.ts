import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { History } from '../../../src/common/protocol/history.ts';
import { text } from '../../../src/common/text/text.ts';
import { labs } from '../../../src/labs/index.ts';
import { withMoney } from '../../../webview/model/money.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { stepAt, storyOf } from '../../../webview/story/story.ts';
import { HistoryBuilder } from '../../support/histories/history-builder.ts';
import { recorded, recordedNames } from '../../support/histories/read-recording.ts';
import { rechecked } from '../../support/histories/recheck-recording.ts';
import { crash, oneAtATime, wrongRelease } from '../../support/panel/redis-lock-histories.ts';

/** Returns the text of a run's steps. An asterisk marks the step that caused the violation. */
function stepsOf({ header, events }: History, language: 'en' | 'zh-cn' = 'en'): string[] {
  return storyOf(new RunModel(header, events)).map((step) => `${step.isCause ? '* ' : ''}${step.text[language]}`);
}

/** Returns the steps of a recorded run with its current summary, one per line. */
function summarizedSteps(name: string): string {
  const lab = labs.find(({ id }) => name.startsWith(`${id}/`));
  assert.ok(lab);
  const { header, events } = rechecked(lab, name).run;
  return stepsOf({ header, events: events.map((event) => withMoney(event, lab.meanings?.money)) }).join('\n');
}

describe('the list of steps for a run', () => {
  it('leads from the injected fault to two clients holding the same lock', () => {
    assert.deepEqual(stepsOf(wrongRelease('naive')), [
      'A: frozen for 1.57 s',
      'A: lease expires',
      'B: acquires the lock',
      '* A: DEL deletes B’s lock',
      'C: acquires the lock while B still holds it',
    ]);
    assert.deepEqual(stepsOf(wrongRelease('naive'), 'zh-cn'), [
      'A：冻结 1.57 s',
      'A：租约到期',
      'B：拿到锁',
      '* A：DEL 删掉了 B 的锁',
      'C：也拿到了锁，而 B 仍在持有',
    ]);
  });

  it("shows a deletion at the time of its command, even if the sender's own acquire had only just returned", () => {
    const builder = new HistoryBuilder('wrong-release', 'naive', ['A', 'B']);
    builder.acquire('B', 20, 600, 'B', 600);
    const late = builder.operation('A', 'acquire', [10, 625]);
    const guilty = builder.release('A', 738, 'redis.del', 1, 'A');
    const blame = { sentence: text('', ''), operations: [late], guilty };
    const { header, events } = builder.verdict(900, { outcome: 'violated', expected: true, ...blame });
    const cause = storyOf(new RunModel(header, events)).find(({ isCause }) => isCause);
    assert.equal(cause?.text.en, 'A: DEL deletes B’s lock');
    assert.equal(Math.floor(cause.time / 1e6), 738);
  });

  it('shows an outage once, at its start, and omits how it was injected', () => {
    const builder = new HistoryBuilder('wrong-release', 'naive', ['A', 'B']);
    builder.fault('stop', 'A', 10, 12);
    builder.fault('cut', 'A>redis', 11, 801);
    for (const at of [15, 800]) builder.fault('sever', 'A>redis', at, at + 0.1);
    builder.acquire('B', 20, 600, 'B', 600);
    const blame = { sentence: text('', ''), operations: [], guilty: builder.release('A', 738, 'redis.del', 1, 'A') };
    const story = stepsOf(builder.verdict(900, { outcome: 'violated', expected: true, ...blame }));
    assert.deepEqual(story, ['A to redis: link cut', 'B: acquires the lock', '* A: DEL deletes B’s lock']);
  });

  it('does not describe a blamed call as a command to a server', () => {
    assert.match(summarizedSteps('zk-session-pause/wrong/works-on/cut-off'), /^\* A: keeps working$/m);
  });

  it('explains why a run passed', () => {
    assert.deepEqual(stepsOf(wrongRelease('reference')).slice(3), [
      'B: acquires the lock',
      'A: release deletes nothing',
    ]);
    assert.deepEqual(stepsOf(crash()).slice(1), ['A: killed', 'A: lease expires', 'B: acquires the lock']);
    assert.deepEqual(stepsOf(oneAtATime()), [
      'A: acquires the lock',
      'B: acquires the lock after A releases it',
      'C: acquires the lock after B releases it',
    ]);
  });

  it('includes the late charge and the refund that was never sent', () => {
    const story = summarizedSteps('saga/compensating/late-step');
    assert.match(story, /coordinator to account-service: refund.*: never sent/);
    assert.match(story, /account-service: charge order-1 takes effect \(ann: balance 100.00 → 75.00.*$/);
  });

  it('follows the affected order in a history without a summary', () => {
    const story = stepsOf(recorded('saga/naive/late-refusal')).join('\n');
    assert.match(story, /charge order-2.*\n\* coordinator to stock-service: reserve order-2 → refused: sold out/);
    assert.doesNotMatch(story, /order-[13]/);
  });

  it('shows whether a stale write overwrote newer data or was rejected', () => {
    assert.equal(stepsOf(recorded('lease-pause/naive/frozen-writer')).at(-1), '* A: overwrites B’s write');
    assert.ok(stepsOf(recorded('lease-pause/reference/frozen-writer')).includes('A: write is rejected by the store'));
  });

  it('includes the step that prevented a violation, such as ignoring a stale request', () => {
    assert.match(
      summarizedSteps('request-order/reference/sent-again'),
      /service-1 to carts: UPSERT entry → no rows changed/,
    );
    assert.match(summarizedSteps('local-message-table/reference/poison'), /parked false → true/);
    assert.match(summarizedSteps('cap/reference/cut-leader'), /lookup returns “unknown”/);
    assert.match(summarizedSteps('eureka/reference/self-preservation'), /checkout to payments-2: charge/);
  });

  it('includes the step that the scene highlights', () => {
    for (const [name, step] of [
      ['zk-lock/naive/herd', '* zookeeper: 20 waiters watch the same node'],
      ['zk-lock/reference/herd', 'zookeeper: 20 waiters watch 20 different nodes'],
      ['zk-sequential-lock/reference/middle-waiter', 'D: rechecks the queue and keeps waiting'],
    ] as const) {
      assert.ok(stepsOf(recorded(name)).includes(step), `${name}: ${stepsOf(recorded(name)).join(' · ')}`);
    }
  });

  it('never shows a process writing after it was killed', () => {
    assert.match(
      summarizedSteps('reliable-message/naive/dies-after-committing'),
      /COMMIT order-1.*order-service: killed/s,
    );
  });

  it('omits operations that are repeated only for measurement', () => {
    assert.deepEqual(stepsOf(recorded('request-order/lock/cost')), []);
    assert.notDeepEqual(stepsOf(recorded('request-order/reference/sent-again')), []);
  });

  const names = recordedNames();

  it('is tested with recordings from every lab', () => {
    assert.equal(new Set(names.map((name) => name.split('/')[0])).size, labs.length);
  });

  it('has two to five steps in chronological order, with at most one marked as the cause', () => {
    const withoutSteps: string[] = [];
    for (const name of names) {
      const { header, events } = recorded(name);
      const model = new RunModel(header, events);
      const steps = storyOf(model);
      if (steps.length === 0) {
        withoutSteps.push(name);
        continue;
      }
      assert.ok(steps.length >= 2 && steps.length <= 5, `${name}: ${steps.length}`);
      assert.ok(steps.filter(({ isCause }) => isCause).length <= 1, name);
      for (const [i, { seen, time }] of steps.entries()) {
        assert.ok(seen <= model.end && time >= (steps[i - 1]?.time ?? 0), `${name}: ${i}`);
        assert.equal(stepAt(steps, seen), i, `${name}: each step must have its own playhead position`);
      }
    }
    // A few runs have no steps, because their steps would only repeat the verdict.
    assert.ok(withoutSteps.length < names.length / 20, withoutSteps.join('\n'));
  });

  it('uses short clauses that each name a participant, in both languages', () => {
    for (const name of names) {
      const history = recorded(name);
      const { processes, services } = history.header;
      const known = [
        ...processes,
        ...services.flatMap(({ id, kind }) => [id, kind]),
        'store',
        '数据库',
        'waiter',
        '等待者',
      ];
      for (const language of ['en', 'zh-cn'] as const) {
        for (const clause of stepsOf(history, language)) {
          assert.ok(clause.length < 110, `${name}: ${clause}`);
          assert.doesNotMatch(clause, /undefined|null|NaN|\[object|``|“”/, name);
          assert.ok(
            known.some((who) => clause.toLowerCase().includes(who.toLowerCase())),
            `${name}: ${clause}`,
          );
        }
      }
    }
  });
});

import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { labs } from '../../../src/labs/index.ts';
import type { History } from '../../../src/protocol/history.ts';
import { text } from '../../../src/protocol/text.ts';
import { clientOf } from '../../../src/workloads/registry/registry.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { stepAt, storyOf } from '../../../webview/story/story.ts';
import { stringsOf } from '../../../webview/strings/strings.ts';
import { HistoryBuilder } from '../../support/history-builder.ts';
import { recorded, recordedNames } from '../../support/read-recording.ts';
import { crash, oneAtATime, wrongRelease } from '../../support/redis-lock-histories.ts';

/** What is told of a run; what is to blame has an asterisk. */
function told({ header, events }: History, language: 'en' | 'zh-cn' = 'en'): string[] {
  const words = stringsOf(language).story;
  return storyOf(new RunModel(header, events)).map(
    ({ isCause, describe: tell }) => `${isCause ? '* ' : ''}${tell(words)}`,
  );
}

/** The server that a scene partitions depends on which one won the election. */
function partitionedServer(name: string): string {
  const [server] = recorded(name).events.flatMap((e) => (e.type === 'fault' && e.fault === 'cut' ? e.target : []));
  assert.ok(server);
  return server;
}

describe('the story of a run', () => {
  it('follows the same request when the verdict is reworded in either language', () => {
    const { header, events } = recorded('eureka/reference/no-registry');
    for (const sentence of [
      text('The payment succeeded.', 'order-2 支付成功。'),
      text('order-2 was paid.', '支付成功。'),
    ]) {
      const reworded = events.map((event) => (event.type === 'verdict' ? { ...event, sentence } : event));
      const story = told({ header, events: reworded });
      assert.deepEqual(story, told({ header, events }));
      assert.match(story.join(), /order-2/);
    }
  });

  it('leads from what was done to a client to two who hold one lock', () => {
    assert.deepEqual(told(wrongRelease('naive')), [
      'A stands still',
      'A’s lease runs out',
      'B gets the lock',
      '* A’s DEL removes B’s lock',
      'C gets the lock as well, beside B',
    ]);
    assert.deepEqual(told(wrongRelease('naive'), 'zh-cn'), [
      'A 卡住不动',
      'A 的租约到期',
      'B 拿到锁',
      '* A 的 DEL 删掉了 B 的锁',
      'C 也拿到了锁，而 B 还没放手',
    ]);
  });

  it('has a lock removed when the command came, though its sender had heard of its own grant just before', () => {
    const tape = new HistoryBuilder('wrong-release', 'naive', ['A', 'B']);
    tape.acquire('B', 20, 600, 'B', 600);
    const late = tape.operation('A', 'acquire', [10, 625]);
    const guilty = tape.release('A', 738, 'redis.del', 1, 'A');
    const blame = { sentence: text('', ''), operations: [late], guilty };
    const { header, events } = tape.verdict(900, { outcome: 'violated', expected: true, ...blame });
    const cause = storyOf(new RunModel(header, events)).find(({ isCause }) => isCause);
    assert.equal(cause?.describe(stringsOf('en').story), 'A’s DEL removes B’s lock');
    assert.equal(Math.floor(cause.time / 1e6), 738);
  });

  it('tells an outage where it began, and nothing of how it was placed', () => {
    const tape = new HistoryBuilder('wrong-release', 'naive', ['A', 'B']);
    tape.fault('stop', 'A', 10, 12);
    tape.fault('cut', 'A>redis', 11, 801);
    for (const at of [15, 800]) tape.fault('sever', 'A>redis', at, at + 0.1);
    tape.acquire('B', 20, 600, 'B', 600);
    const blame = { sentence: text('', ''), operations: [], guilty: tape.release('A', 738, 'redis.del', 1, 'A') };
    const story = told(tape.verdict(900, { outcome: 'violated', expected: true, ...blame }));
    assert.deepEqual(story, [
      'The connection from A to Redis breaks',
      'A gives the lock back',
      '* A’s DEL removes B’s lock',
    ]);
  });

  it('says of a run that held why it did', () => {
    assert.deepEqual(told(wrongRelease('reference')).slice(3), [
      'A finds that the lock is no longer its own',
      'C gets the lock',
    ]);
    assert.deepEqual(told(crash()).slice(1), ['A is killed', 'A’s lease runs out', 'B gets the lock']);
    assert.deepEqual(told(oneAtATime()), ['A gets the lock', 'B gets the lock', 'C gets the lock']);
  });

  it('follows one order through the services, to the refusal that was ignored', () => {
    assert.deepEqual(told(recorded('saga/naive/late-refusal')), [
      'account-service does `charge` for order-2',
      '* stock-service refuses `reserve` for order-2: sold out',
      'coordinator answers “rejected” for order-2',
      'Nobody asks account-service to take back `charge` for order-2',
    ]);
  });

  it('tells that a late write went over another, or that it was refused', () => {
    assert.equal(told(recorded('lease-pause/naive/frozen-writer')).at(-1), '* A writes over what B wrote');
    assert.ok(told(recorded('lease-pause/reference/frozen-writer')).includes('The store refuses A’s write'));
  });

  it('names the step that saved a run: who ignored what was old, gave up, or did not guess', () => {
    const last = (name: string): string | undefined => told(recorded(name)).at(-1);
    assert.equal(
      last('request-order/reference/sent-again'),
      'service-1 ignores `write` #1 for book: nothing is new in it',
    );
    assert.ok(
      told(recorded('local-message-table/reference/poison')).includes(
        'stock-service gives up on `inbox_trouble/ann,1`',
      ),
    );
    const isolated = clientOf(partitionedServer('cap/reference/cut-leader'));
    assert.ok(told(recorded('cap/reference/cut-leader')).includes(`${isolated} says that it does not know`));
  });

  it('has the step that its scene asks about', () => {
    for (const [name, step] of [
      ['zk-lock/naive/herd', '* 20 waiters watch the same node'],
      ['zk-lock/reference/herd', '20 waiters watch 20 different nodes'],
      ['zk-sequential-lock/reference/middle-waiter', 'D is woken, looks at the queue again, and waits on'],
      ['tcc/naive/refused', '* account-service does `cancel` for order-2'],
      ['tcc/reference/refused', 'account-service does `cancel` for order-2'],
      [
        'cap/reference/cut-follower',
        `${partitionedServer('cap/reference/cut-follower')} reaches the other servers again`,
      ],
    ] as const) {
      assert.ok(told(recorded(name)).includes(step), `${name}: ${told(recorded(name)).join(' · ')}`);
    }
  });

  it('lets nobody write after its death', () => {
    assert.equal(told(recorded('reliable-message/naive/dies-after-committing')).at(-1), 'order-service is killed');
  });

  it('follows a half message through its copies, and a payment to the instance that lives', () => {
    assert.equal(told(recorded('rocketmq/reference/slow-transaction')).at(-1), 'RocketMQ delivers order-1 again');
    assert.equal(told(recorded('eureka/reference/self-preservation')).at(-1), 'payments-2 does `charge` for order-3');
  });

  it('is not made of what is only done again and again to be measured', () => {
    assert.deepEqual(told(recorded('request-order/lock/cost')), []);
    assert.equal(told(recorded('request-order/reference/sent-again')).length, 3);
  });

  const names = recordedNames();

  it('is looked for in runs of every lab', () => {
    assert.equal(new Set(names.map((name) => name.split('/')[0])).size, labs.length);
  });

  it('has two to five moments, in the order in which they happened, of which one at the most is to blame', () => {
    const silent: string[] = [];
    for (const name of names) {
      const { header, events } = recorded(name);
      const model = new RunModel(header, events);
      const moments = storyOf(model);
      if (moments.length === 0) {
        silent.push(name);
        continue;
      }
      assert.ok(moments.length >= 2 && moments.length <= 5, `${name}: ${moments.length}`);
      assert.ok(moments.filter(({ isCause }) => isCause).length <= 1, name);
      for (const [i, { seen, time }] of moments.entries()) {
        assert.ok(seen <= model.end && time >= (moments[i - 1]?.time ?? 0), `${name}: ${i}`);
        assert.equal(stepAt(moments, seen), i, `${name}: the playhead tells each moment from the next`);
      }
    }
    // Of a few nothing can be told that is more than their verdict.
    assert.ok(silent.length < names.length / 20, silent.join('\n'));
  });

  it('is told in short clauses that name somebody, in both languages', () => {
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
        for (const clause of told(history, language)) {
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

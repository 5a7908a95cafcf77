import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../../src/history/read.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { type QueueState, queuesAt, sessionsAt } from '../../../webview/views/models/znode-queue.ts';
import { wrongRelease } from '../../support/redis-lock-histories.ts';
import { herd } from '../../support/thundering-herd-history.ts';

const ms = 1e6;
const fixture = 'test/fixtures/zk-sequential-lock-middle-waiter-naive.jsonl';

/** A run of the naive client: C, who waits between B and D, is killed, and its session ends. */
function middleWaiter(): { readonly model: RunModel; readonly killed: number; readonly gone: number } {
  const { header, events } = parseHistory(readFileSync(fixture)).history;
  const at = (fits: (event: (typeof events)[number]) => boolean): number => events.find(fits)?.time ?? Number.NaN;
  return {
    model: new RunModel(header, events),
    killed: at((event) => event.type === 'fault'),
    gone: at((event) => event.type === 'state' && event.cause === 'closeSession'),
  };
}

function queueAt(model: RunModel, t: number): QueueState {
  const [queue, ...others] = queuesAt(model, t);
  assert.ok(queue && others.length === 0, 'there is one queue');
  return queue;
}

/** 'B>A': who watches whose node. */
function arrows({ nodes, watches }: QueueState): string[] {
  return watches
    .map(({ process, path }) => `${process}>${nodes.find((node) => node.path === path)?.owner ?? '-'}`)
    .toSorted();
}

describe('the queue in the panel', () => {
  it('has the znodes in their order, and who watches the one before', () => {
    const { model, killed } = middleWaiter();
    const queue = queueAt(model, killed - 1);
    assert.deepEqual(
      queue.nodes.map(({ owner }) => owner),
      ['A', 'B', 'C', 'D'],
    );
    // D has just come, and looks round first.
    assert.deepEqual(arrows(queue), ['B>A', 'C>B']);
  });

  it('tells who is woken by an end, and leaves out who is dead', () => {
    const { model, killed, gone } = middleWaiter();
    assert.deepEqual(arrows(queueAt(model, killed + 100 * ms)), ['B>A', 'D>C']);
    const queue = queueAt(model, gone + 20 * ms);
    assert.deepEqual(
      queue.nodes.map(({ owner }) => owner),
      ['A', 'B', 'D'],
    );
    assert.deepEqual([...queue.woken], ['D']);
  });

  it('tells whose session is silent, for how long it lasts, and that it has ended', () => {
    const { model, killed, gone } = middleWaiter();
    assert.deepEqual(sessionsAt(model, 'zookeeper', killed - 1), []);
    const [silent] = sessionsAt(model, 'zookeeper', killed + 200 * ms);
    assert.deepEqual([silent?.process, silent?.ended, silent?.silent?.timeout], ['C', false, 1500 * ms]);
    const [ended] = sessionsAt(model, 'zookeeper', gone + 1);
    assert.deepEqual([ended?.process, ended?.ended], ['C', true]);
  });

  it('shows the herd: twenty watch one node, and one end wakes them all', () => {
    const { header, events } = herd();
    const model = new RunModel(header, events);
    const before = queueAt(model, 200 * ms);
    assert.equal(before.nodes.length, 1);
    assert.equal(before.watches.length, 20);
    assert.ok(arrows(before).every((arrow) => arrow.endsWith('>A')));
    const after = queueAt(model, 330 * ms);
    assert.equal(after.nodes[0]?.owner, 'B');
    assert.equal(after.woken.size, 20);
    assert.equal(queueAt(model, 400 * ms).watches.length, 19);
  });

  it('makes one key of a queue, whose spans are its holders, and names the delete that ended a turn', () => {
    const { model } = middleWaiter();
    const keys = model.service('zookeeper')?.keys ?? [];
    assert.deepEqual(
      keys.map(({ key }) => key),
      ['/order-42'],
    );
    assert.deepEqual(
      keys[0]?.spans.map(({ owner, end }) => `${owner} ${end?.by?.name ?? end?.cause}`),
      ['A zookeeper.delete', 'B zookeeper.delete', 'D zookeeper.delete'],
    );
  });

  it('ends the right of a holder with its session, whatever the holder believes', () => {
    const { header, events } = herd();
    // A neither releases nor hears of it: its node goes with its session.
    const expired = events
      .filter((event) => !('operation' in event && event.operation === 'release'))
      .map((event) => (event.type === 'state' && event.value === null ? { ...event, cause: 'closeSession' } : event));
    const [hold] = new RunModel(header, expired).client('A')?.holds ?? [];
    assert.deepEqual([hold?.leaseEnd, hold?.sessionEnded, hold?.until], [301 * ms, true, undefined]);
    const [kept] = new RunModel(header, events).client('A')?.holds ?? [];
    assert.deepEqual([kept?.leaseEnd, kept?.sessionEnded], [undefined, false]);
  });

  it('is not there for a lab without znodes', () => {
    const { header, events } = wrongRelease('naive');
    assert.deepEqual(queuesAt(new RunModel(header, events), 1000 * ms), []);
  });
});

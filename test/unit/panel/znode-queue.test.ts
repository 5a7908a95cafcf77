import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../../src/common/history/read.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { type QueueState, queuesAt, sessionsAt } from '../../../webview/views/models/znode-queue.ts';
import { wrongRelease } from '../../support/panel/redis-lock-histories.ts';
import { herd } from '../../support/panel/thundering-herd-history.ts';

const ms = 1e6;
const fixture = 'test/fixtures/zk-sequential-lock-middle-waiter-naive.jsonl';

/** Loads a run of the naive client in which C is killed while waiting between B and D, and its session expires. */
function middleWaiter(): { readonly model: RunModel; readonly killed: number; readonly gone: number } {
  const { header, events } = parseHistory(readFileSync(fixture)).history;
  const at = (matches: (event: (typeof events)[number]) => boolean): number => events.find(matches)?.time ?? Number.NaN;
  return {
    model: new RunModel(header, events),
    killed: at((event) => event.type === 'fault'),
    gone: at((event) => event.type === 'state' && event.cause === 'closeSession'),
  };
}

function queueAt(model: RunModel, t: number): QueueState {
  const [queue, ...others] = queuesAt(model, t);
  assert.ok(queue && others.length === 0, 'expected exactly one queue');
  return queue;
}

/** Formats the watches. 'B>A' means that B watches A's node. */
function arrows({ nodes, watches }: QueueState): string[] {
  return watches
    .map(({ process, path }) => `${process}>${nodes.find((node) => node.path === path)?.owner ?? '-'}`)
    .toSorted();
}

describe('the znode queue view', () => {
  it('shows the znodes in order, with each waiter watching its predecessor', () => {
    const { model, killed } = middleWaiter();
    const queue = queueAt(model, killed - 1);
    assert.deepEqual(
      queue.nodes.map(({ owner }) => owner),
      ['A', 'B', 'C', 'D'],
    );
    // Client D has just joined the queue and has not set its watch yet.
    assert.deepEqual(arrows(queue), ['B>A', 'C>B']);
  });

  it("shows which client a deletion wakes, and omits a killed client's watch", () => {
    const { model, killed, gone } = middleWaiter();
    assert.deepEqual(arrows(queueAt(model, killed + 100 * ms)), ['B>A', 'D>C']);
    const queue = queueAt(model, gone + 20 * ms);
    assert.deepEqual(
      queue.nodes.map(({ owner }) => owner),
      ['A', 'B', 'D'],
    );
    assert.deepEqual([...queue.woken], ['D']);
  });

  it('shows an unresponsive session, its timeout and its expiration', () => {
    const { model, killed, gone } = middleWaiter();
    assert.deepEqual(sessionsAt(model, 'zookeeper', killed - 1), []);
    const [silent] = sessionsAt(model, 'zookeeper', killed + 200 * ms);
    assert.deepEqual([silent?.process, silent?.ended, silent?.silent?.timeout], ['C', false, 1500 * ms]);
    const [ended] = sessionsAt(model, 'zookeeper', gone + 1);
    assert.deepEqual([ended?.process, ended?.ended], ['C', true]);
  });

  it('shows a thundering herd, in which one deletion wakes twenty watchers', () => {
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

  it('represents the queue as one key with a span per holder, and names the delete that ended each span', () => {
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

  it("ends a holder's lease when its session expires, even if the holder does not notice", () => {
    const { header, events } = herd();
    // Client A's znode is deleted when its session expires. The client is not notified and never releases the lock.
    const expired = events
      .filter((event) => !('operation' in event && event.operation === 'release'))
      .map((event) => (event.type === 'state' && event.value === null ? { ...event, cause: 'closeSession' } : event));
    const [hold] = new RunModel(header, expired).client('A')?.holds ?? [];
    assert.deepEqual([hold?.leaseEnd, hold?.sessionEnded, hold?.until], [301 * ms, true, undefined]);
    const [kept] = new RunModel(header, events).client('A')?.holds ?? [];
    assert.deepEqual([kept?.leaseEnd, kept?.sessionEnded], [undefined, false]);
  });

  it('is absent for a lab without znodes', () => {
    const { header, events } = wrongRelease('naive');
    assert.deepEqual(queuesAt(new RunModel(header, events), 1000 * ms), []);
  });
});

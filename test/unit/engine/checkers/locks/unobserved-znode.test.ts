/**
 * The ZooKeeper observer can miss a short-lived node. A watch only signals that something changed, and the node may
 * already be gone when the observer tries to read it.
 */
import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../../../../src/common/protocol/history.ts';
import { labs } from '../../../../../src/labs/index.ts';
import { recorded } from '../../../../support/histories/read-recording.ts';

function nameOf(run: string, keeps: (event: HistoryEvent) => boolean): string | undefined {
  const { header, events } = recorded(run);
  const scene = labs.find(({ id }) => id === header.lab)?.scenes.find(({ id }) => id === header.scene);
  return scene?.check(events.filter(keeps)).name;
}

describe('a lock whose znode was never observed', () => {
  for (const process of ['A', 'K']) {
    const isSeen = (event: HistoryEvent): boolean => event.type !== 'state' || event.owner !== process;

    it(`counts as granted to ${process} when ZooKeeper’s response confirms the create`, () => {
      assert.equal(nameOf('zk-lock/reference/herd', isSeen), 'no-herd');
    });

    it(`does not count as granted to ${process} without that response`, () => {
      const isCreateResponse = (event: HistoryEvent): boolean =>
        event.type === 'ok' && event.process === process && event.operation === 'zookeeper.create';
      assert.equal(
        nameOf('zk-lock/reference/herd', (event) => isSeen(event) && !isCreateResponse(event)),
        'never-granted',
      );
    });
  }
});

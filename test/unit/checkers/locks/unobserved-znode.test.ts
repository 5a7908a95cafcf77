/** A watch tells that something has changed, not what: a node may come and go before ZooKeeper's observer has read it. */
import assert from 'node:assert/strict';
import { labs } from '../../../../src/labs/index.ts';
import type { HistoryEvent } from '../../../../src/protocol/history.ts';
import { recorded } from '../../../support/read-recording.ts';

function nameOf(run: string, keeps: (event: HistoryEvent) => boolean): string | undefined {
  const { header, events } = recorded(run);
  const scene = labs.find(({ id }) => id === header.lab)?.scenes.find(({ id }) => id === header.scene);
  return scene?.check(events.filter(keeps)).name;
}

describe('a lock whose node came and went unseen', () => {
  for (const process of ['A', 'K']) {
    const isSeen = (event: HistoryEvent): boolean => event.type !== 'state' || event.owner !== process;

    it(`was granted to ${process}, as ZooKeeper’s reply says`, () => {
      assert.equal(nameOf('zk-lock/reference/herd', isSeen), 'no-herd');
    });

    it(`was never granted to ${process} where no reply says so`, () => {
      const isMade = (event: HistoryEvent): boolean =>
        event.type === 'ok' && event.process === process && event.operation === 'zookeeper.create';
      assert.equal(
        nameOf('zk-lock/reference/herd', (event) => isSeen(event) && !isMade(event)),
        'never-granted',
      );
    });
  }
});

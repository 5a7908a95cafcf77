import assert from 'node:assert/strict';
import type { EventBatch } from '../../../src/common/protocol/inspector/process-messages.ts';
import { InspectionState } from '../../../src/common/protocol/inspector/state.ts';
import { Inspector } from '../../../src/inspector/inspector.ts';
import { EventFeed, feedLimits } from '../../../src/inspector/process/event-feed.ts';

describe('the event feed of the inspector process', () => {
  const eventSize = 50_000;
  let inspector: Inspector;
  let feed: EventFeed;

  beforeEach(async () => {
    inspector = new Inspector({ mode: 'attach', runtime: 'external', patterns: { lockKeys: [], ignoreKeys: [] } });
    for (const id of ['quiet', 'busy']) inspector.addServer({ id, kind: 'redis', address: '' });
    inspector.flush();
    feed = new EventFeed(inspector);
    assert.ok((await feed.next()).reset);
  });

  afterEach(() => inspector.close());

  function publish(count: number): void {
    for (let index = 0; index < count; index++) {
      inspector.updateServer('busy', { version: String(index).padEnd(eventSize) });
      inspector.flush();
    }
  }

  async function readAll(): Promise<EventBatch[]> {
    const batches = [await feed.next()];
    const last = inspector.history().events.at(-1);
    while (batches.at(-1)?.events.at(-1) !== last) batches.push(await feed.next());
    return batches;
  }

  it('delivers every event once, in batches of limited size', async () => {
    const reading = readAll();
    publish(40);
    const batches = await reading;
    assert.deepEqual(
      batches.flatMap(({ events }) => events),
      inspector.history().events.slice(-40),
    );
    assert.ok(
      batches.every((batch) => !batch.reset && JSON.stringify(batch).length < feedLimits.batch + 2 * eventSize),
    );
  });

  it('resynchronizes a reader that has fallen behind', async () => {
    const count = (2 * feedLimits.backlog) / eventSize;
    publish(count);
    const batches = await readAll();
    const events = batches.flatMap((batch) => batch.events);
    assert.ok(batches[0]?.reset);
    assert.ok(events.length < count);
    assert.deepEqual(new InspectionState(events).snapshot(0).servers, inspector.snapshot().servers);
  });
});

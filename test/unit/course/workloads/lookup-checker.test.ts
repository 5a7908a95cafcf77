import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parseHistory } from '../../../../src/common/history/read.ts';
import type { HistoryEvent } from '../../../../src/common/protocol/history.ts';
import { withSummary } from '../../../../src/course/summarize-run.ts';
import { cap } from '../../../../src/labs/cap/lab.ts';
import { summarize } from '../../../../src/labs/cap/summary.ts';

describe('the lookup checker', () => {
  const checkLookups = cap.scenes[0]?.check ?? assert.fail();
  const { events } = parseHistory(readFileSync('test/fixtures/cap-deposed-leader-sync.jsonl')).history;
  const recordedEvents = events.filter(({ type }) => type !== 'verdict');

  it('reports a stale read and names the server involved', () => {
    const { name, cause } = withSummary(summarize, recordedEvents, checkLookups(recordedEvents));
    assert.equal(name, 'stale-read');
    // The read was stale because the old leader handled the `sync` request.
    assert.match(cause?.en ?? '', /zookeeper-\d/);
  });

  it('treats an address as stale only after a newer address was observed on a server', () => {
    const withoutUpdate = recordedEvents.filter((event) => event.type !== 'state' || event.value !== '10.0.0.2:8080');
    // If no server ever reported the second address, the checker treats a response with that address as fabricated.
    const first = withoutUpdate.filter((event) => !JSON.stringify(event).includes('10.0.0.2:8080'));
    assert.equal(checkLookups(first).outcome, 'holds');
    assert.equal(checkLookups(withoutUpdate).name, 'made-up-answer');
  });

  const refusing = (event: HistoryEvent): HistoryEvent =>
    event.type === 'ok' && event.operation === 'lookup' ? { ...event, value: { unknown: 'no idea' } } : event;

  it('fails a rejected lookup when a majority was available', () => {
    assert.equal(checkLookups(recordedEvents.map(refusing)).name, 'needless-refusal');
  });

  it('allows a rejected lookup after the search injects a server fault, so that correct code always passes', () => {
    // The search repeats each client's lookup until it returns an address.
    const lookups = recordedEvents.flatMap((event) =>
      event.type === 'ok' && event.operation === 'lookup' ? event : [],
    );
    const last = new Set<HistoryEvent>(new Map(lookups.map((event) => [event.process, event])).values());
    const retried = recordedEvents.map((event) => (last.has(event) ? event : refusing(event)));
    assert.equal(checkLookups(retried).name, 'needless-refusal');
    assert.equal(cap.search?.check(retried).outcome, 'holds');
    assert.equal(
      cap.search?.check(recordedEvents.map(refusing).filter(({ type }) => type !== 'fault')).outcome,
      'violated',
    );
  });

  it('does not pass a search run in which no lookup returned an address', () => {
    const result = cap.search?.check(recordedEvents.map(refusing));
    assert.deepEqual([result?.outcome, result?.name], ['unknown', 'nobody-answered']);
  });
});

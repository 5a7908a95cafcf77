import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { parseHistory } from '../../../src/history/read.ts';
import { cap } from '../../../src/labs/cap/lab.ts';
import type { HistoryEvent } from '../../../src/protocol/history.ts';

describe('the verdict on who answers', () => {
  const judgeLookups = cap.scenes[0]?.check ?? assert.fail();
  const { events } = parseHistory(readFileSync('test/fixtures/cap-deposed-leader-sync.jsonl')).history;
  const told = events.filter(({ type }) => type !== 'verdict');

  it('says how long the address had been out of date, and whom the sync had asked', () => {
    const { name, cause } = judgeLookups(told);
    assert.equal(name, 'stale-read');
    // The one that leads has answered no sync.
    assert.match(cause?.en ?? '', /zookeeper-\d/);
  });

  it('goes by the servers: what none of them had told of yet was not out of date', () => {
    const untold = told.filter((event) => event.type !== 'state' || event.value !== '10.0.0.2:8080');
    // Whoever said the second address would then have made it up.
    const first = untold.filter((event) => !JSON.stringify(event).includes('10.0.0.2:8080'));
    assert.equal(judgeLookups(first).outcome, 'holds');
    assert.equal(judgeLookups(untold).name, 'made-up-answer');
  });

  const refusing = (event: HistoryEvent): HistoryEvent =>
    event.type === 'ok' && event.operation === 'lookup' ? { ...event, value: { unknown: 'no idea' } } : event;

  it('does not take a refusal where a majority could be had', () => {
    assert.equal(judgeLookups(told.map(refusing)).name, 'needless-refusal');
  });

  it('takes it in a search that has struck a server, so that right code holds at every place', () => {
    assert.equal(cap.search?.check(told.map(refusing)).outcome, 'holds');
    assert.equal(cap.search?.check(told.map(refusing).filter(({ type }) => type !== 'fault')).outcome, 'violated');
  });
});

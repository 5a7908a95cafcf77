/** Tests how the panel shows a process that stops at a crash point, is killed there and then restarts. */
import assert from 'node:assert/strict';
import type { HistoryEvent, RunHeader, Unrecorded } from '../../../src/common/protocol/history.ts';
import { eventText } from '../../../webview/descriptions/event-text.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { clientAt } from '../../../webview/model/state-at-time.ts';
import { stringsOf } from '../../../webview/strings/strings.ts';

const ms = 1e6;
const header: RunHeader = {
  type: 'run',
  format: 1,
  run: 'r',
  lab: 'l',
  scene: 's',
  client: 'naive',
  runtime: 'processes',
  startedAt: '2026-11-26T10:00:00.000Z',
  processes: ['coordinator'],
  links: ['coordinator>accounts'],
  parts: { coordinator: 'coordinator' },
  services: ['orders', 'accounts'].map((id) => ({ id, kind: 'postgres', version: '17' })),
};
const at = {
  side: 'before',
  operation: 'postgres.query',
  service: 'accounts',
  words: "COMMIT PREPARED 'tx-1'",
  parent: 0,
} as const;
const target = 'coordinator';

const unnumbered: Unrecorded[] = [
  { type: 'life', time: 10 * ms, of: target, phase: 'ready' },
  { type: 'fault', time: 20 * ms, fault: 'stop', phase: 'begin', target, id: 0, by: 'scene', at },
  { type: 'fault', time: 30 * ms, fault: 'kill', phase: 'begin', target, id: 1, by: 'scene' },
  { type: 'life', time: 31 * ms, of: target, phase: 'exit', reason: 'SIGKILL' },
  { type: 'fault', time: 32 * ms, fault: 'stop', phase: 'end', target, id: 0, by: 'scene', at },
  { type: 'life', time: 90 * ms, of: target, phase: 'ready' },
  { type: 'fault', time: 91 * ms, fault: 'kill', phase: 'end', target, id: 1, by: 'scene' },
];
const events = unnumbered.map((event, index) => ({ ...event, index })) as HistoryEvent[];

describe('a process that is stopped, killed and restarted', () => {
  const model = new RunModel(header, events);
  const [lane] = model.clients;
  assert.ok(lane);
  const beliefAt = (time: number): string => clientAt(model, lane, time * ms).belief;

  it('is shown as killed only until it restarts', () => {
    assert.deepEqual([15, 40, 95].map(beliefAt), ['idle', 'killed', 'idle']);
    assert.equal(lane.exit, undefined);
  });

  it('is shown at its crash point until it is killed', () => {
    assert.deepEqual(clientAt(model, lane, 25 * ms).frozen?.at, at);
    assert.equal(clientAt(model, lane, 95 * ms).frozen, undefined);
  });

  it('has a description of its crash point in both languages', () => {
    const stop = events[1] as HistoryEvent;
    assert.match(eventText(model, stringsOf('en'), stop), /stopped before COMMIT PREPARED 'tx-1' on accounts/);
    assert.match(eventText(model, stringsOf('zh-cn'), stop), /停在 accounts 的 COMMIT PREPARED 'tx-1' 之前/);
  });

  it('has only the links that its scene declares', () => {
    assert.deepEqual(model.linksOf(target), ['coordinator>accounts']);
  });
});

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { describe, it } from 'mocha';
import { parseHistory } from '../../../src/common/history/read.ts';
import type { History } from '../../../src/common/protocol/history.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import type { ClientLane } from '../../../webview/model/run-types.ts';
import { clientAt, keyAt } from '../../../webview/model/state-at-time.ts';
import { HistoryBuilder } from '../../support/histories/history-builder.ts';
import { crash, lostReply, oneAtATime, wrongRelease } from '../../support/panel/redis-lock-histories.ts';

const ms = 1e6;

function modelOf({ header, events }: History): RunModel {
  return new RunModel(header, events);
}

function laneOf(model: RunModel, process: string): ClientLane {
  const lane = model.client(process);
  assert.ok(lane, `expected a lane for ${process}`);
  return lane;
}

function beliefs(model: RunModel, at: number): string {
  return model.clients.map((lane) => `${lane.process} ${clientAt(model, lane, at * ms).belief}`).join(', ');
}

function ownerAt(model: RunModel, at: number): string | null | undefined {
  const lane = model.services[0]?.keys[0];
  assert.ok(lane, 'expected a key lane for the server');
  return keyAt(lane, at * ms)?.owner;
}

describe('RunModel', () => {
  it("provides each client's view of the lock and the server's state at any time", () => {
    const model = modelOf(wrongRelease('naive'));
    assert.equal(beliefs(model, 30), 'A absent, B absent, C absent');
    assert.equal(beliefs(model, 75), 'A idle, B idle, C idle');
    assert.equal(beliefs(model, 1000), 'A holds, B waiting, C idle');
    assert.equal(beliefs(model, 1600), 'A believes, B waiting, C idle');
    assert.equal(beliefs(model, 2100), 'A released, B holds, C holds');
    assert.equal(beliefs(model, 2848), 'A done, B done, C done');
    assert.deepEqual(
      [40, 1000, 1600, 1700, 1930, 2100, 2500].map((at) => ownerAt(model, at)),
      [undefined, 'A', undefined, 'B', undefined, 'C', undefined],
    );
  });

  it("detects when the server's lock owner contradicts a client's view", () => {
    const model = modelOf(wrongRelease('naive'));
    assert.equal(clientAt(model, laneOf(model, 'B'), 2100 * ms).contradicted?.owner, 'C');
    assert.equal(clientAt(model, laneOf(model, 'C'), 2100 * ms).contradicted, undefined);
    assert.equal(clientAt(model, laneOf(model, 'A'), 1700 * ms).contradicted?.owner, 'B');
  });

  it("tracks a hold's lease expiration separately from its release", () => {
    const hold = laneOf(modelOf(wrongRelease('naive')), 'A').holds[0];
    assert.equal(hold?.leaseEnd, 1580.9 * ms);
    assert.equal(hold?.until, 1904 * ms);
  });

  it('distinguishes a client that detected the loss of its lock from a client that released it', () => {
    const model = modelOf(wrongRelease('reference'));
    assert.equal(clientAt(model, laneOf(model, 'A'), 2000 * ms).belief, 'lost');
    assert.equal(clientAt(model, laneOf(model, 'B'), 2400 * ms).belief, 'released');
  });

  it('does not call a lock released while `release` hangs, or after it has failed', () => {
    for (const [end, type, belief] of [
      [undefined, 'ok', 'releasing'],
      [300, 'fail', 'unreleased'],
      [300, 'info', 'unreleased'],
      [300, 'ok', 'released'],
    ] as const) {
      const builder = new HistoryBuilder('one-at-a-time', 'mine', ['A']);
      builder.operation('A', 'acquire', [100, 110]);
      builder.operation('A', 'release', [200, end], { type });
      const model = modelOf(builder.history());
      assert.deepEqual([beliefs(model, 250), beliefs(model, 400)], ['A releasing', `A ${belief}`]);
    }
  });

  it('ends the hold of a client that is killed', () => {
    const model = modelOf(crash());
    const a = laneOf(model, 'A');
    assert.equal(a.holds[0]?.until, 152 * ms);
    assert.equal(clientAt(model, a, 160 * ms).belief, 'killed');
    assert.equal(ownerAt(model, 160), 'A');
    assert.equal(ownerAt(model, 1600), undefined);
  });

  it('shows a freeze once, although both the fault and the client report it', () => {
    const { frozen } = laneOf(modelOf(wrongRelease('naive')), 'A');
    assert.deepEqual(
      frozen.map(({ kind, from, to }) => [kind, from / ms, (to ?? 0) / ms]),
      [['freeze', 120, 1690]],
    );
  });

  it('shows a pause that was not injected', () => {
    const builder = new HistoryBuilder('pause', 'naive', ['A']);
    builder.life('A', 'paused', 100);
    builder.life('A', 'resumed', 300);
    const model = modelOf(builder.history());
    assert.equal(clientAt(model, laneOf(model, 'A'), 200 * ms).frozen?.kind, 'pause');
    assert.equal(clientAt(model, laneOf(model, 'A'), 300 * ms).frozen, undefined);
  });

  it('keeps link and server faults active until they are healed', () => {
    const builder = new HistoryBuilder('faults', 'naive', ['A']);
    builder.fault('cut', 'A>redis', 100, 200);
    builder.fault('kill', 'redis', 300);
    const model = modelOf(builder.history());
    const link = (at: number): string[] => clientAt(model, laneOf(model, 'A'), at * ms).links.map((s) => s.kind);
    assert.deepEqual([link(99), link(150), link(200)], [[], ['cut'], []]);
    assert.deepEqual(
      model.services[0]?.down.map((s) => [s.kind, s.from / ms, s.to]),
      [['kill', 300, Infinity]],
    );
  });

  it('counts a lease down from when it was set, and restarts the countdown on renewal', () => {
    const builder = new HistoryBuilder('renew', 'naive', ['A']);
    builder.state('A', 'A', 1000, 'set', 100);
    builder.state('A', 'A', 599.5, 'seen', 500);
    builder.state('A', 'A', 1000, 'pexpire', 700);
    const lane = modelOf(builder.history()).services[0]?.keys[0];
    assert.ok(lane);
    assert.deepEqual(keyAt(lane, 600 * ms)?.lease, { left: 500 * ms, length: 1000 * ms });
    assert.deepEqual(keyAt(lane, 800 * ms)?.lease, { left: 900 * ms, length: 1000 * ms });
    assert.equal(keyAt(lane, 1800 * ms)?.lease?.left, 0);
    assert.equal(lane.spans.length, 1);
  });
});

describe('the cause of a key change', () => {
  const causes = (model: RunModel): string[] =>
    model.services.flatMap((s) =>
      s.keys.flatMap((k) =>
        k.spans.flatMap((span) =>
          [span.begin, span.end].map((c) =>
            c ? `${c.state.value ?? 'free'}: ${c.by ? `${c.by.process} ${c.by.name}` : c.cause}` : 'open',
          ),
        ),
      ),
    );

  it('is the command that set or deleted the key', () => {
    assert.deepEqual(causes(modelOf(wrongRelease('naive'))), [
      'A: A redis.set',
      'free: expired',
      'B: B redis.set',
      'free: A redis.del',
      'C: C redis.set',
      'free: B redis.del',
    ]);
  });

  it('is never a rejected command', () => {
    const model = modelOf(wrongRelease('reference'));
    const ends = model.services[0]?.keys[0]?.spans.map((span) => span.end?.by?.process);
    assert.deepEqual(ends, [undefined, 'B', 'C']);
  });

  it('can be a command whose response was lost', () => {
    const span = modelOf(lostReply()).services[0]?.keys[0]?.spans[0];
    assert.equal(span?.begin.by?.outcome, 'info');
    assert.equal(span?.end?.cause, 'expired');
  });

  it('is found in recorded runs', () => {
    assert.deepEqual(causes(modelOf(recorded('wrong-release-naive'))), [
      'A: A redis.set',
      'free: expired',
      'B: B redis.set',
      'free: A redis.del',
      'C: C redis.set',
      'free: B redis.del',
    ]);
    const lost = modelOf(recorded('lost-reply-reference')).services[0]?.keys[0]?.spans[0];
    assert.equal(lost?.begin.by?.outcome, 'info');
    assert.equal(lost?.end?.by?.name, 'redis.eval');
  });
});

describe('event arrival order', () => {
  it('does not change the timeline when nearby events are swapped', () => {
    const { header, events } = oneAtATime();
    const whole = timelineOf(new RunModel(header, events));
    fc.assert(
      fc.property(fc.array(fc.nat(events.length - 2), { maxLength: 40 }), (swaps) => {
        const mixed = [...events];
        for (const i of swaps) {
          const [a, b] = [mixed[i], mixed[i + 1]];
          // Events from the same process or server always arrive in order.
          if (!a || !b || subject(a) === subject(b)) continue;
          mixed.splice(i, 2, b, a);
        }
        assert.deepEqual(timelineOf(new RunModel(header, mixed)), whole);
      }),
      { numRuns: 300 },
    );
  });
});

function subject(event: History['events'][number]): string {
  if ('process' in event) return event.process;
  if (event.type === 'life') return event.of;
  return event.type;
}

/** Returns the data that the timeline draws. Counters that depend on the order of event arrival are excluded. */
function timelineOf(model: RunModel): unknown {
  const spans = model.services.flatMap(({ keys }) => keys.flatMap((key) => key.spans));
  const causes = spans.map(({ begin, end }) => [begin.by, end?.by]);
  return JSON.parse(
    JSON.stringify([model.clients, model.services, causes, model.faults, model.end, model.events.map((e) => e.time)]),
  );
}

function recorded(name: string): History {
  return parseHistory(readFileSync(`test/fixtures/redis-lock-${name}.jsonl`)).history;
}

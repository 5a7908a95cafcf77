import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import fc from 'fast-check';
import { describe, it } from 'mocha';
import { parseHistory } from '../../../src/history/read.ts';
import type { History } from '../../../src/protocol/history.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import type { ClientLane } from '../../../webview/model/run-types.ts';
import { clientAt, keyAt } from '../../../webview/model/state-at-time.ts';
import { HistoryBuilder } from '../../support/history-builder.ts';
import { crash, lostReply, oneAtATime, wrongRelease } from '../../support/redis-lock-histories.ts';

const ms = 1e6;

function folded({ header, events }: History): RunModel {
  return new RunModel(header, events);
}

function laneOf(model: RunModel, process: string): ClientLane {
  const lane = model.client(process);
  assert.ok(lane, `there is a lane for ${process}`);
  return lane;
}

function beliefs(model: RunModel, at: number): string {
  return model.clients.map((lane) => `${lane.process} ${clientAt(model, lane, at * ms).belief}`).join(', ');
}

function ownerAt(model: RunModel, at: number): string | null | undefined {
  const lane = model.services[0]?.keys[0];
  assert.ok(lane, 'the server has spoken of a key');
  return keyAt(lane, at * ms)?.owner;
}

describe('the fold of a run', () => {
  it('tells what each client believes and what the server holds, at any moment', () => {
    const model = folded(wrongRelease('naive'));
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

  it('sees that the server names another than the one who believes', () => {
    const model = folded(wrongRelease('naive'));
    assert.equal(clientAt(model, laneOf(model, 'B'), 2100 * ms).contradicted?.owner, 'C');
    assert.equal(clientAt(model, laneOf(model, 'C'), 2100 * ms).contradicted, undefined);
    assert.equal(clientAt(model, laneOf(model, 'A'), 1700 * ms).contradicted?.owner, 'B');
  });

  it('ends the right to a lock with its lease, the belief with the release', () => {
    const hold = laneOf(folded(wrongRelease('naive')), 'A').holds[0];
    assert.equal(hold?.leaseEnd, 1580.4 * ms);
    assert.equal(hold?.until, 1904 * ms);
  });

  it('knows a client that was told of its loss from one that released', () => {
    const model = folded(wrongRelease('reference'));
    assert.equal(clientAt(model, laneOf(model, 'A'), 2000 * ms).belief, 'lost');
    assert.equal(clientAt(model, laneOf(model, 'B'), 2400 * ms).belief, 'released');
  });

  it('ends the belief of a client that is killed', () => {
    const model = folded(crash());
    const a = laneOf(model, 'A');
    assert.equal(a.holds[0]?.until, 152 * ms);
    assert.equal(clientAt(model, a, 160 * ms).belief, 'killed');
    assert.equal(ownerAt(model, 160), 'A');
    assert.equal(ownerAt(model, 1600), undefined);
  });

  it('draws a freeze once, though both the fault and the client tell of it', () => {
    const { frozen } = laneOf(folded(wrongRelease('naive')), 'A');
    assert.deepEqual(
      frozen.map(({ kind, from, to }) => [kind, from / ms, (to ?? 0) / ms]),
      [['freeze', 120, 1690]],
    );
  });

  it('shows a pause that nobody placed', () => {
    const tape = new HistoryBuilder('pause', 'naive', ['A']);
    tape.life('A', 'paused', 100);
    tape.life('A', 'resumed', 300);
    const model = folded(tape.history());
    assert.equal(clientAt(model, laneOf(model, 'A'), 200 * ms).frozen?.kind, 'pause');
    assert.equal(clientAt(model, laneOf(model, 'A'), 300 * ms).frozen, undefined);
  });

  it('keeps the faults of links and servers until they are undone', () => {
    const tape = new HistoryBuilder('faults', 'naive', ['A']);
    tape.fault('cut', 'A>redis', 100, 200);
    tape.fault('kill', 'redis', 300);
    const model = folded(tape.history());
    const link = (at: number): string[] => clientAt(model, laneOf(model, 'A'), at * ms).links.map((s) => s.kind);
    assert.deepEqual([link(99), link(150), link(200)], [[], ['cut'], []]);
    assert.deepEqual(
      model.services[0]?.down.map((s) => [s.kind, s.from / ms, s.to]),
      [['kill', 300, undefined]],
    );
  });

  it('drains a lease from when it was set, and anew when it is set anew', () => {
    const tape = new HistoryBuilder('renew', 'naive', ['A']);
    tape.state('A', 'A', 1000, 'set', 100);
    tape.state('A', 'A', 599.5, 'seen', 500);
    tape.state('A', 'A', 1000, 'pexpire', 700);
    const lane = folded(tape.history()).services[0]?.keys[0];
    assert.ok(lane);
    assert.deepEqual(keyAt(lane, 600 * ms)?.lease, { left: 500 * ms, length: 1000 * ms });
    assert.deepEqual(keyAt(lane, 800 * ms)?.lease, { left: 900 * ms, length: 1000 * ms });
    assert.equal(keyAt(lane, 1800 * ms)?.lease?.left, 0);
    assert.equal(lane.spans.length, 1);
  });
});

describe('what did it', () => {
  const causes = (model: RunModel): string[] =>
    model.services.flatMap((s) =>
      s.keys.flatMap((k) =>
        k.spans.flatMap((span) =>
          [span.begin, span.end].map((c) =>
            c ? `${c.value ?? 'free'}: ${c.by ? `${c.by.process} ${c.by.name}` : c.cause}` : 'open',
          ),
        ),
      ),
    );

  it('is the command whose value the key took, or which removed it', () => {
    assert.deepEqual(causes(folded(wrongRelease('naive'))), [
      'A: A redis.set',
      'free: expired',
      'B: B redis.set',
      'free: A redis.del',
      'C: C redis.set',
      'free: B redis.del',
    ]);
  });

  it('is not a command that was refused', () => {
    const model = folded(wrongRelease('reference'));
    const ends = model.services[0]?.keys[0]?.spans.map((span) => span.end?.by?.process);
    assert.deepEqual(ends, [undefined, 'B', 'C']);
  });

  it('is a command whose reply was lost', () => {
    const span = folded(lostReply()).services[0]?.keys[0]?.spans[0];
    assert.equal(span?.begin.by?.outcome, 'info');
    assert.equal(span?.end?.cause, 'expired');
  });

  it('is found in recorded runs', () => {
    assert.deepEqual(causes(folded(recorded('wrong-release-naive'))), [
      'A: A redis.set',
      'free: expired',
      'B: B redis.set',
      'free: A redis.del',
      'C: C redis.set',
      'free: B redis.del',
    ]);
    const lost = folded(recorded('lost-reply-reference')).services[0]?.keys[0]?.spans[0];
    assert.equal(lost?.begin.by?.outcome, 'info');
    assert.equal(lost?.end?.by?.name, 'redis.eval');
  });
});

describe('the order of arrival', () => {
  it('does not matter among events that are close: the picture is the same', () => {
    const { header, events } = oneAtATime();
    const whole = picture(new RunModel(header, events));
    fc.assert(
      fc.property(fc.array(fc.nat(events.length - 2), { maxLength: 40 }), (swaps) => {
        const mixed = [...events];
        for (const i of swaps) {
          const [a, b] = [mixed[i], mixed[i + 1]];
          // Of one process they never change places, nor do a server's own words.
          if (!a || !b || subject(a) === subject(b)) continue;
          mixed.splice(i, 2, b, a);
        }
        assert.deepEqual(picture(new RunModel(header, mixed)), whole);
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

/** All that is drawn, without what only counts arrivals. */
function picture(model: RunModel): unknown {
  return JSON.parse(
    JSON.stringify([model.clients, model.services, model.faults, model.end, model.events.map((e) => e.time)]),
  );
}

function recorded(name: string): History {
  return parseHistory(readFileSync(`test/fixtures/redis-lock-${name}.jsonl`)).history;
}

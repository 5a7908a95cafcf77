/**
 * Tests crash points at every command boundary. A process pauses at a crash point until the scene kills or resumes the
 * process.
 */
import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import type { LabSession } from '../../src/course/session/lab-session.ts';
import type { Stage } from '../../src/engine/stage/stage.ts';
import { isCompletion } from '../../src/engine/stage/stage.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { banks, mover, openTransfers, played, sceneOf } from '../support/transfer/lab.ts';

const transfer = { id: 't-1', from: 'north', to: 'south', amount: 500 };
const all = [...banks, mover];
/** Number of command boundaries in a transfer: one before and one after each of its two calls. */
const boundaries = 4;

const counted = sceneOf(
  'counted',
  async (stage) => {
    const actor = stage.client('mover');
    await actor.ask('transfer', transfer).ok();
    assert.equal(boundariesOf(stage, actor.name), boundaries);
    assert.equal(boundariesOf(stage, 'north'), 8);
  },
  all,
);

const killedAt = Array.from({ length: boundaries }, (_, i) =>
  sceneOf(
    `killed-at-${i + 1}`,
    async (stage) => {
      const point = await stage.crashPoint('mover', { nth: i + 1 });
      const moving = stage.client('mover').ask('transfer', transfer);
      assert.ok(await point.reached(moving));
      await stage.fault('kill', 'mover');
      assert.equal((await moving.done).type, 'info');
    },
    all,
  ),
);

const inTheBank = sceneOf(
  'in-the-bank',
  async (stage) => {
    const point = await stage.crashPoint('south', { side: 'before', service: 'south-db', words: 'commit' });
    const moving = stage.client('mover').ask('transfer', transfer);
    assert.ok(await point.reached(moving));
    // The deposit is not committed yet, and the bank still serves other requests.
    assert.equal((await stage.client('south').ask('balance', {}).ok()).value, 10_000);
    point.release();
    await moving.ok();
    assert.equal((await stage.client('south').ask('balance', {}).ok()).value, 10_500);
  },
  all,
);

const frozenAtPoint = sceneOf(
  'frozen-there',
  async (stage) => {
    const point = await stage.crashPoint('mover', { side: 'after', operation: 'call change', service: 'north' });
    const moving = stage.client('mover').ask('transfer', transfer);
    assert.ok(await point.reached(moving));
    await stage.fault('freeze', 'mover');
    point.release();
    await stage.heal('freeze', 'mover');
    await moving.ok();
  },
  all,
);

const neverReached = sceneOf(
  'never-there',
  async (stage: Stage) => {
    const point = await stage.crashPoint('mover', { words: 'no such words' });
    assert.equal(await point.reached(stage.client('mover').ask('transfer', transfer)), false);
  },
  all,
);

/** Returns the databases in which the transfer was observed. */
function booked(events: readonly HistoryEvent[]): string[] {
  const seen = events.filter((event) => event.type === 'state' && event.key === 'change/t-1' && event.value !== null);
  return [...new Set(seen.map((event) => (event.type === 'state' ? event.service : '')))].sort();
}

function stopsIn(events: readonly HistoryEvent[]): string[] {
  return events.flatMap((event) => {
    if (event.type !== 'fault' || event.fault !== 'stop') return [];
    const { side, operation, service } = event.at ?? {};
    return [`${event.phase} ${event.target} ${side} ${operation} ${service}`];
  });
}

// Crash points do not depend on the runtime, so only the full suite repeats these tests in containers.
for (const runtime of isFullSuite ? ['processes', 'containers'] : ['processes']) {
  describe(`a process at a crash point, on the ${runtime} runtime`, function () {
    this.timeout(120_000);
    let session: LabSession;
    const scenes = [counted, ...killedAt, inTheBank, frozenAtPoint, neverReached];

    before(async () => {
      session = await openTransfers(scenes, runtime);
    });
    after(() => session.close());

    it('leaves none, half or all of a transfer applied, depending on where it is killed', async () => {
      const first = await played(session, counted);
      assert.equal(first.verdict.outcome, 'holds', first.verdict.sentence.en);
      const seen: string[][] = [];
      for (const scene of killedAt) {
        const { verdict, events } = await played(session, scene);
        assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
        seen.push(booked(events));
        assert.equal(stopsIn(events).length, 2, 'the fault should end when the process is killed');
      }
      const both = ['north-db', 'south-db'];
      assert.deepEqual(seen, [[], ['north-db'], ['north-db'], both]);
    });

    it('serves other requests while one operation is paused, and continues when resumed', async () => {
      const { verdict, events } = await played(session, inTheBank);
      assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
      const where = 'south before postgres.query south-db';
      assert.deepEqual(stopsIn(events), [`begin ${where}`, `end ${where}`]);
      const begun = events.find((event) => event.type === 'fault');
      assert.ok(begun?.type === 'fault' && begun.at?.words === 'COMMIT');
      assert.deepEqual(booked(events), ['north-db', 'south-db']);
    });
  });
}

describe('a crash point', function () {
  this.timeout(60_000);
  let session: LabSession;

  before(async () => {
    session = await openTransfers([inTheBank, frozenAtPoint, neverReached], 'processes');
  });
  after(() => session.close());

  it('does not block the scene if the code never reaches it', async () => {
    const { verdict, events } = await played(session, neverReached);
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
    assert.deepEqual(stopsIn(events), []);
  });

  it('allows the waiting process to be frozen', async () => {
    const { verdict, events } = await played(session, frozenAtPoint);
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
    const reply = events.findIndex((event) => event.type === 'ok' && event.operation === 'call change');
    const point = events.findIndex((event) => event.type === 'fault' && event.fault === 'stop');
    assert.ok(reply !== -1 && reply < point, 'the response should arrive before the crash point');
    assert.deepEqual(booked(events), ['north-db', 'south-db']);
  });

  it('is skipped when the scene runs without faults', async () => {
    const never = new AbortController().signal;
    const { verdict } = await session.run({ scene: neverReached.id, client: 'naive', faultless: true }, never);
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
  });
});

/** Counts the command boundaries that a client has passed: one before each command is sent, and one after it completes. */
function boundariesOf(stage: Stage, name: string): number {
  const events = stage.history().filter((event) => event.type === 'invoke' || isCompletion(event));
  return events.filter((event) => 'op' in event && event.process === name && event.service !== undefined).length;
}

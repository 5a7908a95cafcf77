/** A killed process restarts under the same name, with no state except what is in its database. */
import assert from 'node:assert/strict';
import { clientEntry } from '../../../src/common/platform/package-paths.ts';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { HumanError } from '../../../src/common/text/errors.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { treeOf, untilNone } from '../../support/processes.ts';
import { banks, mover, openTransfers, played, sceneOf } from '../../support/transfer/lab.ts';

const transfer = (id: string) => ({ id, from: 'north', to: 'south', amount: 500 });
const all = [...banks, mover];

const moverAgain = sceneOf(
  'mover-again',
  async (stage) => {
    const point = await stage.crashPoint('mover', { side: 'before', service: 'south' });
    const moving = stage.client('mover').ask('transfer', transfer('t-1'));
    assert.ok(await point.reached(moving));
    await stage.fault('kill', 'mover');
    assert.equal((await moving.done).type, 'info');
    await stage.heal('kill', 'mover');
    await stage.client('mover').ask('transfer', transfer('t-2')).ok();
  },
  all,
);

const bankAgain = sceneOf(
  'bank-again',
  async (stage) => {
    const point = await stage.crashPoint('south', { side: 'before', words: 'commit' });
    const moving = stage.client('mover').ask('transfer', transfer('t-1'));
    assert.ok(await point.reached(moving));
    await stage.fault('kill', 'south');
    const { error = '' } = await moving.done;
    assert.match(error, /south did not respond to 'change'/);
    // A call to a process that is down also gets no response.
    assert.match((await stage.client('mover').ask('transfer', transfer('t-2')).done).error ?? '', /did not respond/);
    await stage.heal('kill', 'south');
    // The restarted process listens on a new port behind the same link.
    await stage.client('mover').ask('transfer', transfer('t-3')).ok();
    assert.equal((await stage.client('south').ask('balance', {}).ok()).value, 10_500);
    // The restarted process can be killed again.
    await stage.fault('kill', 'south');
    await stage.heal('kill', 'south');
    assert.equal((await stage.client('south').ask('balance', {}).ok()).value, 10_500);
  },
  all,
);

/** Resolves once the `byLearner` scene has sent its `wait` request to the bank. */
let requestSent = Promise.withResolvers<void>();

/** A scene that waits for the learner to kill and restart the bank. */
const byLearner = sceneOf(
  'by-learner',
  async (stage) => {
    const { promise: restarted, resolve } = Promise.withResolvers<void>();
    stage.listen((event) => {
      if (event.type === 'fault' && event.fault === 'kill' && event.phase === 'end') resolve();
    });
    const bank = stage.client('south');
    const waiting = bank.ask('wait', { ms: 60_000 });
    requestSent.resolve();
    assert.equal((await waiting.done).type, 'info');
    await restarted;
    await bank.ask('balance', {}).ok();
  },
  all,
);

/** Returns a process's faults and lifecycle events, ignoring pauses caused by machine load. */
function lifecycleOf(process: string, events: readonly HistoryEvent[]): string[] {
  return events.flatMap((event) => {
    if (event.type === 'life' && (event.phase === 'paused' || event.phase === 'resumed')) return [];
    if (event.type === 'life' && event.of === process) return [event.phase];
    return event.type === 'fault' && event.target === process ? [`${event.phase} ${event.fault}`] : [];
  });
}

describe('a killed process', function () {
  this.timeout(60_000);
  let session: LabSession;
  const never = new AbortController().signal;

  before(async () => {
    session = await openTransfers([moverAgain, bankAgain, byLearner], 'processes');
  });
  after(() => session.close());
  beforeEach(() => {
    requestSent = Promise.withResolvers<void>();
  });

  it('is restarted by the scene and keeps its name', async () => {
    const { verdict, events, header } = await played(session, moverAgain);
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
    assert.deepEqual(header.parts, { north: 'bank', south: 'bank', mover: 'mover' });
    const life = ['begin stop', 'begin kill', 'exit', 'end stop', 'ready', 'end kill'];
    assert.deepEqual(lifecycleOf('mover', events), life);
    // Operation IDs stay unique after the restart.
    const begun = events.flatMap((event) => (event.type === 'invoke' ? [event.op] : []));
    assert.equal(new Set(begun).size, begun.length);
    const booked = events.filter((event) => event.type === 'state' && event.key.startsWith('change/'));
    const rows = booked.map((event) => (event.type === 'state' ? `${event.service} ${event.key}` : ''));
    assert.deepEqual([...new Set(rows)].sort(), ['north-db change/t-1', 'north-db change/t-2', 'south-db change/t-2']);
  });

  it('is reachable on its new port through the same link', async () => {
    const { verdict } = await played(session, bankAgain);
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
  });

  it('can be restarted by the learner', async () => {
    const running = session.run({ scene: byLearner.id, client: 'naive' }, never);
    await requestSent.promise;
    await session.fault('kill', 'south', true);
    await session.fault('kill', 'south', false);
    const { verdict } = await running;
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
  });

  it('stays down if the run ends before the restart completes', async () => {
    const running = session.run({ scene: byLearner.id, client: 'naive' }, never);
    await requestSent.promise;
    await session.fault('kill', 'south', true);
    const restarted = session.fault('kill', 'south', false);
    await Promise.all([
      session.abort(),
      assert.rejects(restarted, (error) => error instanceof HumanError && error.code === 'cancelled'),
    ]);
    assert.equal((await running).verdict.reason, 'cancelled');
    await untilNone('clients are still running', 3000, () =>
      treeOf(process.pid).filter(({ command }) => command.includes(clientEntry)),
    );
  });
});

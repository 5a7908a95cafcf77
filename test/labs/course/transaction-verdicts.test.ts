/** Checks transactions between real processes, using the state observed on real servers. */
import assert from 'node:assert/strict';
import type { HistoryEvent, ServerState } from '../../../src/common/protocol/history.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { allOf } from '../../../src/engine/checkers/core/combine-checks.ts';
import type { Transactions } from '../../../src/engine/checkers/transactions/atomicity.ts';
import { checkAtomicity } from '../../../src/engine/checkers/transactions/atomicity.ts';
import { checkMoneyConserved } from '../../../src/engine/checkers/transactions/money-conservation.ts';
import { checkUnfinished } from '../../../src/engine/checkers/transactions/unfinished-work.ts';
import { banks, mover, openTransfers, played, sceneOf } from '../../support/transfer/lab.ts';

const transfers: Transactions = {
  branches: ['north-db', 'south-db'],
  branch: ({ key, service }) =>
    key.startsWith('change/') ? { transaction: key.slice('change/'.length), branch: service, done: true } : undefined,
  asked: ({ operation, value }) => (operation === 'transfer' ? (value as { id: string }).id : undefined),
  outcomeOf: (reply) => ((reply as { moved?: number } | null)?.moved ? 'done' : undefined),
};
const held = ({ key, value }: ServerState): number | undefined =>
  key.startsWith('account/') ? JSON.parse(value ?? '{}').balance : undefined;

const check = (events: readonly HistoryEvent[]) =>
  allOf(checkAtomicity(events, transfers), checkMoneyConserved(events, { held }), checkUnfinished(events));

const transfer = { id: 't-1', from: 'north', to: 'south', amount: 500 };

const whole = {
  ...sceneOf('whole', async (stage) => void (await stage.client('mover').ask('transfer', transfer).ok()), [
    ...banks,
    mover,
  ]),
  check,
};

const killed = {
  ...sceneOf(
    'killed',
    async (stage) => {
      const point = await stage.crashPoint('mover', { side: 'after', operation: 'call change', service: 'north' });
      assert.ok(await point.reached(stage.client('mover').ask('transfer', transfer)));
      await stage.waitForState('north has changed', ({ key, cause }) => key === 'change/t-1' && cause === 'insert');
      await stage.fault('kill', 'mover');
    },
    [...banks, mover],
  ),
  check,
};

describe('a transfer between two banks', function () {
  this.timeout(60_000);
  let session: LabSession;
  before(async () => {
    session = await openTransfers([whole, killed], 'processes');
  });
  after(() => session.close());

  it('is atomic without faults', async () => {
    const { verdict, events } = await played(session, whole);
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
    assert.equal(verdict.name, 'all-or-nothing');
    const writers = events.flatMap((event) =>
      event.type === 'state' && event.cause === 'insert' ? (event.by ?? '?') : [],
    );
    // Each bank has its own observer, so the events can arrive in either order.
    assert.deepEqual(writers.sort(), ['north', 'south']);
  });

  it('is partially committed if the mover crashes midway', async () => {
    const { verdict } = await played(session, killed);
    assert.equal(verdict.outcome, 'violated', verdict.sentence.en);
    assert.equal(verdict.name, 'half-done');
    assert.match(verdict.line?.file ?? '', /transfer\/parts\.ts$/);
  });
});

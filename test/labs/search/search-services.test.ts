/** Tests the fault search on services, with crashes between commands, restarts and link failures. */
import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { text } from '../../../src/common/text/text.ts';
import { scheduledScene } from '../../../src/course/lab-plan.ts';
import type { LabSearch } from '../../../src/course/lab-search.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import type { CheckResult } from '../../../src/engine/checkers/core/check-result.ts';
import type { FaultRange } from '../../../src/engine/search/fault-schedule.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scriptedWorkload } from '../../support/labs/scripted-workload.ts';
import { balance, banks, mover, openTransfers, played, sceneOf } from '../../support/transfer/lab.ts';

const never = new AbortController().signal;
const transfer = (id: string) => ({ id, from: 'north', to: 'south', amount: 500 });

/** Checks that the final database state conserves the total balance. */
function check(events: readonly HistoryEvent[]): CheckResult {
  const accounts = new Map<string, number>();
  for (const event of events) {
    if (event.type === 'state' && event.key === 'account/1' && event.value !== null)
      accounts.set(event.service, JSON.parse(event.value).balance);
  }
  const sum = [...accounts.values()].reduce((all, one) => all + one, 0);
  const sentence = text(`The total balance is ${sum} cents.`, `一共有 ${sum} 分。`);
  return sum === 2 * balance
    ? { outcome: 'holds', name: 'money-conserved', sentence, operations: [] }
    : { outcome: 'violated', name: 'money-lost', sentence, operations: [] };
}

const until = { moments: [{ when: 'other-succeeds', operation: 'balance', upTo: 1 }], most: 300 } as const;
const from = [{ when: 'crash-point', upTo: 4 }] as const;
const own = ['mover'];
const links = ['north', 'south'].map((bank) => ({ target: `mover>${bank}`, processes: own }));
const faults: readonly FaultRange[] = [
  { kind: 'kill', targets: [{ target: 'mover', processes: own }], from, until, weight: 1 },
  { kind: 'freeze', targets: banks.map(({ name }) => ({ target: name, processes: own })), from, until, weight: 1 },
  { kind: 'cut', targets: links, from, until, weight: 1 },
  { kind: 'hold', targets: links, from, until, weight: 1 },
  { kind: 'sever', targets: links, from, weight: 1 },
];

/** Two consecutive transfers. If the mover crashes, the second transfer waits for its restart. */
const search: LabSearch = {
  processes: [...banks, mover],
  watch: ['account', 'change'],
  faults,
  check,
  generateScripts: false,
  workload: scriptedWorkload(async (stage) => {
    let gone = false;
    const { promise: restarted, resolve } = Promise.withResolvers<void>();
    stage.listen((event) => {
      if (event.type !== 'life' || event.of !== 'mover') return;
      if (event.phase === 'exit') gone = true;
      else if (event.phase === 'ready') resolve();
    });
    await stage.client('mover').ask('transfer', transfer('t-1')).done;
    if (gone) await restarted;
    await stage.client('mover').ask('transfer', transfer('t-2')).done;
  }),
};

/**
 * A scene that kills the `mover` process after its first call returns. The process restarts when the fault reaches its
 * maximum duration.
 */
const crashAfterCall = {
  ...scheduledScene(search, {
    seed: 1,
    faults: [
      {
        kind: 'kill',
        target: 'mover',
        from: { when: 'crash-point', process: 'mover', nth: 2 },
        until: { moment: { when: 'other-succeeds', process: 'mover', operation: 'balance', nth: 1 }, most: 300 },
      },
    ],
  }),
  id: 'crash-after-call',
};

const start = { when: 'start', process: 'north', nth: 1 } as const;

/** A scene that restarts a bank service while its database is unreachable. Even connection attempts are dropped. */
const crashDuringOutage = {
  ...scheduledScene(
    {
      ...search,
      workload: scriptedWorkload(async (stage) => {
        // The engine waits for the restart before it runs the script.
        await stage.client('mover').ask('transfer', transfer('t-1')).ok();
      }),
    },
    {
      seed: 1,
      faults: [
        { kind: 'cut', target: 'north>north-db', from: start, until: { most: 1500, sever: true } },
        { kind: 'kill', target: 'north', from: start, until: { most: 100 } },
      ],
    },
  ),
  id: 'crash-during-outage',
};

describe('services under fault schedules', function () {
  this.timeout(120_000);
  let session: LabSession;

  before(async () => {
    const scenes = [sceneOf('first', async () => {}), crashAfterCall, crashDuringOutage];
    session = await openTransfers(scenes, 'processes', search);
  });
  after(() => session.close());

  it('crash at the scheduled crash point and restart', async () => {
    const { verdict, events } = await played(session, crashAfterCall);
    assert.equal(verdict.outcome, 'violated', verdict.sentence.en);
    const phases = events.flatMap((event) => {
      // A busy machine can pause a process at any time.
      if (event.type === 'life' && (event.phase === 'paused' || event.phase === 'resumed')) return [];
      if (event.type === 'life' && event.of === 'mover') return [event.phase];
      return event.type === 'fault' ? [`${event.phase} ${event.fault} ${event.at?.side ?? ''}`.trim()] : [];
    });
    assert.deepEqual(phases, ['begin stop after', 'begin kill', 'exit', 'end stop after', 'ready', 'end kill']);
    assert.equal(verdict.sentence.en, `The total balance is ${2 * balance - 500} cents.`);
  });

  it('restart after a crash even while their requests are being dropped', async () => {
    const { verdict, events } = await played(session, crashDuringOutage);
    assert.ok(
      events.some((event) => event.type === 'ok' && event.operation === 'transfer'),
      verdict.sentence.en,
    );
    assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
  });

  itInFullSuite('fail a search, which reports the fault that caused the failure', async () => {
    const result = await session.search({ client: 'naive' }, { seconds: 3600, seed: 3, maxRuns: 30 }, never, () => {});
    assert.ok(result.found, 'the search found no failure');
    assert.equal(result.verdict.outcome, 'violated');
    const [description = text('', ''), ...others] = result.shrunk;
    assert.deepEqual(others, []);
    assert.match(description.en, /When mover reaches its (1st|2nd|3rd|4th) command boundary/);
    assert.match(description['zh-cn'], /mover 到达第 \d 个命令边界/);
  });
});

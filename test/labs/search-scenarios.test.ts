/** Tests individual parts of the fault search on real servers: scripted scenarios, fault cases and interleavings. */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Lab } from '../../src/course/lab.ts';
import { answersOf, searchedAnswersOf, sourceOf } from '../../src/course/verification/sample-answers.ts';
import type { InjectionPoint } from '../../src/engine/search/injection-points.ts';
import { labs } from '../../src/labs/index.ts';
import { mine } from '../../src/protocol/catalogue.ts';
import type { PublishedCaseName } from '../../src/protocol/published-faults.ts';
import type { SearchResult } from '../../src/protocol/search-result.ts';
import { isFullSuite, itInFullSuite } from '../support/full-suite.ts';
import { testLabSession } from '../support/lab-session.ts';
import { narrowSearch, onlyAt, scenarioOf } from '../support/narrow-search.ts';
import { staleHolderSearch } from '../support/stale-holder-search.ts';

const never = new AbortController().signal;

/** Selects which part of a lab's fault search to run, and specifies the cause that the search is expected to report. */
type Selection =
  | { readonly scenarios: readonly string[] }
  | { readonly faultCases: readonly PublishedCaseName[]; readonly faults: readonly object[] }
  /** Matches the process and command names of the failing interleaving. */
  | { readonly interleaving: RegExp };

type Case = Selection & {
  readonly id: string;
  readonly answer: string;
  /**
   * The verdict names that the test accepts. List several names if the verdict depends on the injection point where the
   * first failure occurs.
   */
  readonly names: readonly string[];
};

/** Returns the expected fields of a fault at an injection point, as a search result reports them. */
const at = (kind: string, point: Partial<InjectionPoint> = {}): object => ({ kind, from: { at: point } });

const cases: readonly Case[] = [
  {
    id: 'saga',
    answer: 'searched/recovers-only-one',
    names: ['left-open'],
    scenarios: ['crash-during-two-orders'],
  },
  {
    id: 'redis-lock',
    answer: 'searched/counts-from-the-last-try',
    names: ['lease-overstated'],
    scenarios: ['grant-reply-lost'],
  },
  {
    id: 'redis-lock',
    answer: 'searched/goes-on-after-many-errors',
    faultCases: ['answers-lost'],
    names: ['held-by-two', 'never-granted'],
    faults: [{ kind: 'lose', until: { replies: 9 } }],
  },
  {
    id: 'request-order',
    answer: 'searched/answers-after-three-tries',
    faultCases: ['outage'],
    names: ['last-change-lost'],
    faults: [at('drop', { service: 'carts' })],
  },
];

/** Additional cases for the full test suite. */
const further: readonly Case[] = [
  {
    id: 'redis-lock',
    answer: 'searched/watchdog-outlives-a-failed-release',
    names: ['waited-in-vain'],
    scenarios: ['release-lost'],
  },
  {
    id: 'best-effort-notification',
    answer: 'searched/ships-afterwards-and-logs',
    faultCases: ['outage'],
    names: ['missing-effect'],
    faults: [at('drop', { service: 'orders', command: 'INSERT' })],
  },
  {
    id: 'saga',
    answer: 'searched/marks-what-it-recovers',
    faultCases: ['dies'],
    names: ['left-open', 'half-done'],
    faults: [at('kill', { during: 'order' }), at('kill', { during: 'recover' })],
  },
  {
    id: 'saga',
    answer: 'wrong/compensates-what-it-knows',
    faultCases: ['answers-lost'],
    names: ['left-open', 'half-done'],
    faults: [{ ...at('lose', { process: 'coordinator' }), until: { replies: 9 } }],
  },
  {
    id: 'two-phase-commit',
    answer: 'searched/last-decision-wins',
    names: ['half-done'],
    interleaving: /standby INSERT/,
  },
  { id: 'two-phase-commit', answer: 'wrong/never-orders', names: ['needless-refusal'], scenarios: ['no-faults'] },
  {
    id: 'zk-sequential-lock',
    answer: 'searched/one-name-for-all-sessions',
    names: ['held-by-two'],
    scenarios: ['session-in-doubt'],
  },
  {
    id: 'lease-pause',
    answer: 'searched/watchdog-ends-quietly',
    names: ['lost-while-working'],
    scenarios: ['renewal-reply-lost'],
  },
  {
    id: 'local-message-table',
    answer: 'searched/handles-a-batch-at-once',
    names: ['message-overtaken'],
    scenarios: ['backlog-with-slow-message', 'consumer-crash-in-batch'],
  },
  {
    id: 'cap',
    answer: 'searched/answers-before-the-majority',
    names: ['stale-read'],
    scenarios: ['idle-follower-partitioned'],
  },
  {
    id: 'cap-consul',
    answer: 'searched/reads-by-default',
    names: ['stale-read', 'read-without-majority'],
    scenarios: ['two-leaders'],
  },
  {
    id: 'local-message-table',
    answer: 'searched/group-begins-at-the-end',
    names: ['missing-effect'],
    scenarios: ['consumer-crash-in-batch'],
  },
  {
    id: 'redis-lock',
    answer: 'searched/counts-from-the-reply',
    names: ['lease-overstated'],
    scenarios: ['grant-reply-delayed'],
  },
  {
    id: 'local-message-table',
    answer: 'searched/reads-on-after-an-error',
    names: ['missing-effect'],
    scenarios: ['delivery-lost'],
  },
  {
    id: 'local-message-table',
    answer: 'searched/drops-on-a-broken-connection',
    faultCases: ['answer-lost'],
    names: ['missing-effect'],
    faults: [at('lose', { process: 'stock-service' })],
  },
  {
    id: 'two-phase-commit',
    answer: 'searched/unheard-decision-is-an-abort',
    names: ['half-done'],
    scenarios: ['decision-reply-lost'],
  },
  {
    id: 'best-effort-notification',
    answer: 'wrong/an-error-is-an-answer',
    names: ['services-disagree'],
    scenarios: ['receiver-disconnect'],
  },
  {
    id: 'redis-or-zookeeper',
    answer: 'wrong/no-timed-retry',
    faultCases: ['dies'],
    names: ['waited-in-vain'],
    faults: [at('kill')],
  },
  {
    id: 'redis-or-zookeeper',
    answer: 'searched/subscribes-after-asking',
    names: ['waited-in-vain'],
    interleaving: /\b[AB] [A-Z]+/,
  },
  {
    id: 'lease-pause',
    answer: 'searched/no-watchdog-after-a-loss',
    names: ['lost-while-working'],
    scenarios: ['reacquire-after-expiry'],
  },
  {
    id: 'zk-sequential-lock',
    answer: 'searched/leaves-only-when-connected',
    names: ['waited-in-vain'],
    scenarios: ['disconnect-during-release'],
  },
  {
    id: 'request-order',
    answer: 'searched/removal-always-wins',
    names: ['last-change-lost'],
    scenarios: ['duplicate-removal'],
  },
  {
    id: 'tcc',
    answer: 'searched/refused-counts-as-tried',
    names: ['reservation-overdrawn'],
    scenarios: ['refused-while-reserved'],
  },
  {
    id: 'idempotency',
    answer: 'searched/keeps-the-error',
    faultCases: ['answer-lost'],
    names: ['never-succeeded'],
    faults: [at('lose')],
  },
  {
    id: 'saga',
    answer: 'searched/logs-only-the-id',
    faultCases: ['dies'],
    names: ['stock-miscounted'],
    faults: [at('kill')],
  },
  {
    id: 'redis-lock',
    answer: 'searched/deletes-when-the-script-fails',
    faultCases: ['answer-lost'],
    names: ['held-by-two'],
    faults: [at('lose', { command: 'EVAL', during: 'release' })],
  },
  {
    id: 'two-phase-commit',
    answer: 'searched/forgets-the-decision',
    faultCases: ['outage'],
    names: ['half-done'],
    faults: [at('drop', { command: 'COMMIT PREPARED', during: 'order' })],
  },
  {
    id: 'request-order',
    answer: 'searched/one-version-for-all-lines',
    names: ['last-change-lost'],
    scenarios: ['new-line-after-changes'],
  },
  {
    id: 'tcc',
    answer: 'searched/gives-back-all-that-is-reserved',
    names: ['reservation-overdrawn'],
    scenarios: ['two-reservations-cancel-first'],
  },
  {
    id: 'tcc',
    answer: 'searched/pays-all-that-is-reserved',
    names: ['reservation-overdrawn'],
    scenarios: ['two-reservations-confirm-first'],
  },
  {
    id: 'best-effort-notification',
    answer: 'searched/stops-at-an-unpaid-order',
    names: ['services-disagree'],
    scenarios: ['reconcile-past-unpaid'],
  },
  {
    id: 'local-message-table',
    answer: 'searched/inbox-by-the-number',
    names: ['missing-effect'],
    scenarios: ['consumer-crash-in-batch'],
  },
  {
    id: 'local-message-table',
    answer: 'searched/one-batch-of-what-is-pending',
    names: ['missing-effect'],
    scenarios: ['consumer-crash-in-batch'],
  },
  {
    id: 'saga',
    answer: 'searched/compensates-ten-times',
    names: ['left-open'],
    scenarios: ['outage-during-compensation'],
  },
  {
    id: 'reliable-message',
    answer: 'searched/tidies-up-its-row',
    names: ['missing-effect'],
    scenarios: ['commit-lost'],
  },
  { id: 'rocketmq', answer: 'searched/tidies-up-its-row', names: ['missing-effect'], scenarios: ['commit-lost'] },
  {
    id: 'idempotency',
    answer: 'searched/a-mismatch-overwrites-the-key',
    names: ['answer-not-repeated'],
    scenarios: ['key-reuse', 'concurrent-key-reuse'],
  },
  {
    id: 'cap',
    answer: 'searched/keeps-a-failure',
    faultCases: ['cut-off'],
    names: ['never-succeeded'],
    faults: [at('cut')],
  },
  {
    id: 'eureka',
    answer: 'searched/a-new-id-for-each-try',
    faultCases: ['answer-lost'],
    names: ['duplicate-effect'],
    faults: [at('lose', { command: 'charge', during: 'pay' })],
  },
  {
    id: 'lease-pause',
    answer: 'searched/counter-runs-out',
    names: ['held-and-wrote-nothing'],
    scenarios: ['idle-lock'],
  },
  {
    id: 'tcc',
    answer: 'searched/locks-outside-the-transaction',
    names: ['duplicate-effect'],
    scenarios: ['concurrent-duplicate-confirm'],
  },
  {
    id: 'two-phase-commit',
    answer: 'searched/decisions-run-out',
    names: ['half-done'],
    scenarios: ['commit-lost-late-recovery'],
  },
  {
    id: 'zk-sequential-lock',
    answer: 'searched/queue-is-tidied-away',
    names: ['waited-in-vain'],
    scenarios: ['pause-in-acquire-1'],
  },
  {
    id: 'zk-session-pause',
    answer: 'searched/writes-under-the-queues-token',
    names: ['stale-write'],
    scenarios: ['stale-write-during-next-hold'],
  },
  {
    id: 'idempotency',
    answer: 'searched/compares-only-the-amount',
    names: ['reused-key-accepted'],
    scenarios: ['key-reuse'],
  },
  {
    id: 'idempotency',
    answer: 'searched/joins-whatever-is-under-way',
    names: ['reused-key-accepted', 'never-succeeded'],
    scenarios: ['concurrent-key-reuse'],
  },
  {
    id: 'idempotency',
    answer: 'searched/refusal-keeps-no-answer',
    names: ['answer-not-repeated'],
    scenarios: ['retry-after-decline'],
  },
  {
    id: 'idempotency',
    answer: 'searched/reads-the-balance-first',
    names: ['money-from-nowhere'],
    scenarios: ['concurrent-payments'],
  },
  {
    id: 'saga',
    answer: 'searched/one-flag-for-all-orders',
    names: ['false-success'],
    scenarios: ['order-during-compensation'],
  },
  {
    id: 'local-message-table',
    answer: 'searched/sweeps-its-inbox',
    names: ['duplicate-effect'],
    scenarios: ['late-redelivery'],
  },
  {
    id: 'rocketmq',
    answer: 'searched/sweeps-its-inbox',
    names: ['duplicate-effect'],
    scenarios: ['late-resume-after-check'],
  },
  {
    id: 'reliable-message',
    answer: 'searched/sweeps-its-denials',
    names: ['missing-effect'],
    scenarios: ['check-before-transaction'],
  },
  {
    id: 'two-phase-commit',
    answer: 'searched/remembers-what-it-has-recovered',
    names: ['half-done'],
    scenarios: ['recovery-disconnects'],
  },
  {
    id: 'two-phase-commit',
    answer: 'searched/claims-what-it-recovers',
    names: ['half-done'],
    scenarios: ['recovery-crashes'],
  },
  {
    id: 'idempotency',
    answer: 'searched/remembers-as-it-commits',
    faultCases: ['outage'],
    names: ['answer-not-repeated', 'false-success'],
    faults: [at('drop', { command: 'COMMIT' })],
  },
  {
    id: 'local-message-table',
    answer: 'searched/acknowledges-what-it-could-not-park',
    faultCases: ['outage'],
    names: ['missing-effect'],
    faults: [at('drop', { service: 'inventory' })],
  },
  {
    id: 'local-message-table',
    answer: 'searched/keeps-only-the-last',
    names: ['duplicate-effect'],
    scenarios: ['late-redelivery'],
  },
  {
    id: 'best-effort-notification',
    answer: 'searched/remembers-as-it-commits',
    names: ['services-disagree'],
    scenarios: ['receiver-commit-lost'],
  },
  {
    id: 'lease-pause',
    answer: 'searched/renews-ten-times',
    names: ['lost-while-working'],
    scenarios: ['work-outlasts-lease'],
  },
  {
    id: 'redis-lock',
    answer: 'searched/breaks-the-lock-after-five-seconds',
    names: ['held-by-two'],
    scenarios: ['long-wait'],
  },
  {
    id: 'redis-lock',
    answer: 'searched/lease-ends-by-its-own-clock',
    names: ['waited-in-vain'],
    scenarios: ['crash-with-clock-ahead'],
  },
  { id: 'redlock', answer: 'searched/an-error-is-a-vote', names: ['without-majority'], scenarios: ['majority-down'] },
  { id: 'saga', answer: 'searched/recovers-only-what-is-new', names: ['left-open'], scenarios: ['late-recovery'] },
  {
    id: 'saga',
    answer: 'searched/approves-twenty-times',
    names: ['half-done'],
    scenarios: ['outage-before-last-step'],
  },
  {
    id: 'saga',
    answer: 'searched/rejects-what-it-could-not-log',
    faultCases: ['answer-lost'],
    names: ['false-refusal'],
    faults: [at('lose', { command: 'INSERT', during: 'order' })],
  },
  { id: 'tcc', answer: 'searched/reserves-at-each-try', names: ['left-open'], scenarios: ['duplicate-requests'] },
  {
    id: 'two-phase-commit',
    answer: 'searched/commits-when-it-cannot-write',
    names: ['half-done'],
    scenarios: ['decision-write-fails'],
  },
  {
    id: 'zk-sequential-lock',
    answer: 'searched/sorts-numbers-as-text',
    names: ['held-by-two', 'never-granted'],
    scenarios: ['many-handovers'],
  },
];

function restrict(lab: Lab, selection: Selection): Lab {
  if ('faultCases' in selection) return narrowSearch(lab, ...selection.faultCases);
  const { search } = narrowSearch(lab);
  assert.ok(search);
  const idle = { ...search, run: async () => {} };
  if ('scenarios' in selection) {
    return { ...lab, search: { ...idle, scenarios: selection.scenarios.map((id) => scenarioOf(lab, id)) } };
  }
  assert.ok(lab.search?.race);
  return { ...lab, search: { ...idle, race: lab.search.race } };
}

function assertCause(lab: Lab, selection: Selection, { faults, shrunk }: SearchResult & { found: true }): void {
  if ('faultCases' in selection) {
    assert.partialDeepStrictEqual(faults, selection.faults);
    assert.equal(shrunk.length, faults.length);
    return;
  }
  assert.deepEqual(faults, []);
  const cause = shrunk.map(({ en }) => en).join(' ');
  if ('interleaving' in selection) assert.match(cause, selection.interleaving);
  else
    assert.ok(
      selection.scenarios.some((id) => scenarioOf(lab, id).description.en === cause),
      cause,
    );
}

function labOf(id: string): Lab {
  const lab = labs.find((known) => known.id === id);
  assert.ok(lab);
  return lab;
}

async function searchSample(lab: Lab, answer: string): Promise<SearchResult> {
  const code = [...answersOf(lab), ...searchedAnswersOf(lab)].find((known) => known.id === answer);
  assert.ok(code);
  const folder = await mkdtemp(join(tmpdir(), 'dlab-situations-'));
  const file = join(folder, `${lab.id}.ts`);
  await writeFile(file, sourceOf(lab, code.file));
  const session = await testLabSession([lab], { runtime: 'processes', historyFolder: folder });
  try {
    await session.open(lab.id, never, () => {});
    const limits = { seconds: 200, seed: 1, extent: 'brief' } as const;
    return await session.search({ client: mine, mine: file }, limits, never, () => {});
  } finally {
    await session.close();
    await rm(folder, { recursive: true });
  }
}

describe('a targeted search', function () {
  this.timeout(400_000);

  it('selects only scenarios that exist, including those of the full test suite', () => {
    for (const one of [...cases, ...further]) restrict(labOf(one.id), one);
    assert.throws(() => restrict(labOf('saga'), { scenarios: ['no-such-id'] }), /no scenario 'no-such-id'/);
  });

  for (const one of isFullSuite ? [...cases, ...further] : cases) {
    const { id, answer, names } = one;
    it(`detects ${answer} of ${id} and reports the cause`, async () => {
      const result = await searchSample(restrict(labOf(id), one), answer);
      assert.ok(result.found);
      assert.ok(names.includes(result.verdict.name ?? ''), result.verdict.name);
      assertCause(labOf(id), one, result);
    });
  }

  it('best-effort-notification: reports a query that throws without a fault', async () => {
    const result = await searchSample(
      narrowSearch(labOf('best-effort-notification')),
      'searched/a-duplicate-is-an-error',
    );
    assert.equal(result.found && result.verdict.name, 'never-succeeded');
  });

  itInFullSuite('zk-session-pause: detects a stale write from a holder that reconnects slowly', async () => {
    const lab = restrict(labOf('zk-session-pause'), { scenarios: [] });
    assert.ok(lab.search);
    const scenario = scenarioOf(labOf(lab.id), 'stale-write-during-next-hold');
    // Prevent client A from opening a new session until two of its writes have failed.
    const run: typeof scenario.run = (stage) => {
      let failedWrites = 0;
      stage.listen((event) => {
        if (event.type === 'ok' && event.process === 'B' && event.operation === 'acquire') {
          void stage.fault('cut', 'A>zookeeper');
        }
        if (event.type === 'info' && event.operation === 'write' && ++failedWrites === 2) {
          void stage.heal('cut', 'A>zookeeper');
        }
      });
      return scenario.run(stage);
    };
    const search = { ...lab.search, scenarios: [{ ...scenario, run }] };
    const result = await searchSample({ ...lab, search }, 'searched/writes-under-the-queues-token');
    assert.equal(result.found && result.verdict.name, 'stale-write');
  });

  itInFullSuite('redlock: repeats the long wait if slow responses made the waiters give up', async () => {
    const lab = restrict(labOf('redlock'), { scenarios: [] });
    assert.ok(lab.search);
    const scenario = scenarioOf(labOf(lab.id), 'long-wait');
    let runs = 0;
    const run: typeof scenario.run = async (stage) => {
      const slowLinks = runs++ === 0 ? lab.services.flatMap(({ id }) => [`B>${id}`, `C>${id}`]) : [];
      for (const link of slowLinks) await stage.fault('cut', link);
      await scenario.run(stage);
    };
    const search = { ...lab.search, scenarios: [{ ...scenario, run }] };
    const result = await searchSample({ ...lab, search }, 'searched/goes-in-after-many-attempts');
    assert.equal(result.found && result.verdict.name, 'held-by-two');
  });

  itInFullSuite('local-message-table: runs the backlog scenario when handled messages are deleted', async () => {
    const lab = restrict(labOf('local-message-table'), { scenarios: ['backlog-with-slow-message'] });
    const result = await searchSample(lab, 'right/deletes-what-it-has-handled');
    assert.ok(!result.found);
    assert.equal(result.untriedSituations, undefined);
  });

  itInFullSuite('redis-lock: reaches the injection point inside a lease renewal', async () => {
    const lab = narrowSearch(labOf('redis-lock'), 'stands-still');
    assert.ok(lab.search?.faultCases);
    const each = lab.search.faultCases.each.map((faultCase) => ({
      ...faultCase,
      appliesAt: ({ line }: InjectionPoint) => line?.line === 12,
    }));
    const search = { ...lab.search, faultCases: { visited: [{ process: 'A' }], each } };
    const { places = [] } = await searchSample({ ...lab, search }, 'searched/renews-in-two-steps');
    // Accept both a pass and a failure. Depending on machine load, the lab's default workload may not trigger this bug.
    // The next test verifies that the search can detect the bug.
    const afterGet = places.find(({ command }) => command === 'GET')?.trials[0]?.outcome;
    assert.ok(afterGet === 'broke' || afterGet === 'holds', afterGet);
  });

  itInFullSuite('redis-lock: detects a non-atomic lease renewal', async () => {
    const result = await searchSample(staleHolderSearch({ renews: true }), 'searched/renews-in-two-steps');
    assert.ok(result.found);
    assert.equal(result.verdict.name, 'held-by-two');
    assert.partialDeepStrictEqual(result.faults, [at('freeze', { command: 'GET', background: true })]);
  });

  it('redis-lock: detects a non-atomic release when the script cache is empty', async () => {
    const result = await searchSample(staleHolderSearch({ renews: false }), 'searched/does-without-its-script');
    assert.ok(result.found);
    assert.equal(result.verdict.name, 'held-by-two');
    assert.partialDeepStrictEqual(result.faults, [
      { kind: 'restart', target: 'redis' },
      at('freeze', { command: 'GET' }),
    ]);
    assert.deepEqual(result.places?.find(({ command }) => command === 'GET')?.behind, result.shrunk[0]);
  });

  itInFullSuite('reliable-message: injects a fault into the status check of an open transaction', async () => {
    const lab = narrowSearch(labOf('reliable-message'), 'dies');
    assert.ok(lab.search?.faultCases);
    const isRollback = ({ command }: Pick<InjectionPoint, 'command'>): boolean => command === 'ROLLBACK';
    const each = lab.search.faultCases.each.map((faultCase) => ({ ...faultCase, appliesAt: isRollback }));
    const search = { ...lab.search, faultCases: { visited: [{ process: 'order-service', during: ['check'] }], each } };
    const { places = [] } = await searchSample({ ...lab, search }, 'right/denies-and-reads-at-once');
    assert.deepEqual(places.find(isRollback)?.trials, [{ name: 'dies', outcome: 'holds' }]);
  });

  itInFullSuite('best-effort-notification: injects a fault where the sender gives up', async () => {
    const lab = narrowSearch(labOf('best-effort-notification'), 'requests-lost', 'dies');
    const sending = onlyAt(lab, { process: 'account-service', during: ['run'] });
    const { places = [] } = await searchSample(sending, 'right/by-the-states-alone');
    assert.deepEqual(places.find(({ line }) => line?.line === 33)?.trials, [{ name: 'dies', outcome: 'holds' }]);
  });

  itInFullSuite('best-effort-notification: accepts a sender that waits for an outage to end', async () => {
    const lab = narrowSearch(labOf('best-effort-notification'), 'outage');
    const sending = onlyAt(lab, { process: 'account-service', during: ['run'] });
    const { places = [] } = await searchSample(sending, 'right/sits-an-outage-out');
    assert.deepEqual(new Set(places.flatMap(({ trials }) => trials.map(({ outcome }) => outcome))), new Set(['holds']));
  });

  itInFullSuite('best-effort-notification: accepts a query that leaves failed work to the next query', async () => {
    const lab = onlyAt(
      narrowSearch(labOf('best-effort-notification'), 'requests-lost', 'answer-lost'),
      { process: 'account-service', services: ['order-service'] },
      { process: 'order-service', during: ['reconcile'] },
    );
    const { found, places = [] } = await searchSample(lab, 'right/sits-an-outage-out');
    assert.equal(found, false);
    assert.ok(places.some(({ behind }) => behind));
  });

  itInFullSuite('local-message-table: restarts a consumer that crashes on a broken connection', async () => {
    const lab = narrowSearch(labOf('local-message-table'), 'answer-lost');
    const atBroker = onlyAt(lab, { process: 'stock-service', services: ['broker'] });
    const { found, places = [] } = await searchSample(atBroker, 'right/keys-side-by-side');
    assert.equal(found, false);
    // This sample solution does not catch errors from XACK.
    const outcomes = places
      .flatMap(({ command, trials }) => (command === 'XACK' ? trials : []))
      .map(({ outcome }) => outcome);
    assert.deepEqual(outcomes, ['holds']);
  });
});

/** Each way in which a search makes a moment, by itself, on real servers. */
import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { answersOf, searchedAnswersOf, sourceOf } from '../../src/authoring/answers.ts';
import type { Lab } from '../../src/engine/lab.ts';
import type { Place } from '../../src/engine/search/place.ts';
import { labs } from '../../src/labs/index.ts';
import { mine } from '../../src/protocol/catalogue.ts';
import type { TrialName } from '../../src/protocol/places.ts';
import type { SearchResult } from '../../src/protocol/search.ts';
import { testLaboratory } from '../support/laboratory.ts';
import { narrowed, onlyAt } from '../support/narrowed.ts';
import { itInProof, proving } from '../support/proving.ts';

const never = new AbortController().signal;

interface Case {
  readonly id: string;
  readonly answer: string;
  /** What is tried at each place; without any, only situations and orders are played. */
  readonly trials?: readonly TrialName[];
  /** Of the verdict; several where that depends on which place is struck first. */
  readonly names: readonly string[];
  readonly found: RegExp;
}

/** Situations and trials. Places behind a fault have the test of a forgotten script below; orders are in `orders.test.ts`. */
const cases: readonly Case[] = [
  {
    id: 'saga',
    answer: 'searched/recovers-only-one',
    names: ['left-open'],
    found: /^coordinator dies in the midst of two orders/,
  },
  {
    id: 'redis-lock',
    answer: 'searched/counts-from-the-last-try',
    names: ['lease-overstated'],
    found: /hears of that late/,
  },
  {
    id: 'redis-lock',
    answer: 'searched/goes-on-after-many-errors',
    trials: ['answers-lost'],
    names: ['held-by-two', 'never-granted'],
    found: /9 replies/,
  },
  {
    id: 'request-order',
    answer: 'searched/answers-after-three-tries',
    trials: ['outage'],
    names: ['last-change-lost'],
    found: /cannot reach carts/,
  },
];

/** The same means in other labs, for the long proof. */
const further: readonly Case[] = [
  {
    id: 'redis-lock',
    answer: 'searched/watchdog-outlives-a-failed-release',
    names: ['waited-in-vain'],
    found: /release never arrives/,
  },
  {
    id: 'best-effort-notification',
    answer: 'searched/ships-afterwards-and-logs',
    trials: ['outage'],
    names: ['missing-effect'],
    found: /cannot reach orders with its INSERT/,
  },
  {
    id: 'saga',
    answer: 'searched/marks-what-it-recovers',
    trials: ['dies'],
    names: ['left-open', 'half-done'],
    found: /dies .* in order.*dies .* in recover/,
  },
  {
    id: 'saga',
    answer: 'wrong/compensates-what-it-knows',
    trials: ['answers-lost'],
    names: ['left-open', 'half-done'],
    found: /9 replies to coordinator are lost/,
  },
  {
    id: 'two-phase-commit',
    answer: 'searched/last-decision-wins',
    names: ['half-done'],
    found: /in this order: .*standby INSERT/,
  },
  { id: 'two-phase-commit', answer: 'wrong/never-orders', names: ['needless-refusal'], found: /nothing fails/ },
  {
    id: 'zk-sequential-lock',
    answer: 'searched/one-name-for-all-sessions',
    names: ['held-by-two'],
    found: /begins another while the server still keeps/,
  },
  {
    id: 'lease-pause',
    answer: 'searched/watchdog-ends-quietly',
    names: ['lost-while-working'],
    found: /one renewal is lost/,
  },
  {
    id: 'local-message-table',
    answer: 'searched/handles-a-batch-at-once',
    names: ['message-overtaken'],
    found: /pile up/,
  },
  { id: 'cap', answer: 'searched/answers-before-the-majority', names: ['stale-read'], found: /nothing under way/ },
  {
    id: 'cap-consul',
    answer: 'searched/reads-by-default',
    names: ['stale-read', 'read-without-majority'],
    found: /follower restarts/,
  },
  {
    id: 'local-message-table',
    answer: 'searched/group-begins-at-the-end',
    names: ['missing-effect'],
    found: /dies in the midst/,
  },
  { id: 'redis-lock', answer: 'searched/counts-from-the-reply', names: ['lease-overstated'], found: /comes late/ },
  {
    id: 'local-message-table',
    answer: 'searched/reads-on-after-an-error',
    names: ['missing-effect'],
    found: /brings stock-service a message is lost/,
  },
  {
    id: 'local-message-table',
    answer: 'searched/drops-on-a-broken-connection',
    trials: ['answer-lost'],
    names: ['missing-effect'],
    found: /reply to stock-service.* is lost/,
  },
  {
    id: 'two-phase-commit',
    answer: 'searched/unheard-decision-is-an-abort',
    names: ['half-done'],
    found: /one command later/,
  },
  {
    id: 'best-effort-notification',
    answer: 'wrong/an-error-is-an-answer',
    names: ['services-disagree'],
    found: /loses its database/,
  },
  {
    id: 'redis-or-zookeeper',
    answer: 'wrong/no-timed-retry',
    trials: ['dies'],
    names: ['waited-in-vain'],
    found: /^. dies/,
  },
  {
    id: 'redis-or-zookeeper',
    answer: 'searched/subscribes-after-asking',
    names: ['waited-in-vain'],
    found: /in this order/,
  },
  {
    id: 'lease-pause',
    answer: 'searched/no-watchdog-after-a-loss',
    names: ['lost-while-working'],
    found: /takes the lock again/,
  },
  {
    id: 'zk-sequential-lock',
    answer: 'searched/leaves-only-when-connected',
    names: ['waited-in-vain'],
    found: /no connection for a while/,
  },
  { id: 'request-order', answer: 'searched/removal-always-wins', names: ['last-change-lost'], found: /put in again/ },
  {
    id: 'tcc',
    answer: 'searched/refused-counts-as-tried',
    names: ['reservation-overdrawn'],
    found: /is refused while/,
  },
  {
    id: 'idempotency',
    answer: 'searched/keeps-the-error',
    trials: ['answer-lost'],
    names: ['never-succeeded'],
    found: /is lost/,
  },
  { id: 'saga', answer: 'searched/logs-only-the-id', trials: ['dies'], names: ['stock-miscounted'], found: /dies/ },
  {
    id: 'redis-lock',
    answer: 'searched/deletes-when-the-script-fails',
    trials: ['answer-lost'],
    names: ['held-by-two'],
    found: /EVAL in release is lost/,
  },
  {
    id: 'two-phase-commit',
    answer: 'searched/forgets-the-decision',
    trials: ['outage'],
    names: ['half-done'],
    found: /with its COMMIT PREPARED in order/,
  },
  {
    id: 'request-order',
    answer: 'searched/one-version-for-all-lines',
    names: ['last-change-lost'],
    found: /A new line/,
  },
  {
    id: 'tcc',
    answer: 'searched/gives-back-all-that-is-reserved',
    names: ['reservation-overdrawn'],
    found: /One is cancelled/,
  },
  {
    id: 'tcc',
    answer: 'searched/pays-all-that-is-reserved',
    names: ['reservation-overdrawn'],
    found: /One is confirmed/,
  },
  {
    id: 'best-effort-notification',
    answer: 'searched/stops-at-an-unpaid-order',
    names: ['services-disagree'],
    found: /is not paid/,
  },
  {
    id: 'local-message-table',
    answer: 'searched/inbox-by-the-number',
    names: ['missing-effect'],
    found: /two customers/,
  },
  {
    id: 'local-message-table',
    answer: 'searched/one-batch-of-what-is-pending',
    names: ['missing-effect'],
    found: /dies in the midst/,
  },
  { id: 'saga', answer: 'searched/compensates-ten-times', names: ['left-open'], found: /down for long while/ },
  { id: 'reliable-message', answer: 'searched/tidies-up-its-row', names: ['missing-effect'], found: /does not hear/ },
  { id: 'rocketmq', answer: 'searched/tidies-up-its-row', names: ['missing-effect'], found: /does not hear/ },
  {
    id: 'idempotency',
    answer: 'searched/a-mismatch-overwrites-the-key',
    names: ['answer-not-repeated'],
    found: /another amount/,
  },
  {
    id: 'cap',
    answer: 'searched/keeps-a-failure',
    trials: ['cut-off'],
    names: ['never-succeeded'],
    found: /is cut off/,
  },
  {
    id: 'eureka',
    answer: 'searched/a-new-id-for-each-try',
    trials: ['answer-lost'],
    names: ['duplicate-effect'],
    found: /charge in pay is lost/,
  },
  {
    id: 'lease-pause',
    answer: 'searched/counter-runs-out',
    names: ['held-and-wrote-nothing'],
    found: /Nobody wants the lock/,
  },
  { id: 'tcc', answer: 'searched/locks-outside-the-transaction', names: ['duplicate-effect'], found: /same confirm/ },
  { id: 'two-phase-commit', answer: 'searched/decisions-run-out', names: ['half-done'], found: /only seconds later/ },
  {
    id: 'zk-sequential-lock',
    answer: 'searched/queue-is-tidied-away',
    names: ['waited-in-vain'],
    found: /after command 1/,
  },
  {
    id: 'zk-session-pause',
    answer: 'searched/writes-under-the-queues-token',
    names: ['stale-write'],
    found: /still has the lock/,
  },
  {
    id: 'idempotency',
    answer: 'searched/compares-only-the-amount',
    names: ['reused-key-accepted'],
    found: /for another order/,
  },
  {
    id: 'idempotency',
    answer: 'searched/joins-whatever-is-under-way',
    names: ['reused-key-accepted', 'never-succeeded'],
    found: /While an instance/,
  },
  {
    id: 'idempotency',
    answer: 'searched/refusal-keeps-no-answer',
    names: ['answer-not-repeated'],
    found: /not enough money/,
  },
  {
    id: 'idempotency',
    answer: 'searched/reads-the-balance-first',
    names: ['money-from-nowhere'],
    found: /two orders at once/,
  },
  {
    id: 'saga',
    answer: 'searched/one-flag-for-all-orders',
    names: ['false-success'],
    found: /while another turns back/,
  },
  {
    id: 'local-message-table',
    answer: 'searched/sweeps-its-inbox',
    names: ['duplicate-effect'],
    found: /back only seconds later/,
  },
  {
    id: 'rocketmq',
    answer: 'searched/sweeps-its-inbox',
    names: ['duplicate-effect'],
    found: /go on only seconds later/,
  },
  {
    id: 'reliable-message',
    answer: 'searched/sweeps-its-denials',
    names: ['missing-effect'],
    found: /begins only seconds later/,
  },
  {
    id: 'two-phase-commit',
    answer: 'searched/remembers-what-it-has-recovered',
    names: ['half-done'],
    found: /loses its connection, each a command later/,
  },
  {
    id: 'two-phase-commit',
    answer: 'searched/claims-what-it-recovers',
    names: ['half-done'],
    found: /dies in one recovery after the other/,
  },
  {
    id: 'idempotency',
    answer: 'searched/remembers-as-it-commits',
    trials: ['outage'],
    names: ['answer-not-repeated', 'false-success'],
    found: /with its COMMIT/,
  },
  {
    id: 'local-message-table',
    answer: 'searched/acknowledges-what-it-could-not-park',
    trials: ['outage'],
    names: ['missing-effect'],
    found: /cannot reach inventory/,
  },
  {
    id: 'local-message-table',
    answer: 'searched/keeps-only-the-last',
    names: ['duplicate-effect'],
    found: /back only seconds later/,
  },
  {
    id: 'best-effort-notification',
    answer: 'searched/remembers-as-it-commits',
    names: ['services-disagree'],
    found: /COMMIT of the last notice/,
  },
  {
    id: 'lease-pause',
    answer: 'searched/renews-ten-times',
    names: ['lost-while-working'],
    found: /many times as long/,
  },
  {
    id: 'redis-lock',
    answer: 'searched/breaks-the-lock-after-five-seconds',
    names: ['held-by-two'],
    found: /works for seconds/,
  },
  {
    id: 'redis-lock',
    answer: 'searched/lease-ends-by-its-own-clock',
    names: ['waited-in-vain'],
    found: /dies with the lock/,
  },
  { id: 'redlock', answer: 'searched/an-error-is-a-vote', names: ['without-majority'], found: /3 masters are down/ },
  { id: 'saga', answer: 'searched/approves-twenty-times', names: ['half-done'], found: /before the last step/ },
  {
    id: 'saga',
    answer: 'searched/rejects-what-it-could-not-log',
    trials: ['answer-lost'],
    names: ['false-refusal'],
    found: /INSERT in order is lost/,
  },
  { id: 'tcc', answer: 'searched/reserves-at-each-try', names: ['left-open'], found: /A try comes again/ },
  {
    id: 'two-phase-commit',
    answer: 'searched/commits-when-it-cannot-write',
    names: ['half-done'],
    found: /cannot write its decision/,
  },
  {
    id: 'zk-sequential-lock',
    answer: 'searched/sorts-numbers-as-text',
    names: ['held-by-two', 'never-granted'],
    found: /more than ten times/,
  },
];

/** The lab with no more of its search than a case is about. */
function cutDown(lab: Lab, { trials, found }: Pick<Case, 'trials' | 'found'>): Lab {
  assert.ok(lab.search);
  if (trials) return narrowed(lab, ...trials);
  const { race, situations = [] } = lab.search;
  const search = narrowed(lab).search ?? lab.search;
  const fitting = situations.filter(({ words }) => found.test(words.en));
  return {
    ...lab,
    search: { ...search, play: async () => {}, situations: fitting, ...(race && fitting.length === 0 ? { race } : {}) },
  };
}

function labOf(id: string): Lab {
  const lab = labs.find((known) => known.id === id);
  assert.ok(lab);
  return lab;
}

async function searched(lab: Lab, answer: string): Promise<SearchResult> {
  const code = [...answersOf(lab), ...searchedAnswersOf(lab)].find((known) => known.id === answer);
  assert.ok(code);
  const folder = await mkdtemp(join(tmpdir(), 'dlab-situations-'));
  const file = join(folder, `${lab.id}.ts`);
  await writeFile(file, sourceOf(lab, code.file));
  const laboratory = await testLaboratory([lab], { runtime: 'processes', historyFolder: folder });
  try {
    await laboratory.open(lab.id, never, () => {});
    const limits = { seconds: 200, seed: 1, extent: 'brief' } as const;
    return await laboratory.search({ client: mine, mine: file }, limits, never, () => {});
  } finally {
    await laboratory.close();
    await rm(folder, { recursive: true });
  }
}

describe('a moment that no scene makes', function () {
  this.timeout(400_000);

  for (const one of proving ? [...cases, ...further] : cases) {
    const { id, answer, names, found } = one;
    it(`breaks ${answer} of ${id}, and is told`, async () => {
      const result = await searched(cutDown(labOf(id), one), answer);
      assert.ok(result.found);
      assert.ok(names.includes(result.verdict.name ?? ''), result.verdict.name);
      assert.match(result.shrunk.map(({ en }) => en).join(' '), found);
    });
  }

  it('blames a query that throws though nothing has failed', async () => {
    const result = await searched(narrowed(labOf('best-effort-notification')), 'searched/a-duplicate-is-an-error');
    assert.equal(result.found && result.verdict.name, 'never-succeeded');
  });

  itInProof('comes about for a consumer that deletes each message that it has handled', async () => {
    const lab = cutDown(labOf('local-message-table'), { found: /one of them is slow/ });
    const result = await searched(lab, 'right/deletes-what-it-has-handled');
    assert.ok(!result.found);
    assert.equal(result.untriedSituations, undefined);
  });

  itInProof('strikes a watchdog between two commands of a renewal, though work is short in other trials', async () => {
    const lab = narrowed(labOf('redis-lock'), 'stands-still');
    assert.ok(lab.search?.trials);
    const each = lab.search.trials.each.map((trial) => ({ ...trial, tells: ({ line }: Place) => line?.line === 12 }));
    const search = { ...lab.search, trials: { visited: [{ process: 'A' }], each } };
    const { places = [] } = await searched({ ...lab, search }, 'searched/renews-in-two-steps');
    // Whether that breaks it takes a third who comes in time, which a busy machine may prevent.
    const afterGet = places.find(({ command }) => command === 'GET')?.trials[0]?.outcome;
    assert.ok(afterGet === 'broke' || afterGet === 'holds', afterGet);
  });

  it('strikes between the commands that are sent only when Redis does not know a script', async () => {
    const lab = onlyAt(narrowed(labOf('redis-lock'), 'dies'), { process: 'A', during: ['release'] });
    const { places = [] } = await searched(lab, 'searched/does-without-its-script');
    const afterGet = places.find(({ command }) => command === 'GET');
    assert.equal(afterGet?.behind?.en, 'redis has just restarted, and knows no script.');
    assert.deepEqual(afterGet.trials, [{ name: 'dies', outcome: 'holds' }]);
  });

  itInProof('strikes a check on the way that it takes when its transaction is still open', async () => {
    const lab = narrowed(labOf('reliable-message'), 'dies');
    assert.ok(lab.search?.trials);
    const isBack = ({ command }: Pick<Place, 'command'>): boolean => command === 'ROLLBACK';
    const each = lab.search.trials.each.map((trial) => ({ ...trial, tells: isBack }));
    const search = { ...lab.search, trials: { visited: [{ process: 'order-service', during: ['check'] }], each } };
    const { places = [] } = await searched({ ...lab, search }, 'right/denies-and-reads-at-once');
    assert.deepEqual(places.find(isBack)?.trials, [{ name: 'dies', outcome: 'holds' }]);
  });

  itInProof('strikes a sender where it gives a notice up', async () => {
    const lab = narrowed(labOf('best-effort-notification'), 'requests-lost', 'dies');
    const sending = onlyAt(lab, { process: 'account-service', during: ['run'] });
    const { places = [] } = await searched(sending, 'right/by-the-states-alone');
    assert.deepEqual(places.find(({ line }) => line?.line === 33)?.trials, [{ name: 'dies', outcome: 'holds' }]);
  });

  itInProof('has customers pay after an outage that the sender sits out', async () => {
    const lab = narrowed(labOf('best-effort-notification'), 'outage');
    const sending = onlyAt(lab, { process: 'account-service', during: ['run'] });
    const { places = [] } = await searched(sending, 'right/sits-an-outage-out');
    assert.deepEqual(new Set(places.flatMap(({ trials }) => trials.map(({ outcome }) => outcome))), new Set(['holds']));
  });

  itInProof('is no blame for a query that leaves to the next one what a fault has kept it from', async () => {
    const lab = onlyAt(
      narrowed(labOf('best-effort-notification'), 'requests-lost', 'answer-lost'),
      { process: 'account-service', services: ['order-service'] },
      { process: 'order-service', during: ['reconcile'] },
    );
    const { found, places = [] } = await searched(lab, 'right/sits-an-outage-out');
    assert.equal(found, false);
    assert.ok(places.some(({ behind }) => behind));
  });

  itInProof('is no blame for a receiver that crashes of a broken connection: it is started again', async () => {
    const lab = narrowed(labOf('local-message-table'), 'answer-lost');
    const atBroker = onlyAt(lab, { process: 'stock-service', services: ['broker'] });
    const { found, places = [] } = await searched(atBroker, 'right/keys-side-by-side');
    assert.equal(found, false);
    // Nothing catches what its XACK throws.
    const outcomes = places
      .flatMap(({ command, trials }) => (command === 'XACK' ? trials : []))
      .map(({ outcome }) => outcome);
    assert.deepEqual(outcomes, ['holds']);
  });
});

/**
 * Tests each mechanism of the fault search in isolation, on real servers. `test/search/sample-answers.test.ts` runs the
 * complete search on every sample.
 */
import assert from 'node:assert/strict';
import type { SearchResult } from '../../../src/common/protocol/search-result.ts';
import { joinSentences } from '../../../src/common/text/text.ts';
import { searchSummary } from '../../../src/common/verdicts/search-summary.ts';
import type { Lab } from '../../../src/course/lab.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { answersOf } from '../../../src/course/verification/sample-answers.ts';
import { labs } from '../../../src/labs/index.ts';
import { type Detection, faultAt, furtherDetections, mechanisms } from '../../fixtures/search-detections.ts';
import { isFullSuite, itInFullSuite, quickSubset } from '../../support/full-suite.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { historyFolder } from '../../support/labs/with-labs.ts';
import { narrowSearch, onlyAt, onlyWhere } from '../../support/search/narrow-search.ts';
import { type SearchCase, searchCasesOf } from '../../support/search/search-cases.ts';
import { runSearch } from '../../support/search/search-runs.ts';
import { staleHolderSearch } from '../../support/search/stale-holder-search.ts';

const signal = new AbortController().signal;
const limits = { seconds: 3600, seed: 1, extent: 'brief' } as const;

/** These mechanisms need many runs, so only the full suite tests them on real servers. */
const slow = [
  'long outages',
  'an outage after a takeover',
  'faults after a first fault',
  'partitions',
  'generated workloads',
  'operations during a pause',
];

const labOf = (id: string): Lab => labs.find((lab) => lab.id === id) ?? assert.fail(`There is no lab '${id}'.`);

function sampleOf(lab: Lab, id: string): SearchCase {
  const sample = [...searchCasesOf(lab), ...answersOf(lab)].find((one) => one.id === id);
  return sample ?? assert.fail(`Lab ${lab.id} has no sample '${id}'.`);
}

function narrowed({ lab, parts = [], faults = [] }: Detection): Lab {
  return onlyWhere(narrowSearch(labOf(lab), ...parts), ...faults.map(({ from }) => from.at));
}

/** Returns the distinct outcomes of the fault cases. */
function outcomesOf({ places = [] }: SearchResult): string[] {
  return [...new Set(places.flatMap(({ trials }) => trials.map(({ outcome }) => outcome)))];
}

describe('a narrowed search', function () {
  this.timeout(400_000);
  /** Consecutive tests of the same lab share its servers. */
  let open: { readonly lab: Lab; readonly session: LabSession } | undefined;
  after(() => open?.session.close());

  async function search(lab: Lab, sample: string): Promise<SearchResult> {
    if (open?.lab.id !== lab.id) {
      await open?.session.close();
      const copy = { ...lab };
      open = { lab: copy, session: await testLabSession([copy], { runtime: 'processes', historyFolder }) };
      await open.session.open(lab.id, signal, () => {});
    }
    Object.assign(open.lab, lab);
    return (await runSearch({ session: open.session, signal }, lab, sampleOf(lab, sample), limits)).result;
  }

  async function assertDetects(detection: Detection, lab = narrowed(detection)): Promise<SearchResult> {
    const { sample, verdicts, faults, cause } = detection;
    const result = await search(lab, sample);
    const summary = searchSummary(result).en;
    assert.ok(result.found, summary);
    assert.ok(verdicts.includes(result.verdict.name ?? ''), `${result.verdict.name}: ${summary} ${result.file}`);
    if (faults) assert.partialDeepStrictEqual(result.faults, faults, summary);
    else assert.match(joinSentences(result.shrunk).en, cause ?? /^$/);
    return result;
  }

  it('selects only samples and parts that exist, including those of the full suite', () => {
    for (const one of [...Object.values(mechanisms), ...furtherDetections]) sampleOf(narrowed(one), one.sample);
    assert.throws(() => narrowSearch(labOf('local-message-table'), 'race'), /has no 'race'/);
  });

  for (const [mechanism, one] of quickSubset(Object.entries(mechanisms), ([name]) => !slow.includes(name)))
    it(`uses ${mechanism} to detect ${one.sample} of ${one.lab}`, () => assertDetects(one));

  for (const one of isFullSuite ? furtherDetections : [])
    it(`detects ${one.sample} of ${one.lab} and reports the cause`, () => assertDetects(one));

  itInFullSuite('lease-pause: misses an expiring counter without time skips', async () => {
    const lab = narrowSearch(labOf('lease-pause'));
    assert.ok(lab.search?.workload);
    const timeless = { ...lab, search: { ...lab.search, workload: { ...lab.search.workload, horizon: 0 } } };
    assert.equal((await search(timeless, 'searched/counter-expires-in-an-hour')).found, false);
  });

  itInFullSuite('tcc: delivers a server error to an UPDATE of a Go program', async () => {
    const lab = onlyWhere(narrowSearch(labOf('tcc'), 'error-57014', 'error-40P01'), { command: /^UPDATE/ });
    // The sample mishandles only COMMIT. A case holds only if the history contains the injected error.
    assert.deepEqual(outcomesOf(await search(lab, 'searched/commit-error-dropped')), ['holds']);
  });

  itInFullSuite('redis-lock: reaches the injection point inside a lease renewal', async () => {
    const lab = narrowSearch(labOf('redis-lock'), 'stands-still');
    const inRenewal = onlyWhere(lab, { process: 'A', command: 'GET', background: true });
    // Whether the lab's own workload exposes the bug depends on timing. The next test controls the timing.
    assert.match(outcomesOf(await search(inRenewal, 'searched/renews-in-two-steps')).join(), /broke|holds/);
  });

  const heldByTwo = { lab: 'redis-lock', verdicts: ['held-by-two'] };

  itInFullSuite('redis-lock: detects a non-atomic lease renewal', async () => {
    const faults = [faultAt('freeze', { command: 'GET', background: true })];
    await assertDetects(
      { ...heldByTwo, sample: 'searched/renews-in-two-steps', faults },
      staleHolderSearch({ renews: true }),
    );
  });

  itInFullSuite('redis-lock: detects a non-atomic release when the script cache is empty', async () => {
    const faults = [faultAt('freeze', { command: 'GET' })];
    const detection = { ...heldByTwo, sample: 'searched/does-without-its-script', faults };
    const result = await assertDetects(detection, staleHolderSearch({ renews: false }));
    assert.ok(result.found);
    assert.partialDeepStrictEqual(result.faults[0], { kind: 'restart', target: 'redis' });
    assert.deepEqual(result.places?.find(({ command }) => command === 'GET')?.behind, result.shrunk[0]);
  });

  itInFullSuite('reliable-message: injects a fault into the status check of an open transaction', async () => {
    const lab = onlyWhere(
      narrowSearch(labOf('reliable-message'), 'overtaken', 'answer-lost'),
      { during: 'order', command: 'INSERT' },
      { during: 'check', command: 'ROLLBACK' },
    );
    const { places = [] } = await search(lab, 'right/denies-and-reads-at-once');
    assert.partialDeepStrictEqual(places, [
      { command: 'ROLLBACK', trials: [{ name: 'answer-lost', outcome: 'holds' }] },
    ]);
  });

  itInFullSuite('best-effort-notification: injects a fault where the sender gives up', async () => {
    const lab = narrowSearch(labOf('best-effort-notification'), 'outage', 'dies');
    const sending = onlyWhere(lab, { command: 'notify' }, { during: 'run', command: 'UPDATE' });
    const { places = [] } = await search(sending, 'right/by-the-states-alone');
    assert.partialDeepStrictEqual(places, [{ line: { line: 33 }, trials: [{ name: 'dies', outcome: 'holds' }] }]);
  });

  itInFullSuite('best-effort-notification: accepts a sender that waits for an outage to end', async () => {
    const lab = narrowSearch(labOf('best-effort-notification'), 'outage');
    const sending = onlyAt(lab, { process: 'account-service', during: ['run'] });
    assert.deepEqual(outcomesOf(await search(sending, 'right/sits-an-outage-out')), ['holds']);
  });

  itInFullSuite('best-effort-notification: accepts a query that leaves failed work to the next query', async () => {
    const lab = onlyAt(
      narrowSearch(labOf('best-effort-notification'), 'outage', 'answer-lost'),
      { process: 'account-service', services: ['order-service'] },
      { process: 'order-service', during: ['reconcile'] },
    );
    const result = await search(lab, 'right/sits-an-outage-out');
    assert.equal(result.found, false, searchSummary(result).en);
    assert.ok(result.places?.some(({ behind }) => behind));
  });

  itInFullSuite('local-message-table: runs every script when handled messages are deleted', async () => {
    const result = await search(
      narrowSearch(labOf('local-message-table'), 'scripts'),
      'right/deletes-what-it-has-handled',
    );
    assert.ok(!result.found, searchSummary(result).en);
    assert.equal(result.untriedSituations, undefined);
  });

  itInFullSuite('zk-lock: lists a situation that no run reached, and calls the search incomplete', async () => {
    // Only B crashes in the queue, so faults at A's commands cannot reach that situation.
    const lab = onlyAt(narrowSearch(labOf('zk-lock'), 'situations'), { process: 'A' });
    const summary = searchSummary(await search(lab, 'right/event-driven')).en;
    assert.match(summary, /^Undecided\. Not tested: A client crashes while it waits behind another\. No failure/);
  });

  itInFullSuite('local-message-table: reaches a crash among blocked messages without a transaction', async () => {
    const lab = narrowSearch(labOf('local-message-table'), 'situations');
    const summary = searchSummary(await search(lab, 'right/one-statement-each')).en;
    assert.match(summary, /no failure/);
    assert.doesNotMatch(summary, /many messages of another key are blocked/);
  });

  itInFullSuite('local-message-table: restarts a consumer that crashes on a broken connection', async () => {
    // This sample does not catch errors from XACK.
    const lab = onlyWhere(narrowSearch(labOf('local-message-table'), 'answer-lost'), { command: 'XACK' });
    assert.deepEqual(outcomesOf(await search(lab, 'right/keys-side-by-side')), ['holds']);
  });
});

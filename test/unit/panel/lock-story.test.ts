import assert from 'node:assert/strict';
import { formatDuration } from '../../../src/common/text/duration.ts';
import { labs } from '../../../src/labs/index.ts';
import { differenceText } from '../../../webview/descriptions/difference-text.ts';
import { firstDifference } from '../../../webview/model/run-difference.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { storyOf } from '../../../webview/story/story.ts';
import { stringsOf } from '../../../webview/strings/strings.ts';
import { rowsAt } from '../../../webview/views/models/fenced-writes.ts';
import { mastersAt } from '../../../webview/views/models/redlock-votes.ts';
import { membersAt } from '../../../webview/views/models/replication.ts';
import { queuesAt, sessionsAt } from '../../../webview/views/models/znode-queue.ts';
import { rechecked } from '../../support/histories/recheck-recording.ts';
import { summarizedRuns } from '../../support/histories/summarized-runs.ts';

const t = stringsOf('en');

function modelOf(name: string): RunModel {
  const lab = labs.find(({ id }) => name.startsWith(`${id}/`));
  assert.ok(lab);
  const { header, events } = rechecked(lab, name).run;
  return new RunModel(header, events);
}

function decisiveStep(model: RunModel): { readonly words: string; readonly at: number } {
  const time = model.events.find(({ index }) => index === model.verdict?.summary?.decisive)?.time ?? Number.NaN;
  const step = storyOf(model).find(({ isDecisive }) => isDecisive);
  assert.ok(step && step.seen >= time, `${model.header.run} has no step for its decisive event`);
  return { words: step.text.en, at: step.seen };
}

describe("a lock run's decisive event", () => {
  for (const lab of labs.filter(({ track }) => track === 'locks')) {
    it(`has a step, at which the cards agree with the verdict, in ${lab.id}`, () => {
      for (const { name, run, verdict } of summarizedRuns(lab)) {
        if (!verdict.summary) continue;
        const model = new RunModel(run.header, run.events);
        const { at } = decisiveStep(model);
        const story = storyOf(model)
          .map(({ text }) => text.en)
          .join('\n');
        if (verdict.name === 'held-by-two') assert.match(story, /^(\w+): acquires.*while \1 still holds it$/ms, name);
        if (verdict.name === 'held-by-two') assert.ok(at <= (verdict.interval?.to ?? 0), name);
        if (verdict.name === 'stale-write') assert.match(story, /^(\w+): writes.*overwrites \1’s write$/ms, name);
        const writes = rowsAt(model, at).flatMap((row) => row.writes);
        assert.equal(
          writes.some(({ isStale }) => isStale),
          verdict.name === 'stale-write',
          name,
        );
        const outcome = {
          'late-write-refused': 'refused',
          'false-success': 'refused',
          'late-write-withheld': 'unsent',
        }[verdict.name ?? ''];
        if (outcome) assert.equal(writes.at(-1)?.outcome, outcome, name);
        const votes = mastersAt(model, at)?.candidates[0]?.votes;
        if (verdict.name === 'without-majority')
          assert.ok(verdict.sentence.en.includes(`${votes || 'none'} of the 5`), name);
        if (verdict.name?.startsWith('votes-left')) assert.ok(votes, name);
        if (verdict.name === 'refused-in-time') assert.equal(votes, 0, name);
        const woken = queuesAt(model, at)[0]?.woken.size;
        if (verdict.name === 'no-herd') assert.equal(woken, 1, name);
        if (
          verdict.name === 'thundering-herd' &&
          woken !== undefined &&
          run.events.some(({ type }) => type === 'watch')
        )
          assert.match(verdict.sentence.en, new RegExp(`woke (all )?${woken} `), name);
      }
    });
  }

  it('shows changes that the observer has not reported yet', () => {
    const failover = modelOf('redis-failover/naive/in-step');
    assert.equal(membersAt(failover, decisiveStep(failover).at).at(-1)?.role, 'primary');
    const queue = modelOf('zk-sequential-lock/naive/middle-waiter');
    assert.ok(sessionsAt(queue, 'zookeeper', decisiveStep(queue).at)[0]?.ended);
  });

  it('follows the restart of the masters that vote for the second holder', () => {
    const steps = storyOf(modelOf('redlock/reference/restarted-empty')).map(({ text }) => text.en);
    assert.match(steps.join('\n'), /redis-4, redis-5: killed.*redis-[45], redis-[45]: back up.*B: acquires/s);
  });

  it('is described by its effect', () => {
    for (const [name, words] of [
      ['redis-lock/reference/wrong-release', /^A: release deletes nothing$/],
      ['lease-pause/watchdog/slow-work', /^A: renews its lease/],
      ['redis-failover/wait/lost-lock', /^A: no replica acknowledges/],
      ['zk-sequential-lock/naive/lost-reply', /^A: creates a second znode/],
    ] as const)
      assert.match(decisiveStep(modelOf(name)).words, words);
  });
});

describe('the difference between a failing and a passing run', () => {
  function difference(lab: string, scene: string): string[] {
    const [naive, reference] = [modelOf(`${lab}/naive/${scene}`), modelOf(`${lab}/reference/${scene}`)];
    const { here, there } = firstDifference(naive, reference) ?? {};
    assert.ok(here && there);
    return [differenceText(naive, t, here), differenceText(reference, t, there)];
  }

  it('says what each release deletes', () => {
    assert.deepEqual(difference('redis-lock', 'wrong-release'), [
      'A: release deletes B’s lock',
      'A: release deletes nothing',
    ]);
  });

  it('is found even if every call returned the same result', () => {
    assert.equal(new Set(difference('redlock', 'votes-left')).size, 2);
    assert.equal(new Set(difference('idempotency', 'lost-answer')).size, 2);
  });
});

describe("a lease's expiration", () => {
  for (const name of ['redis-lock/naive/wrong-release', 'redis-lock/wrong/release-without-comparing/wrong-release']) {
    it(`is as long before the deletion in the steps as in the verdict of ${name}`, () => {
      const model = modelOf(name);
      const timeOf = (label: RegExp): number =>
        storyOf(model).find((step) => label.test(step.text.en))?.time ?? Number.NaN;
      const [expired, deleted] = [timeOf(/A: lease expires/), timeOf(/deletes B’s lock/)];
      const { en = '' } = model.verdict?.cause ?? {};
      assert.ok(en.includes(` at ${formatDuration(deleted)} deleted`), en);
      assert.ok(en.includes(`expired ${formatDuration(deleted - expired)} earlier`), `${deleted - expired}: ${en}`);
    });
  }
});

import assert from 'node:assert/strict';
import type { RunSummary } from '../../src/common/protocol/run-summary.ts';
import { applySummary } from '../../src/course/summarize-run.ts';
import { lockSummarizer } from '../../src/course/workloads/locks/summary/lock-summarizer.ts';
import { checkExclusion } from '../../src/engine/checkers/locks/exclusion/mutual-exclusion.ts';
import { checkLock } from '../../src/engine/checkers/locks/granted-and-released.ts';
import { labs } from '../../src/labs/index.ts';
import { HistoryBuilder, lockKey } from '../support/histories/history-builder.ts';
import { summarizedRuns } from '../support/histories/summarized-runs.ts';

/** A freezes, its lease expires, and B acquires the lock at 1,200 ms. */
function takeover(): HistoryBuilder {
  const builder = new HistoryBuilder('wrong-release', 'mine', ['A', 'B', 'C']);
  builder.acquire('A', 100, 100, 'a', 1000);
  builder.fault('freeze', 'A', 150, 1250);
  builder.state(null, null, undefined, 'expired', 1101);
  builder.acquire('B', 200, 1200, 'b', 1000);
  return builder;
}

function summaryOfPass(builder: HistoryBuilder): RunSummary {
  const { events } = builder.history();
  const result = checkLock(events, lockKey, checkExclusion);
  assert.equal(result.outcome, 'holds');
  const { summary } = applySummary(lockSummarizer(), events, result);
  assert.ok(summary);
  return summary;
}

describe('a lock summary', () => {
  it('explains the overlap of a client that outlives its lease without being frozen', () => {
    const builder = takeover();
    builder.release('A', 1300, 'redis.eval', 0, 'a');
    builder.state(null, null, undefined, 'expired', 2201);
    builder.acquire('C', 1210, 2250, 'c', 1000);
    builder.release('B', 2600, 'redis.eval', 0, 'b');
    builder.release('C', 2700, 'redis.eval', 1, 'c');
    const { explanation, lucky } = summaryOfPass(builder);
    assert.match(
      explanation.en,
      /A was frozen, so B acquired.*deleted nothing.*B ran past the end of its lease, so C acquired/,
    );
    assert.ok(!lucky);
  });

  it("calls a run lucky if a client deleted another's lock while nobody was waiting", () => {
    const builder = takeover();
    builder.release('A', 1300, 'redis.del', 1, 'a');
    builder.release('B', 1700, 'redis.del', 0, 'b');
    const { consequence, lucky } = summaryOfPass(builder);
    assert.match(consequence.en, /^A deleted B's lock/);
    assert.ok(lucky);
  });

  for (const lab of labs.filter(({ track }) => track === 'locks')) {
    it(`agrees with the raw history of every passing run of ${lab.id}`, () => {
      for (const { name, run, verdict } of summarizedRuns(lab)) {
        if (verdict.outcome !== 'holds') continue;
        assert.ok(verdict.summary, name);
        const { explanation, lucky } = verdict.summary;
        if (/\/(reference|right)\//.test(name)) assert.ok(!lucky, name);
        if (run.header.scene === 'lost-reply') assert.match(explanation.en, /the response never arrived/, name);
        const holding = new Set<string>();
        const overlaps: string[] = [];
        for (const event of run.events) {
          if (event.type === 'invoke' && event.operation === 'release') holding.delete(event.process);
          if (event.type === 'fault' && event.fault === 'kill') holding.delete(event.target);
          if (event.type !== 'ok' || event.operation !== 'acquire') continue;
          for (const other of holding) overlaps.push(`so ${event.process} acquired the lock before ${other}`);
          holding.add(event.process);
        }
        assert.deepEqual(explanation.en.match(/so \w+ acquired the lock before \w+/g) ?? [], overlaps, name);
      }
    });
  }
});

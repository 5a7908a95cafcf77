/** Checks the summary of every recorded run against its history and its verdict. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { RunSummary } from '../../src/common/protocol/run-summary.ts';
import { applySummary } from '../../src/course/summarize-run.ts';
import { labs } from '../../src/labs/index.ts';
import { golden, keepGolden, sameAsGolden } from '../support/golden.ts';
import { recordingsOf } from '../support/histories/recordings.ts';
import { type SummarizedRun, summarizedRuns } from '../support/histories/summarized-runs.ts';

for (const lab of labs) {
  describe(`summaries of ${lab.id}:`, () => {
    let runs: readonly SummarizedRun[] = [];

    before(() => {
      runs = summarizedRuns(lab).filter(({ verdict }) => ['holds', 'violated'].includes(verdict.outcome));
    });
    after(() => {
      runs = [];
    });

    it('exist for every built-in client, and are never lost to an exception', () => {
      for (const { name, isBuiltIn, run, verdict } of runs) {
        const { summary } = applySummary(lab.summarize, run.events.slice(0, -1), { ...verdict, summary: undefined });
        if (!verdict.incomplete && (isBuiltIn || summary)) assert.ok(verdict.summary, name);
      }
    });

    it('refer only to events and participants in the history', () => {
      for (const { name, run, verdict } of runs) {
        if (!verdict.summary) continue;
        const { decisive, evidence, missing } = verdict.summary;
        const indexes = new Set(run.events.map(({ index }) => index));
        const names = [...run.header.processes, ...run.header.services.map(({ id }) => id)];
        for (const index of [decisive ?? [], evidence, missing.map(({ after }) => after)].flat())
          assert.ok(indexes.has(index), `${name}: event ${index}`);
        for (const { from, to } of missing) assert.ok(names.includes(from) && names.includes(to), name);
        assert.doesNotMatch(format(verdict.summary), /undefined|NaN|\[object|…(?!\d)/, name);
      }
    });

    it('agree with the verdict', () => {
      for (const { name, verdict } of runs) {
        if (!verdict.summary) continue;
        const { values, missing, lucky, decisive } = verdict.summary;
        const failed = verdict.outcome === 'violated';
        if (lab.track !== 'locks')
          assert.equal(values.length > 0 && values.some(({ wrong }) => wrong) === failed, true, name);
        if (failed) assert.ok(!lucky && decisive !== undefined, name);
        else if (!lucky) assert.deepEqual(missing, [], name);
        for (const { after, expected, wrong } of values) assert.ok(!wrong || after.en !== expected.en, name);
      }
    });

    it('match summaries.txt', () => {
      const file = join(recordingsOf(lab), 'summaries.txt');
      const byText = Map.groupBy(runs, ({ verdict }) => (verdict.summary ? format(verdict.summary) : '(no summary)'));
      const text = [...byText]
        .map(
          ([words, some]) => `${some.map(({ name, verdict }) => `${name} · ${verdict.outcome}\n`).join('')}${words}\n`,
        )
        .join('\n');
      keepGolden(file, text);
      sameAsGolden(file, text, golden(file));
    });
  });
}

function format({ consequence, explanation, lucky, missing, values }: RunSummary): string {
  const lines = (['en', 'zh-cn'] as const).flatMap((language) => [
    `${lucky ? '[lucky] ' : ''}${consequence[language]}`,
    explanation[language],
    ...missing.map(({ from, to, label }) => `  missing: ${from} → ${to}: ${label[language]}`),
    ...values.map(
      ({ label, before, after, expected, wrong }) =>
        `  ${wrong ? '✗' : '✓'} ${[label, before, after, expected].map((cell) => cell[language]).join(' | ')}`,
    ),
  ]);
  return lines.join('\n');
}

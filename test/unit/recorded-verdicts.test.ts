/** Runs the checkers on recordings of real runs, which cover every scene, client and recorded sample solution. */

import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import type { Verdict } from '../../src/common/protocol/history.ts';
import type { Lab } from '../../src/course/lab.ts';
import { searchedAnswersOf, sourceOf } from '../../src/course/verification/sample-answers.ts';
import { labs } from '../../src/labs/index.ts';
import { golden, keepGolden, sameAsGolden, wordsOf } from '../support/golden.ts';
import { codesOf, isAsClaimed, type Run, recordingsOf, runsOf } from '../support/histories/recordings.ts';

for (const lab of labs) {
  describe(`recorded runs of ${lab.id}`, () => {
    let runs: readonly Run[] = [];
    const recordCommand = `npm run record -- ${lab.id}`;

    before(() => {
      runs = codesOf(lab).flatMap((code) => runsOf(lab, code));
    });

    it('are complete and up to date with the lab and its sample solutions', () => {
      assert.deepEqual(
        runs.filter(({ isCurrent }) => !isCurrent).map(nameOf),
        [],
        `To record these runs again: ${recordCommand}`,
      );
      const files = globSync(join(recordingsOf(lab), '**', '*.br')).sort();
      assert.deepEqual(files, runs.map(({ file }) => file).sort(), `To remove obsolete recordings: ${recordCommand}`);
    });

    it('are supplemented by distinct fault search samples that apply to the current solution', () => {
      const sources = searchedAnswersOf(lab).map(({ file }) => sourceOf(lab, file));
      assert.ok(sources.length > 0);
      assert.equal(new Set(sources).size, sources.length);
    });

    it('have the expected outcomes', () => {
      const others = runs.filter((run) => !isAsClaimed(run, run.judgement?.outcome));
      assert.deepEqual(others.map(headOf), []);
      const wrong = codesOf(lab).filter(({ kind }) => kind === 'wrong');
      const undetected = wrong.filter(
        ({ id }) => runs.findLast(({ code }) => code.id === id)?.judgement?.outcome === 'holds',
      );
      assert.deepEqual(
        undetected.map(({ id }) => id),
        [],
        'these incorrect sample solutions pass every scene',
      );
    });

    it('list every order that a violation mentions in its `ids`', () => {
      const incomplete = runs.filter(({ judgement }) => {
        if (judgement?.outcome !== 'violated') return false;
        // The lock labs name their key order-42.
        const orders = judgement.sentence.en.match(/\border-(?!42)\d+\b/g) ?? [];
        return orders.some((order) => !judgement.ids?.some((id) => id.includes(order)));
      });
      assert.deepEqual(incomplete.map(headOf), []);
    });

    it('produce the messages in verdicts.txt', () => {
      const file = join(recordingsOf(lab), 'verdicts.txt');
      const text = formatVerdicts(lab, runs);
      keepGolden(file, text);
      sameAsGolden(file, text, golden(file));
    });
  });
}

/** Formats the verdicts by scene. Runs with identical messages are grouped, so that rewording produces a small diff. */
function formatVerdicts({ scenes }: Lab, runs: readonly Run[]): string {
  return scenes
    .flatMap((scene) => {
      const byMessage = Map.groupBy(
        runs.filter((run) => run.scene === scene),
        ({ judgement }) => (judgement ? wordsOf(judgement) : ''),
      );
      return [...byMessage].map(([messages, some]) => `${some.map(headOf).join('')}${messages}`);
    })
    .join('\n');
}

function nameOf({ scene, code }: Run): string {
  return `${scene.id} · ${code.id}`;
}

/** Formats a run's heading, such as 'wrong-release · naive · violated · held-by-two · redis-lock/naive.ts:17'. */
function headOf(run: Run): string {
  const { outcome, name, line, ...more }: Partial<Verdict> = run.judgement ?? {};
  const where = line && `${line.file}:${line.line}`;
  return `${[nameOf(run), outcome, name ?? more.reason, where].filter(Boolean).join(' · ')}\n`;
}

/** The judges, on real runs that were recorded: of every scene, with every client and every kept answer. */

import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import type { Lab } from '../../src/course/lab.ts';
import { searchedAnswersOf, sourceOf } from '../../src/course/verification/sample-answers.ts';
import { labs } from '../../src/labs/index.ts';
import type { Verdict } from '../../src/protocol/history.ts';
import { golden, keepGolden, sameAsGolden, wordsOf } from '../support/golden.ts';
import { codesOf, isAsClaimed, type Run, recordingsOf, runsOf } from '../support/recordings.ts';

for (const lab of labs) {
  describe(`recorded runs of ${lab.id}`, () => {
    let runs: readonly Run[] = [];
    const anew = `npm run record -- ${lab.id}`;

    before(() => {
      runs = codesOf(lab).flatMap((code) => runsOf(lab, code));
    });

    it('are all there, of the lab and the answers as they are now', () => {
      assert.deepEqual(runs.filter(({ isCurrent }) => !isCurrent).map(nameOf), [], `To record these anew: ${anew}`);
      const files = globSync(join(recordingsOf(lab), '**', '*.br')).sort();
      assert.deepEqual(files, runs.map(({ file }) => file).sort(), `To remove what is no more: ${anew}`);
    });

    it('leave answers to the search that are changes of the solution as it is now', () => {
      const sources = searchedAnswersOf(lab).map(({ file }) => sourceOf(lab, file));
      assert.ok(sources.length > 0);
      assert.equal(new Set(sources).size, sources.length);
    });

    it('come to what is said of the code', () => {
      const others = runs.filter((run) => !isAsClaimed(run, run.judgement?.outcome));
      assert.deepEqual(others.map(headOf), []);
      const wrong = codesOf(lab).filter(({ kind }) => kind === 'wrong');
      const unseen = wrong.filter(
        ({ id }) => runs.findLast(({ code }) => code.id === id)?.judgement?.outcome === 'holds',
      );
      assert.deepEqual(
        unseen.map(({ id }) => id),
        [],
        'no scene calls these wrong',
      );
    });

    it('are told in the words of verdicts.txt', () => {
      const file = join(recordingsOf(lab), 'verdicts.txt');
      const text = wordsIn(lab, runs);
      keepGolden(file, text);
      sameAsGolden(file, text, golden(file));
    });
  });
}

/** Scene by scene, and what is said alike of several runs once: so a word that changes makes few lines in a diff. */
function wordsIn({ scenes }: Lab, runs: readonly Run[]): string {
  return scenes
    .flatMap((scene) => {
      const alike = Map.groupBy(
        runs.filter((run) => run.scene === scene),
        ({ judgement }) => (judgement ? wordsOf(judgement) : ''),
      );
      return [...alike].map(([words, some]) => `${some.map(headOf).join('')}${words}`);
    })
    .join('\n');
}

function nameOf({ scene, code }: Run): string {
  return `${scene.id} · ${code.id}`;
}

/** 'wrong-release · naive · violated · held-by-two · redis-lock/naive.ts:17' */
function headOf(run: Run): string {
  const { outcome, name, line, ...more }: Partial<Verdict> = run.judgement ?? {};
  const where = line && `${line.file}:${line.line}`;
  return `${[nameOf(run), outcome, name ?? more.reason, where].filter(Boolean).join(' · ')}\n`;
}

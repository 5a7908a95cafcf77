import assert from 'node:assert/strict';
import { join } from 'node:path';
import fc from 'fast-check';
import { hintsFor, solutionFor } from '../../../../src/common/course/exercise-hints.ts';
import { labsFolder } from '../../../../src/common/platform/package-paths.ts';
import { exerciseLanguages } from '../../../../src/common/protocol/exercise-languages.ts';
import { catalogueOf } from '../../../../src/course/catalogue.ts';
import { documentPath, readDocument } from '../../../../src/course/documents/read-document.ts';
import { hintCode, solutionCode } from '../../../../src/course/exercises/solution-code.ts';
import { labs } from '../../../../src/labs/index.ts';

const catalogue = await catalogueOf(labs);
const inAllLanguages = [
  'redis-lock',
  'lease-pause',
  'zk-sequential-lock',
  'two-phase-commit',
  'saga',
  'local-message-table',
  'idempotency',
];
const comments = /(?:^[ \t]*(?:\/\/|#).*\n)+/gm;

describe('solutions in Go, Java and Python', () => {
  it('extracts overlapping hint regions and hides their markers', () => {
    const hintsOfLine = fc.subarray([1, 2, 12]);
    const property = fc.property(fc.array(hintsOfLine, { minLength: 1 }), (lines) => {
      const source = lines.flatMap((hints, i) => [
        ...hints.filter((hint) => !lines[i - 1]?.includes(hint)).map((hint) => `\t// hint ${hint}`),
        `\tstep(${i})`,
        ...hints.filter((hint) => !lines[i + 1]?.includes(hint)).map((hint) => `\t// end hint ${hint}`),
      ]);
      assert.equal(solutionCode(source.join('\n'), 'en', 'a.go'), lines.map((_, i) => `\tstep(${i})`).join('\n'));
      for (const hint of [1, 2, 12]) {
        const expected = lines.flatMap((hints, i) => (hints.includes(hint) ? `step(${i})` : []));
        assert.deepEqual(hintCode(source.join('\n'), hint, 'en', 'a.go')?.split(/\n+/) ?? [], expected);
      }
    });
    fc.assert(property, { seed: 49 });
  });

  for (const { id, exercise } of catalogue) {
    for (const { language, solution, examples } of exercise.languages) {
      const file = `exercise${exerciseLanguages[language].extension}`;
      if (language !== 'java' && !inAllLanguages.includes(id)) continue;

      it(`${id} has a ${language} solution with bilingual comments, and its hints use that solution`, async () => {
        assert.equal(solutionFor(exercise, file), `${id}/solution${exerciseLanguages[language].extension}`);
        const read = (each) => readDocument(join(labsFolder, '..'), documentPath(solution), each);
        const [english, chinese] = [await read('en'), await read('zh-cn')];
        assert.doesNotMatch(english, /zh-cn|\p{Script=Han}|hint \d/u);
        for (const block of chinese.match(comments) ?? []) assert.match(block, /\p{Script=Han}/u);
        // A history's line numbers apply to both texts.
        const codeOf = (shown) => shown.replace(comments, (block) => block.replace(/.+/g, ''));
        assert.equal(codeOf(chinese), codeOf(english));
        assert.deepEqual(
          examples.map((example) => example !== null),
          exercise.hints.map(({ en }) => en.includes('```ts')),
        );
        for (const hint of hintsFor(exercise, file))
          assert.doesNotMatch(hint.en + hint['zh-cn'], /```ts|no \w+ solution/);
      });
    }
  }

  it('says that the code is TypeScript if there is no solution in the language', () => {
    const { exercise } = catalogue.find(({ id }) => id === 'tcc');
    assert.equal(solutionFor(exercise, 'exercise.py'), undefined);
    const hint = hintsFor(exercise, 'exercise.py').find(({ en }) => en.includes('```ts'));
    assert.match(hint.en, /no Python solution, so this code is in TypeScript/);
    assert.match(hint['zh-cn'], /没有 Python 参考答案/);
    assert.deepEqual(hintsFor(exercise, 'tcc.TS'), exercise.hints);
  });
});

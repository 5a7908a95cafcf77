import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { builtInClient } from '../../src/common/course/client-choices.ts';
import { marksAt } from '../../src/common/course/lesson-code.ts';
import { answerOf, lessonSteps } from '../../src/common/course/lesson-steps.ts';
import { exerciseLanguageIds } from '../../src/common/protocol/exercise-languages.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import { readLabFile } from '../../src/course/documents/read-document.ts';
import { findClient } from '../../src/course/lookup.ts';
import { labs } from '../../src/labs/index.ts';
import { codesOf, runsOf } from '../support/histories/recordings.ts';

/** A learner reads and types a patch, so it adds and removes at most this many lines. */
const maxChangedLines = 60;
/** Marks that are further apart do not fit in the editor at a window height of 720 pixels, once long lines wrap. */
const maxMarkedSpan = 18;

const languagesOf = (info, client) => ['typescript', ...Object.keys(builtInClient(info, client).ports)];

describe('The last lesson on transactions', () => {
  it('asks for each of the six patterns once', async () => {
    const last = labs.findLast(({ track }) => track === 'transactions');
    const { patterns, situations } = (await describeLab(last)).lesson.recap.choice;
    assert.equal(situations.length, 6);
    assert.deepEqual(situations.map(({ answer }) => answer).sort(), Object.keys(patterns).sort());
  });
});

for (const lab of labs) {
  describe(`The lesson of ${lab.id}`, () => {
    const recorded = (client, scene) => {
      const code = codesOf(lab).find(({ id }) => id === client);
      return runsOf(lab, { ...code, scenes: lab.scenes.filter(({ id }) => id === scene) })[0].judgement;
    };

    it('requires only earlier labs, and draws only its own participants', async () => {
      const { requires, core, idea } = (await describeLab(lab)).lesson;
      for (const id of requires) {
        const required = labs.slice(0, labs.indexOf(lab)).find((other) => other.id === id);
        assert.ok(required, id);
        if (core) assert.ok((await describeLab(required)).lesson.core, `${id} is not on the core path`);
      }
      const { participants, steps } = idea.diagram;
      assert.deepEqual(new Set(steps.flatMap(({ from, to = from }) => [from, to])), new Set(participants));
    });

    it('asks questions that the recorded runs answer', async () => {
      for (const { id, lesson } of (await describeLab(lab)).scenes) {
        const verdict = recorded(lesson.client, id);
        assert.notEqual(answerOf(lesson, verdict), undefined, `${id}: ${verdict.name ?? verdict.outcome}`);
        const results = lesson.options.flatMap(({ when = [] }) => when);
        assert.equal(new Set(results).size, results.length, `${id}: two options claim the same result`);
      }
    });

    it('marks a few lines for each scene and challenge, in every language of its client', async () => {
      const info = await describeLab(lab);
      const steps = [
        ...info.scenes.map(({ id, lesson }) => ({ id, ...lesson })),
        ...(info.challenges ?? []).map(({ id, client }) => ({ id, client, marks: info.lesson.challenges[id] })),
      ];
      for (const { id, client, marks } of steps) {
        if (info.lesson.core || lab.id === 'tcc') assert.ok(languagesOf(info, client).includes('java'), id);
        assert.deepEqual(marks.map(({ language }) => language).sort(), languagesOf(info, client).sort(), id);
        for (const { file, language, ranges } of marks) {
          if (language !== 'typescript') assert.equal(file, builtInClient(info, client).ports[language]);
          const span = Math.max(...ranges.flat()) - Math.min(...ranges.flat()) + 1;
          assert.ok(span > 0 && span <= maxMarkedSpan, `${id} spans ${span} lines of ${file}`);
        }
      }
    });

    it('shows the code that runs at every scene and fix, which is never the complete solution', async () => {
      const info = await describeLab(lab);
      for (const { id, scene, client } of lessonSteps(info).filter(({ scene }) => scene)) {
        for (const wanted of exerciseLanguageIds) {
          const { file, language, ranges } = marksAt(info, { scene, client }, wanted);
          assert.ok(ranges.length > 0 && !/\/solution\.\w+$/.test(file), `${id} in ${language}`);
          assert.equal(dirname(file), dirname(findClient(lab, client).file), `${id} in ${language}`);
        }
      }
    });

    it('shows its code with comments in one language, on the same lines', async () => {
      const { clients, scenes } = await describeLab(lab);
      const marked = scenes.flatMap(({ lesson }) => [
        ...lesson.marks.map(({ file }) => file),
        ...(lesson.fix?.diffs ?? []).map(({ after }) => after),
      ]);
      for (const file of new Set([...marked, ...clients.flatMap(({ ports }) => Object.values(ports))])) {
        const read = async (language) => (await readLabFile(file, language)).split('\n');
        const [en, zh] = [await read('en'), await read('zh-cn')];
        const isComment = (line) => /^\s*(\/\/|\/?\*+|#) \S/.test(line);
        const hasHan = (line) => /\p{Script=Han}/u.test(line);
        assert.deepEqual(
          zh.map((line) => isComment(line) || line),
          en.map((line) => isComment(line) || line),
          file,
        );
        assert.deepEqual([...en.filter(hasHan), ...zh.filter((line) => isComment(line) && !hasHan(line))], [], file);
      }
    });

    it('shows each failure, with a short patch in every language of the failing client', async () => {
      const info = await describeLab(lab);
      for (const [i, { id, lesson, beyond, extra }] of info.scenes.entries()) {
        if (extra && !lesson.fix) continue;
        const fails = Object.values(lab.scenes[i].expect).includes('violated');
        assert.equal(recorded(lesson.client, id).outcome, fails ? 'violated' : 'holds', id);
        const { diffs = [], stillFails } = lesson.fix ?? {};
        assert.deepEqual(
          new Set(diffs.map(({ language }) => language)),
          new Set(fails && !beyond ? languagesOf(info, lesson.client) : []),
          id,
        );
        if (stillFails) assert.ok(info.scenes.findIndex((scene) => scene.id === stillFails) > i, id);
        for (const [language, own] of Map.groupBy(diffs, (diff) => diff.language)) {
          const changed = own.flatMap(({ hunks }) =>
            hunks.en.flatMap(({ lines }) => lines.filter((line) => line[0] !== ' ')),
          );
          assert.ok(changed.length <= maxChangedLines, `${id} changes ${changed.length} lines in ${language}`);
        }
      }
    });

    it('displays patches that turn the displayed code into the code that runs', async () => {
      const { scenes } = await describeLab(lab);
      for (const { before, after, hunks } of scenes.flatMap(({ lesson }) => lesson.fix?.diffs ?? [])) {
        for (const language of ['en', 'zh-cn'] as const) {
          const typed = (await readLabFile(before, language)).split('\n');
          for (const { oldStart, lines } of hunks[language].toReversed()) {
            const without = (sign) => lines.filter((line) => line[0] !== sign).map((line) => line.slice(1));
            assert.deepEqual(typed.splice(oldStart - 1, without('+').length, ...without('-')), without('+'), before);
          }
          assert.equal(typed.join('\n'), await readLabFile(after, language));
        }
      }
    });
  });
}

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fixAt, isSolutionFile, marksAt } from '../../src/common/course/lesson-code.ts';
import { answerOf, lessonSteps } from '../../src/common/course/lesson-steps.ts';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { solutionClient } from '../../src/common/protocol/client-ids.ts';
import { exerciseLanguageIds } from '../../src/common/protocol/exercise-languages.ts';
import { describeLab } from '../../src/course/catalogue.ts';
import { documentPath, readDocument } from '../../src/course/documents/read-document.ts';
import { labs } from '../../src/labs/index.ts';
import { codesOf, runsOf } from '../support/histories/recordings.ts';

/** A longer diff does not fit in the panel. */
const maxDiffLines = 18;
/** Marks that are further apart do not fit in the editor at a window height of 720 pixels, once long lines wrap. */
const maxMarkedSpan = 18;

const languagesOf = ({ clients }, client) => [
  'typescript',
  ...Object.keys(clients.find(({ id }) => id === client).ports),
];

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
          if (language !== 'typescript')
            assert.equal(file, info.clients.find((one) => one.id === client).ports[language]);
          const span = Math.max(...ranges.flat()) - Math.min(...ranges.flat()) + 1;
          assert.ok(span > 0 && span <= maxMarkedSpan, `${id} spans ${span} lines of ${file}`);
        }
      }
    });

    it('has something other than the complete solution to show in every scene and fix', async () => {
      const info = await describeLab(lab);
      for (const { id, scene, client } of lessonSteps(info).filter(({ scene }) => scene)) {
        for (const language of exerciseLanguageIds) {
          const at = { scene, client };
          const file = fixAt(info, at, language) ? '' : marksAt(info, at, language).file;
          assert.ok(!isSolutionFile(file), `${id} in ${language}`);
        }
      }
    });

    it('shows its code with comments in one language, on the same lines', async () => {
      const { clients, scenes } = await describeLab(lab);
      const marked = scenes.flatMap(({ lesson }) => lesson.marks.map(({ file }) => file));
      for (const file of new Set([...marked, ...clients.flatMap(({ ports }) => Object.values(ports))])) {
        const read = async (language) =>
          (await readDocument(dirname(labsFolder), documentPath(file), language)).split('\n');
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

    it('shows each failure, with a short fix in every language of the failing client', async () => {
      const info = await describeLab(lab);
      const written = JSON.parse(readFileSync(join(labsFolder, lab.id, 'lesson.json'), 'utf8'));
      for (const [i, { id, lesson, beyond, extra }] of info.scenes.entries()) {
        if (extra && !lesson.fix) continue;
        const languages = languagesOf(info, lesson.client);
        assert.deepEqual(
          Object.keys(written.scenes[id].fix?.changes ?? {}).filter((one) => !languages.includes(one)),
          [],
          id,
        );
        const { expect } = lab.scenes[i];
        const fails = Object.values(expect).includes('violated');
        assert.equal(expect[lesson.client], fails ? 'violated' : 'holds', id);
        const diffs = lesson.fix?.diffs ?? [];
        assert.deepEqual(
          diffs.map(({ language }) => language),
          fails && !beyond ? languages : [],
          id,
        );
        for (const { language, hunks } of diffs) {
          const lines = hunks.en.flatMap((hunk) => hunk.lines);
          assert.ok(
            lines.some((line) => line.startsWith('+')),
            `${id} adds nothing in ${language}`,
          );
          assert.ok(lines.length <= maxDiffLines, `${id} has ${lines.length} lines in ${language}`);
        }
        if (lesson.fix) assert.equal(recorded(lesson.fix.client ?? solutionClient, id)?.outcome, 'holds', id);
      }
    });
  });
}

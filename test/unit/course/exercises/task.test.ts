import assert from 'node:assert/strict';
import { globSync, readdirSync } from 'node:fs';
import { extname, join } from 'node:path';
import { labsFolder } from '../../../../src/common/platform/package-paths.ts';
import type { Language } from '../../../../src/common/text/text.ts';
import { projectLayouts } from '../../../../src/common/workspace/exercise-projects.ts';
import { describeLab } from '../../../../src/course/catalogue.ts';
import { readLabFile } from '../../../../src/course/documents/read-document.ts';
import { commentsIn } from '../../../../src/course/exercises/comment-language.ts';
import { readSource, withClientCode } from '../../../../src/course/exercises/starter-client.ts';
import { starterProject } from '../../../../src/course/exercises/starter-code.ts';
import { asComment, taskOf, typeScriptStarter } from '../../../../src/course/exercises/task.ts';
import { labs } from '../../../../src/labs/index.ts';

const languages = ['en', 'zh-cn'] as const;

/** Returns the file that the learner edits. */
function starterOf(source: string, comments: Language): string {
  const project = starterProject(source, labsFolder, comments);
  if (!project) return typeScriptStarter(source, labsFolder, comments);
  return project.files.get(projectLayouts[project.language].exercise) ?? '';
}

/** Returns the code, quoted values and limits in a task, none of which a translation changes. */
function factsIn(task: string): string[] {
  const facts = task.replace(/(\d)\s+(m?s)\b/g, '$1 $2').match(/`[^`]+`|(?<!\w)'[\w -]+'|\d[\d.]* m?s\b|\d{2,}/g);
  return [...new Set(facts)].sort();
}

const typeScriptTerms = /\b(ioredis|AbortSignal|[Pp]romise|async|await|throws?|validUntil|performance\.now)\b|抛/;
const ruleTerms =
  /\b(must|should|do not|have to|at (most|least)|in time|only if)\b|必须|不能|不得|不要|最多|至少|及时/i;

describe("a lab's task", () => {
  for (const lab of labs) {
    const file = join(labsFolder, lab.exercise.file);
    const sources = globSync(join(labsFolder, lab.id, 'exercise.*'));

    it(`is the same in every programming language, in the CLI and in the panel: ${lab.id}`, async () => {
      const { exercise } = await describeLab(lab);
      for (const language of languages) {
        const task = taskOf(file, labsFolder, language);
        assert.equal(exercise.task?.[language], task);
        assert.doesNotMatch(task, /zh-cn|^rules /m);
        if (sources.length > 1) assert.doesNotMatch(task, typeScriptTerms);
        for (const source of sources) {
          const starter = starterOf(source, language);
          for (const paragraph of task.split('\n\n')) {
            const comment = asComment(paragraph, extname(source) === '.py' ? '#' : '//');
            assert.ok(starter.includes(`${comment}\n`), `${source} lacks this part of the task:\n${paragraph}`);
          }
        }
      }
    });

    it(`has the same names and limits in English and Chinese: ${lab.id}`, () => {
      const [english = '', chinese = ''] = languages.map((language) => taskOf(file, labsFolder, language));
      assert.deepEqual(factsIn(chinese), factsIn(english));
      assert.equal(chinese.split('\n\n').length, english.split('\n\n').length, 'The paragraphs differ.');
    });

    it(`has no rule in a comment that only one programming language gets: ${lab.id}`, () => {
      for (const source of sources) {
        for (const language of languages) {
          const own = source === file ? withClientCode(file) : readSource(source);
          const code = commentsIn(own, language, source).replace(/(?:^\/\/.*\n)+\/\/rules .*/m, '');
          for (const comment of code.match(/^\s*(?:\/\/|\/\*\*|\*|#) .*/gm) ?? [])
            assert.doesNotMatch(comment, ruleTerms, `Move this rule from ${source} to the task: ${comment}`);
        }
      }
    });
  }

  it("comes with its starter client's code, without the comments that describe the flaw", async () => {
    const statements = (code: string): string[] => code.match(/(?<=^ *(?:export )?)(?!export |\/[/*])\S.*/gm) ?? [];
    const generated = labs.flatMap((lab) => {
      const [, client] = /^export .* from '\.\/(.+)\.ts'/m.exec(readSource(join(labsFolder, lab.exercise.file))) ?? [];
      return client ? { lab, client } : [];
    });
    assert.ok(generated.length > 0);
    for (const { lab, client } of generated) {
      assert.equal(client, lab.starter ?? 'naive');
      const file = join(labsFolder, lab.exercise.file);
      const code = readSource(join(labsFolder, lab.id, `${client}.ts`));
      for (const words of readSource(file).match(/(?<=^\/\/omit ).+/gm) ?? []) assert.ok(code.includes(words), words);
      // Stored histories cite the lines of the complete file.
      assert.deepEqual(statements(await readLabFile(lab.exercise.file)), statements(code));
      for (const language of languages) {
        const starter = typeScriptStarter(file, labsFolder, language);
        assert.deepEqual(statements(starter), statements(code));
        assert.doesNotMatch(starter, /\/\/omit|from '\.|\*\/\n(export|const lock)/);
      }
    }
  });

  it('ends with the general rules, and every file of shared rules is used', () => {
    const used = labs.map(({ exercise }) =>
      /^\/\/rules (.+)/m.exec(readSource(join(labsFolder, exercise.file)))?.[1]?.split(' '),
    );
    assert.deepEqual(new Set(used.map((names) => names?.at(-1))), new Set(['general']));
    const files = readdirSync(join(labsFolder, 'frames', 'rules'));
    assert.deepEqual(new Set(used.flat().map((name) => `${name}.txt`)), new Set(files));
  });
});

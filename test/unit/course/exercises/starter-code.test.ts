import assert from 'node:assert/strict';
import { join } from 'node:path';
import { takesPrograms } from '../../../../scripts/generate/operations-table.ts';
import { labsFolder } from '../../../../src/common/platform/package-paths.ts';
import { projectLayouts } from '../../../../src/common/workspace/exercise-projects.ts';
import { starterProject } from '../../../../src/course/exercises/starter-code.ts';
import { labs } from '../../../../src/labs/index.ts';

function starter(lab, extension, comments = 'en') {
  const { language, files } = starterProject(join(labsFolder, lab, `exercise${extension}`), labsFolder, comments);
  const { exercise, support } = projectLayouts[language];
  assert.doesNotMatch(files.get(exercise), /System\.in|stdin|Stdin/, "The learner's file has protocol code.");
  return `${files.get(exercise)}\n${files.get(support)}`;
}

const comments = /(?:^[ \t]*(?:\/\/|#).*\n)+/gm;

describe('starter code in Go, Java and Python', () => {
  for (const { id, scenes } of labs.filter(takesPrograms)) {
    it(`describes the ${id} task in English and Chinese, and includes every required operation`, () => {
      const parts = scenes.flatMap(({ processes }) =>
        processes.flatMap(({ file, runs }) => (!file && 'part' in runs ? runs : [])),
      );
      for (const extension of id === 'xa' ? ['.java'] : ['.go', '.java', '.py']) {
        const [english, chinese] = [starter(id, extension), starter(id, extension, 'zh-cn')];
        assert.match(english, /^(\/\/|#) [A-Z]/);
        assert.doesNotMatch(english, /zh-cn|\p{Script=Han}|(\/\/|#) ?use [a-z ]+\n|ioredis|resolves? to/u);
        for (const block of chinese.match(comments) ?? []) assert.match(block, /\p{Script=Han}/u);
        const code = english.replace(comments, '');
        assert.equal(chinese.replace(comments, ''), code);
        for (const { part, operations } of parts)
          for (const operation of operations) assert.match(code, new RegExp(`${part}.*"${operation}"`));
      }
    });
  }
});

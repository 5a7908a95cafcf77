import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { explainVerdict } from '../../../src/course/explain-verdict.ts';
import { codeOf } from '../../../src/course/lookup.ts';
import { withCallers } from '../../../src/course/supplied-helpers.ts';
import { twoPhaseCommit as lab } from '../../../src/labs/two-phase-commit/lab.ts';
import { rechecked } from '../../support/histories/recheck-recording.ts';

describe('the blamed line of a transaction that stays prepared', () => {
  const code = codeOf(lab, 'naive', undefined);
  for (const scene of lab.scenes.filter(({ expect }) => expect.naive === 'violated')) {
    it(`is the recovery that sent nothing in ${scene.id}`, () => {
      const { events } = rechecked(lab, `${lab.id}/naive/${scene.id}`).run;
      const verdict = { ...events.at(-1), line: undefined, ...scene.check(events) };
      const { line } = explainVerdict({}, { events, verdict }, scene, code);
      assert.match(readFileSync(code.file, 'utf8').split('\n')[(line?.line ?? 0) - 1] ?? '', /async recover\(/);
    });
  }
});

describe('the line of a command in a single-file exercise', () => {
  const sources = {
    java: 'return statement.executeUpdate();\r\nsession.update("DELETE FROM payment");\r\n',
    py: '    return connection.execute(statement, values)\ndatabase.execute("DELETE FROM payment")\n',
  };
  for (const [language, source] of Object.entries(sources))
    it(`is the caller of a helper that the ${language} exercise supplied`, () => {
      const file = `/exercises/tcc.${language}`;
      const stack = [1, 2].map((line) => ({ file, line }));
      const [command] = withCallers([{ type: 'invoke', line: stack[0], stack }], file, source);
      assert.deepEqual(command, { type: 'invoke', line: stack[1], stack: [stack[1]] });
    });
});

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { parseProblems } from '../../../scripts/lint/check.ts';
import { exemptFiles } from '../../../scripts/lint/source-files.ts';
import { root } from '../../../scripts/setup/project-paths.ts';

describe('linting Java, Python and Go', () => {
  it('exempts only files that exist', () => {
    assert.ok(exemptFiles.has('src/labs/redis-lock/exercise.java'));
    assert.deepEqual(
      [...exemptFiles].filter((file) => !existsSync(join(root, file))),
      [],
    );
  });

  it("reads the file, line and message from each tool's output", () => {
    const problem = fc.record({
      file: fc.stringMatching(/^(C:\/|\/)?(\w[\w -]{0,8}\/){0,3}\w{1,8}\.(go|java|py)$/),
      line: fc.integer({ min: 1, max: 9999 }),
      message: fc.oneof(fc.string(), fc.constant('also declared at other.go:3:1: here')),
    });
    const printed = fc.record({
      problem,
      prefix: fc.constantFrom('', './', '[ERROR] ', 'vet: ./'),
      column: fc.constantFrom('', ':12'),
      separator: fc.constantFrom('/', '\\'),
      newline: fc.constantFrom('\n', '\r\n'),
    });
    fc.assert(
      fc.property(fc.array(printed), (entries) => {
        const lines = entries.map(
          ({ problem: { file, line, message }, prefix, column, separator, newline }) =>
            `${prefix}${file.replaceAll('/', separator)}:${line}${column}: ${message}${newline}`,
        );
        assert.deepEqual(
          parseProblems(`Starting audit...\n${lines.join('')}Found 2 errors in 1 file\n`),
          entries.map(({ problem }) => ({ ...problem })),
        );
      }),
      { seed: 49 },
    );
  });
});

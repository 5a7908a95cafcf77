import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';
import { failureKinds, kindOf } from '../../src/common/verdicts/failure-kinds.ts';

function matchesIn(files: string[], pattern: RegExp): string[] {
  return globSync(files, { cwd: root }).flatMap((file) =>
    Array.from(readFileSync(join(root, file), 'utf8').matchAll(pattern), ([, match = '']) => match),
  );
}

describe('the kinds of failure', () => {
  it('cover every violation that a checker names or a recording contains', () => {
    const sources = ['src/{course/workloads,course/workspace-labs,labs,engine,break-my-service}/**/*.ts'];
    const expressions = [
      ...matchesIn(sources, /outcome: 'violated'(?: as const)?,\s+name: ([^,]+)/g),
      ...matchesIn(sources, /\b(?:violation|violated|broken|excess)\(\s*(?:events,\s*)?([^,]+),/g),
      ...matchesIn(sources, /const name = ([^;]+);(?:\s+const [^;]+;)*\s+return violated\(name/g),
    ];
    // A literal that follows `===` is a condition, not a name.
    const named = expressions.flatMap((code) =>
      Array.from(code.matchAll(/(?<!== )'([a-z][a-z-]+)'/g), ([, name]) => name),
    );
    const recorded = matchesIn(['test/fixtures/labs/*/recorded/verdicts.txt'], /· violated · (\S+)/g);
    assert.ok(named.length > 40 && recorded.length > 40);
    const missing = [...new Set([...named, ...recorded])].filter((name) => !kindOf({ name }));
    assert.deepEqual(missing, [], 'Add these names to src/common/verdicts/failure-kinds.ts.');
  });

  it('list each name once', () => {
    const names = Object.values(failureKinds).flat();
    assert.equal(new Set(names).size, names.length);
  });
});

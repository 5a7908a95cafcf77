import assert from 'node:assert/strict';
import { realpath, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { formatLines } from '../../../../src/cli/output/output.ts';
import { formatSearch } from '../../../../src/cli/output/search-result.ts';
import { labsFolder } from '../../../../src/common/platform/package-paths.ts';
import { coverageToShow } from '../../../../src/common/protocol/code-coverage.ts';
import { probeFunction } from '../../../../src/common/protocol/coverage-probes.ts';
import { CodeCoverage } from '../../../../src/engine/coverage/code-coverage.ts';
import { coverageLimits, instrumentProgram } from '../../../../src/engine/coverage/instrumented-program.ts';
import { RunCoverage } from '../../../../src/engine/coverage/run-coverage.ts';
import { editorPaths } from '../../../../src/extension/editor/editor-paths.ts';
import { scratchFolder } from '../../../support/scratch-folder.ts';

const source = `try {
  if (fails) throw 1;
  // A comment is not executable.
  String(
    'after',
  );
} catch {}
Promise.resolve().catch(() => false);
`;

describe('code coverage', () => {
  const scratch = scratchFolder();

  async function run(code: string, fails: boolean): Promise<{ coverage: RunCoverage }> {
    const coverage = new RunCoverage(await instrumentProgram([await scratch.write('a/lock.js', code)], labsFolder));
    const probe = (index: number): void => coverage.record(index, 'A', 0);
    runInNewContext(
      Object.values(coverage.program.sources)
        .map(({ code }) => code)
        .join(''),
      { fails, [probeFunction]: probe },
    );
    return { coverage };
  }

  function combine(...runs: { coverage?: RunCoverage }[]) {
    const coverage = new CodeCoverage();
    for (const one of runs) coverage.record(one);
    return coverage.result.coverage;
  }

  it('reports empty catch clauses, callbacks and the statements after a throw, until some run executes them', async () => {
    const [passing, throwing] = [await run(source, false), await run(source, true)];
    const file = (await realpath(scratch.path('a/lock.js'))).replaceAll('\\', '/');
    assert.deepEqual(combine(passing)?.files, [{ file, unexecuted: [7], partial: [2, 8] }]);
    assert.deepEqual(combine(throwing)?.files, [{ file, unexecuted: [4, 5], partial: [8] }]);
    assert.deepEqual(combine(passing, throwing), {
      lines: { executed: 6, total: 6 },
      branches: { executed: 7, total: 8 },
      files: [{ file, unexecuted: [], partial: [8] }],
    });
    assert.equal(passing.coverage.program, throwing.coverage.program, 'the file should be instrumented only once');
  });

  it('reports nothing if no run was measured or the file changed between runs', async () => {
    assert.equal(combine({}), undefined);
    assert.equal(combine(await run(source, false), await run(`\n${source}`, false)), undefined);
  });

  it('follows import cycles, and skips files that are missing, invalid or too large', async () => {
    await scratch.write('invalid.ts', 'if (');
    await scratch.write('large.ts', 'f();'.repeat(coverageLimits.branches));
    const cycle = await scratch.write('cycle.ts', "export * from './main.ts'; f();");
    const imports = ['missing', 'invalid', 'large', 'cycle'].map((name) => `import './${name}.ts';`);
    const main = await scratch.write('main.ts', `${imports.join('')} f();`);
    const { sources } = await instrumentProgram([main], labsFolder);
    assert.deepEqual(Object.keys(sources), [await realpath(main), await realpath(cycle)]);
  });

  it("uses the editor's paths in a workspace that is reached through a symbolic link @posix", async () => {
    const report = combine(await run(source, false));
    assert.ok(report);
    await symlink(scratch.path('a'), scratch.path('link'), 'junction');
    const mine = scratch.path('link/lock.js');
    assert.equal(editorPaths([scratch.path('link')])(report).files[0]?.file, mine);
  });

  it('appears in the CLI with a caveat for an incomplete search, and is hidden after a failure', async () => {
    const coverage = combine(await run(source, true));
    const subject = { lab: 'redis-lock', client: 'mine', runtime: 'processes' };
    const { lines, json } = formatSearch(subject, { found: false, seed: 1, tries: 1, ms: 1, coverage });
    assert.match(
      formatLines(lines),
      /4 of 6 executable lines\. The search is incomplete.*\n +Never executed: .*lock\.js:4–5\n +Partly executed: .*lock\.js:8\n/,
    );
    assert.partialDeepStrictEqual(json, { coverage });
    assert.equal(coverageToShow({ found: true, coverage }), undefined);
  });
});

describe('an instrumented TypeScript module', () => {
  it('reaches the clients without its types, so that they do not load the compiler', async () => {
    const { sources } = await instrumentProgram([join(labsFolder, 'redis-lock', 'solution.ts')], labsFolder);
    const [{ code, isStripped }] = Object.values(sources);
    assert.equal(isStripped, true);
    assert.doesNotMatch(code, /LockFactory/);
  });
});

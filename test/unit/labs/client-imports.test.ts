/**
 * Client processes load lab code without bundling it. The build copies only `labs/` and `patterns/`, so client code
 * must not import from other folders.
 */
import assert from 'node:assert/strict';
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { labs } from '../../../src/labs/index.ts';

/** Every file that a lab starts in a client process, relative to the labs folder. */
const clientFiles = labs.flatMap(({ clients, exercise, scenes, search }) => {
  const participants = [...scenes, search].flatMap((run) => run?.processes ?? []);
  return [exercise.solution, ...[exercise, ...clients, ...participants].flatMap(({ file }) => file ?? [])];
});

/**
 * Returns the transitive run-time imports of the given lab files, including packages. File paths are relative to
 * `src/`.
 */
async function loadedBy(files: readonly string[]): Promise<string[]> {
  const { metafile } = await build({
    absWorkingDir: dirname(labsFolder),
    entryPoints: [...new Set(files)].map((file) => join(labsFolder, file)),
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    // This option treats `import { type T }` as a run-time import, as Node's type stripping does.
    tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
    metafile: true,
    write: false,
    outdir: 'unused',
  });
  return Object.entries(metafile.inputs).flatMap(([file, { imports }]) => [file, ...imports.map(({ path }) => path)]);
}

const isMissingFromBuild = (path: string): boolean => !isBuiltin(path) && !/^(labs\/[^/]+|patterns)\//.test(path);

describe('run-time imports of client code', () => {
  it('are limited to lab folders, patterns and Node modules', async () => {
    const loaded = await loadedBy(clientFiles);
    for (const file of ['labs/cap-consul/operator.ts', 'labs/split-system/tables.ts', 'patterns/redis-lock.ts'])
      assert.ok(loaded.includes(file), `${file} was not examined`);
    assert.deepEqual(loaded.filter(isMissingFromBuild), []);
  });

  it('are reported when they reach a workload', async () => {
    const missing = (await loadedBy(['tcc/lab.ts'])).filter(isMissingFromBuild);
    assert.ok(missing.some((path) => path.startsWith('course/workloads/')));
  });
});

/** Stores findings as regression tests, one JSON file each. */
import { createHash } from 'node:crypto';
import { readdir, rm } from 'node:fs/promises';
import { join, relative, resolve, sep } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { createFile } from '../../../common/platform/files/write-atomically.ts';
import { type AppTest, appTest } from '../../../common/protocol/app/cases.ts';
import { text } from '../../../common/text/text.ts';
import { readJsonSource, toPlainJson, validate } from './json-file.ts';

/** The folder of the regression tests, relative to a service's `home`. */
export const testsFolder = '.distributed-lab/app-tests';

/** Returns a service file's path as tests store it. */
export function portablePath(root: string, file: string): string {
  return relative(root, resolve(root, file)).replaceAll(sep, '/');
}

/** Returns the absolute paths of a folder's regression tests. */
export async function listTests(root: string): Promise<string[]> {
  const names = await readdir(join(root, testsFolder)).catch(() => []);
  return names
    .filter((name) => /^[^.].*\.json$/.test(name))
    .sort()
    .map((name) => join(root, testsFolder, name));
}

/** @throws AppFileError, or HumanError if the file cannot be read. */
export async function readTest(root: string, file: string): Promise<AppTest> {
  const next = text(`Choose a file in ${testsFolder}.`, `请选择 ${testsFolder} 中的文件。`);
  return validate(appTest, toPlainJson(await readJsonSource(root, file, next)));
}

/**
 * Saves a test unless it exists under any name, and returns its absolute path. It replaces the tests of the same run
 * whose invariant is gone, because those can never pass.
 */
export async function saveTest(
  root: string,
  test: AppTest,
  hasInvariant: (saved: AppTest) => boolean = () => true,
): Promise<string> {
  const { scenario, invariant } = test;
  const runOf = ({ app, scenario, order, faults, oneInstance }: AppTest): unknown =>
    JSON.parse(JSON.stringify([app, scenario, order, faults, oneInstance]));
  const superseded: string[] = [];
  let existing: string | undefined;
  for (const path of await listTests(root)) {
    const saved = await readTest(root, path).catch(() => undefined);
    if (!saved || !isDeepStrictEqual(runOf(saved), runOf(test))) continue;
    if (saved.invariant === invariant) existing = path;
    else if (!hasInvariant(saved)) superseded.push(path);
  }
  const digest = createHash('sha256')
    .update(JSON.stringify([runOf(test), invariant]))
    .digest('hex');
  const words =
    scenario
      .slice(0, 40)
      .toLowerCase()
      .match(/[\p{L}\p{N}]+/gu) ?? [];
  const file = existing ?? join(root, testsFolder, `${[...words, digest.slice(0, 8)].join('-')}.json`);
  await createFile(file, `${JSON.stringify(test, null, 2)}\n`);
  for (const path of superseded) if (path !== file) await rm(path, { force: true });
  return file;
}

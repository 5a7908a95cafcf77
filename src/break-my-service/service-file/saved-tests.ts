/** Stores findings as regression tests, one JSON file each. */
import { createHash } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join, relative, resolve, sep } from 'node:path';
import { createFile } from '../../common/platform/files/write-atomically.ts';
import { type AppTest, appTest } from '../../common/protocol/app/cases.ts';
import { text } from '../../common/text/text.ts';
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

/** Saves a test and returns its absolute path. The same finding always has the same path, and is never overwritten. */
export async function saveTest(root: string, test: AppTest): Promise<string> {
  const { app, scenario, order, faults } = test;
  const digest = createHash('sha256')
    .update(JSON.stringify([app, scenario, order, faults]))
    .digest('hex');
  const words =
    scenario
      .slice(0, 40)
      .toLowerCase()
      .match(/[\p{L}\p{N}]+/gu) ?? [];
  const file = join(root, testsFolder, `${[...words, digest.slice(0, 8)].join('-')}.json`);
  await createFile(file, `${JSON.stringify(test, null, 2)}\n`);
  return file;
}

/**
 * Loads the patterns exactly as earlier releases shipped them, so that upgrade tests run the real code without Git history.
 *
 * Each archive in `test/compatibility/patterns/` was made with this command and is never edited:
 *
 *     git archive --format=tar.gz -9 -o test/compatibility/patterns/<commit>.tar.gz <commit> src/patterns
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

/**
 * Commit hashes of earlier releases, oldest first. The current code must be able to read the data that these releases
 * stored.
 */
export const releases = ['70e1d91', 'a46d6ca0'] as const;
/** 668af96d stores data as a46d6ca0 does, except that it could also write the first Redis keys of 70e1d91. */
export type Release = (typeof releases)[number] | '668af96d';

const folders = new Map<Release, string>();

/**
 * Returns the folder that contains a release's copy of src/patterns. The folder is extracted on first use and removed
 * when the process exits.
 */
export function releasedPatternsFolder(release: Release): string {
  let folder = folders.get(release);
  if (!folder) {
    const root = mkdtempSync(join(tmpdir(), `released-patterns-${release}-`));
    process.once('exit', () => rmSync(root, { recursive: true, force: true }));
    const input = readFileSync(new URL(`../../compatibility/patterns/${release}.tar.gz`, import.meta.url));
    execFileSync('tar', ['-xzf', '-'], { cwd: root, input });
    writeFileSync(join(root, 'package.json'), '{ "type": "module" }\n');
    folder = join(root, 'src', 'patterns');
    folders.set(release, folder);
  }
  return folder;
}

/**
 * Imports a pattern from an earlier release: `await releasedPattern<typeof current>('70e1d91', 'redis-lock')`.
 * The `Module` type is not verified, so use only the exports that existed in that release.
 */
export function releasedPattern<Module>(release: Release, name: string): Promise<Module> {
  return import(pathToFileURL(join(releasedPatternsFolder(release), `${name}.ts`)).href);
}

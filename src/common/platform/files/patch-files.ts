/** Applies patches in the format of `git diff`. */
import { readFileSync } from 'node:fs';
import { applyPatch, parsePatch } from 'diff';

/** Contents by '/'-separated path. */
export type Files = ReadonlyMap<string, string>;

export function patched(files: Files, patchFile: string): Files {
  const result = new Map(files);
  for (const patch of parsePatch(readFileSync(patchFile, 'utf8'))) {
    const path = patch.newFileName?.replace(/^b\//, '') ?? '';
    const content = applyPatch(files.get(path) ?? '', patch);
    if (content === false) throw new Error(`${patchFile} does not apply to ${path}.`);
    result.set(path, content);
  }
  return result;
}

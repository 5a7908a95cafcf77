/** Applies a scene's patch to the code that fails the scene. The result is a client in a generated folder of its own. */
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { basename, dirname, join, posix } from 'node:path';
import { type StructuredPatchHunk, structuredPatch } from 'diff';
import { type Files, patched } from '../../common/platform/files/patch-files.ts';
import { replaceFile } from '../../common/platform/files/write-atomically.ts';
import { labsFolder } from '../../common/platform/package-paths.ts';
import { fixClient } from '../../common/protocol/client-ids.ts';
import { languageOfFile } from '../../common/protocol/exercise-languages.ts';
import type { Fix, FixDiff } from '../../common/protocol/lab-lesson.ts';
import type { Language } from '../../common/text/text.ts';
import { readLabFile } from '../documents/read-document.ts';
import { translationsFile } from '../documents/translate-comments.ts';
import { portsOf } from '../exercises/describe-languages.ts';
import type { Lab } from '../lab.ts';
import { findClient } from '../lookup.ts';

/** @param failing the ID of the client that the patch changes */
export async function applyFix(lab: Lab, scene: string, failing: string): Promise<Omit<Fix, 'text'>> {
  const [before, after] = [findClient(lab, failing), findClient(lab, fixClient(scene))];
  const [from, to] = [dirname(before.file), dirname(after.file)];
  const given = new Map([...(await filesIn(lab.id)), ...(await filesIn(from))]);
  const all = patched(given, join(labsFolder, lab.id, 'fixes', `${scene}.diff`));
  const entries = [before.file, ...Object.values(portsOf(lab, failing)), translationsFile];
  const result = withImports(all, new Set(entries.map((file) => basename(file))));
  await writeFolder(to, result);
  const changed = [...result.keys()].filter((name) => result.get(name) !== given.get(name));
  const diffs = changed.map((name) => diffOf(posix.join(from, name), posix.join(to, name)));
  return { file: after.file, ports: portsOf(lab, after.id), diffs: await Promise.all(diffs) };
}

async function filesIn(folder: string): Promise<Files> {
  const names = (await readdir(join(labsFolder, folder))).filter((name) => /^[^.].*\.(ts|java|py|go|json)$/.test(name));
  const read = async (name: string): Promise<[string, string]> => [
    name,
    await readFile(join(labsFolder, folder, name), 'utf8'),
  ];
  return new Map(await Promise.all(names.map(read)));
}

/** Returns the named files, and the files of the same folder that they import. */
function withImports(all: Files, names: Set<string>): Files {
  for (const name of names) {
    for (const [, imported = ''] of all.get(name)?.matchAll(/from '\.\/(.+)'/g) ?? []) names.add(imported);
  }
  return new Map([...all].filter(([name]) => names.has(name)));
}

/** Leaves unchanged files alone, because other processes may be running them. */
async function writeFolder(folder: string, files: Files): Promise<void> {
  await mkdir(join(labsFolder, folder), { recursive: true });
  const old = await filesIn(folder);
  for (const name of old.keys()) if (!files.has(name)) await rm(join(labsFolder, folder, name), { force: true });
  for (const [name, content] of files)
    if (old.get(name) !== content) await replaceFile(join(labsFolder, folder, name), content);
}

/** Compares the files as the learner reads them, with sorted imports and with comments in one language. */
async function diffOf(before: string, after: string): Promise<FixDiff> {
  const hunksIn = async (comments: Language): Promise<StructuredPatchHunk[]> => {
    const [old, result] = await Promise.all([readLabFile(before, comments), readLabFile(after, comments)]);
    return structuredPatch(before, after, old, result, undefined, undefined, { context: 1 }).hunks;
  };
  const [english, chinese] = await Promise.all([hunksIn('en'), hunksIn('zh-cn')]);
  const hunks = { en: english, 'zh-cn': chinese };
  return { language: languageOfFile(after) ?? 'typescript', before, after, added: english.flatMap(addedLines), hunks };
}

function addedLines({ newStart, lines }: StructuredPatchHunk): FixDiff['added'] {
  const result = lines.filter((line) => !line.startsWith('-'));
  return result.flatMap((line, i): FixDiff['added'] => (line.startsWith('+') ? [[newStart + i, newStart + i]] : []));
}

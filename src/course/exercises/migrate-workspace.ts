/**
 * Migrates the files that earlier releases stored in a workspace. No other code knows the old folder name, or the
 * forwarding starters that stood for a project while they were unchanged.
 */
import { createHash } from 'node:crypto';
import { existsSync, type Stats } from 'node:fs';
import { lstat, readdir, realpath, rename, rm, rmdir, stat } from 'node:fs/promises';
import { join, parse } from 'node:path';
import { readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeSource } from '../../common/platform/files/text-encoding.ts';
import { errorMessage, HumanError, notWritable } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { exerciseFolder } from '../../common/workspace/exercise-paths.ts';
import { checkInside } from './workspace-boundary.ts';

export const oldFolderName = 'distributed-lab';

/** The editor's way to handle files that are open. */
export interface OpenFiles {
  /** Renames a file or folder. */
  move(from: string, to: string): Promise<void>;
  isUnsaved(file: string): boolean;
}

/**
 * Renames the old exercise folder, and removes unchanged forwarding starters.
 * @param notify receives a description of each change
 * @throws HumanError 'not-migrated' or 'not-writable'. The exercises must not be used then, because a new starter or a
 * forwarding starter would take the place of the learner's code.
 */
export async function migrateWorkspace(
  workspace: string,
  notify: (change: Text) => void,
  { move, isUnsaved }: OpenFiles = { move: rename, isUnsaved: () => false },
): Promise<void> {
  const [old, folder] = [join(workspace, oldFolderName), exerciseFolder(workspace)];
  if ((await isExerciseFolder(old)) && (await resolved(old)) !== (await resolved(folder))) {
    await moveFolder(workspace, move).then(notify, (cause) => {
      // Another window or command may have just moved the folder.
      if (existsSync(old)) throw notMigrated(old, folder, cause);
    });
  }
  for (const name of await readdir(folder).catch(() => [])) {
    const file = join(folder, name);
    if (!(await isForwardingStarter(file)) || isUnsaved(file)) continue;
    await rm(file, { force: true }).catch((cause) => Promise.reject(notWritable(file, cause)));
    notify(
      text(
        `Removed ${file}, an unchanged copy of the starter code. It no longer stands for the exercise's project.`,
        `已删除 ${file}，它是未改动过的初始代码副本，不再代表练习项目。`,
      ),
    );
  }
}

/** The first line holds a checksum of the other lines, which name the lab's project. Git may convert line endings. */
export async function isForwardingStarter(file: string): Promise<boolean> {
  const { name, ext } = parse(file);
  if (!['.go', '.java', '.py'].includes(ext)) return false;
  const [, checksum, code = ''] = /^\S+ dlab starter (\w{12})\n(.*)/s.exec(await contentOf(file)) ?? [];
  return code.includes(`/${name}/`) && checksum === createHash('sha256').update(code).digest('hex').slice(0, 12);
}

/** A clone of this repository, a workspace and the user's own projects can have the same name. */
async function isExerciseFolder(folder: string): Promise<boolean> {
  if (!existsSync(folder) || existsSync(join(folder, '.git')) || existsSync(exerciseFolder(folder))) return false;
  const has = async (file: string, part: string): Promise<boolean> =>
    (await contentOf(join(folder, file))).includes(part);
  if (await has('tsconfig.json', './node_modules/distributed-lab/node_modules/@types')) return true;
  return (await has('progress.json', '"labs"')) && !(await has('package.json', '"name"'));
}

/** Never replaces a file. The old folder moves in one step, so that an interruption cannot leave a part of it behind. */
async function moveFolder(workspace: string, move: OpenFiles['move']): Promise<Text> {
  const [old, folder] = [join(workspace, oldFolderName), exerciseFolder(workspace)];
  const moved = text(`Your exercises moved from ${old} to ${folder}.`, `你的练习已从 ${old} 移到 ${folder}。`);
  if (!(await entryAt(folder))) return move(old, folder).then(() => moved);
  // A relative link would break in another folder, and its target may be outside the workspace.
  if ((await lstat(old)).isSymbolicLink()) throw new Error('EEXIST');
  await checkInside(workspace, folder);
  let n = 1;
  while (await entryAt(join(folder, `${oldFolderName}.${n}.bak`))) n++;
  const backup = join(folder, `${oldFolderName}.${n}.bak`);
  await move(old, backup);
  // The second level holds whole projects, such as `java/redis-lock`, whose files must not be mixed.
  if (await moveMissing(backup, folder, 2, move).catch(() => false)) return moved;
  return text(
    `${moved.en} That folder already existed, so some of your files are in ${backup}.`,
    `${moved['zh-cn']}该文件夹原本就存在，因此部分文件保存在 ${backup} 中。`,
  );
}

/** Moves the entries that `to` does not have. If that leaves `from` empty, removes it and returns true. */
async function moveMissing(from: string, to: string, levels: number, move: OpenFiles['move']): Promise<boolean> {
  for (const entry of await readdir(from, { withFileTypes: true })) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    const taken = await entryAt(target);
    if (!taken) await move(source, target);
    else if (levels > 1 && entry.isDirectory() && taken.isDirectory()) await moveMissing(source, target, 1, move);
  }
  return (await readdir(from)).length === 0 && rmdir(from).then(() => true);
}

const resolved = (path: string): Promise<string> => realpath(path).catch(() => path);
const entryAt = (path: string): Promise<Stats | undefined> => lstat(path).catch(() => undefined);

/** Returns a file's text with LF line endings, or '' if it cannot be read. */
async function contentOf(file: string): Promise<string> {
  try {
    return (await stat(file)).isFile() ? decodeSource(await readUserFile(file)).replaceAll('\r\n', '\n') : '';
  } catch {
    return '';
  }
}

function notMigrated(old: string, folder: string, cause: unknown): HumanError {
  const why = errorMessage(cause);
  return new HumanError(
    'not-migrated',
    text(
      `Cannot move your exercises from ${old} to ${folder}: ${why}.`,
      `无法把你的练习从 ${old} 移到 ${folder}：${why}。`,
    ),
    text(
      'Check that the workspace is writable and that the folder is not in use, or move the files yourself. Then try again.',
      '请确认工作区可写且该文件夹未被占用，或者自己移动这些文件，然后重试。',
    ),
    { cause },
  );
}

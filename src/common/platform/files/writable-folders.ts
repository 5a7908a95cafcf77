/**
 * Checks that the cache, history and temporary folders are writable. Each error tells the user which variable or
 * setting selects a different folder.
 */
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, sep } from 'node:path';
import type { Settings } from '../../protocol/settings.ts';
import { HumanError } from '../../text/errors.ts';
import { type Text, text } from '../../text/text.ts';
import { cacheFolder } from './cache-folder.ts';

export type FolderKind = 'cache' | 'history' | 'temporary';

const temporaryVariable = process.platform === 'win32' ? 'TEMP' : 'TMPDIR';

const descriptions: Readonly<Record<FolderKind, { readonly name: Text; readonly option: Text }>> = {
  cache: {
    name: text('cache folder', '缓存文件夹'),
    option: text('environment variable DISTRIBUTED_LAB_CACHE', '环境变量 DISTRIBUTED_LAB_CACHE'),
  },
  history: {
    name: text('history folder', '历史文件夹'),
    option: text('setting distributedLab.historyFolder', '设置 distributedLab.historyFolder'),
  },
  temporary: {
    name: text('temporary folder', '临时文件夹'),
    option: text(`environment variable ${temporaryVariable}`, `环境变量 ${temporaryVariable}`),
  },
};

const reasons: ReadonlyMap<unknown, Text> = new Map([
  ['EACCES', text('permission denied', '没有权限')],
  ['EPERM', text('the operation is not permitted', '系统不允许此操作')],
  ['EROFS', text('the file system is read-only', '文件系统是只读的')],
  ['ENOSPC', text('the disk is full', '磁盘已满')],
  ['EDQUOT', text('the disk quota is exceeded', '已超出磁盘配额')],
  ['ENOTDIR', text('part of the path is not a folder', '路径中有一级不是文件夹')],
  ['ENOENT', text('the folder does not exist', '文件夹不存在')],
]);

/**
 * The cache subfolders that are modified during a run. Running once with `sudo` can leave these folders owned by root.
 */
const busySubfolders = ['run', 'history'];

/**
 * Checks each folder that a run needs by writing and then deleting a test file.
 * @param settings the settings, with the history path already expanded and the 'auto' runtime already resolved
 * @returns one error for each unwritable folder: 'cache-unwritable', 'history-unwritable' or 'temporary-unwritable'
 */
export async function unwritableFolders({ historyFolder, runtime }: Settings): Promise<HumanError[]> {
  const errors = await Promise.all([
    probeCache(),
    historyFolder ? probe('history', historyFolder) : undefined,
    // Servers store data in the temporary folder only when they run as local processes.
    runtime === 'processes' ? probe('temporary', tmpdir()) : undefined,
  ]);
  return errors.filter((error) => error !== undefined);
}

/** @throws the first error that {@link unwritableFolders} returns, if any. */
export async function requireWritableFolders(settings: Settings): Promise<void> {
  const [error] = await unwritableFolders(settings);
  if (error) throw error;
}

/**
 * Converts an error to a HumanError if it came from writing to the cache folder or the temporary folder. Returns any
 * other error unchanged.
 */
export function explainUnwritable(error: unknown): unknown {
  if (!(error instanceof Error)) return error;
  const { code, path, syscall = '' } = error as NodeJS.ErrnoException;
  if (typeof path !== 'string' || !reasons.has(code) || syscall.startsWith('spawn')) return error;
  // ENOENT indicates an unwritable location only if the error occurred while creating a folder.
  if (code === 'ENOENT' && !syscall.startsWith('mkd')) return error;
  const cache = cacheFolder();
  // When a recursive mkdir fails, the path in the error may be a missing ancestor of the cache folder.
  if (syscall === 'mkdir' && contains(path, cache)) return unwritableFolder('cache', cache, error);
  if (contains(cache, path)) return unwritableFolder('cache', dirname(path), error);
  if (path.startsWith(join(tmpdir(), 'distributed-lab-'))) return unwritableFolder('temporary', tmpdir(), error);
  return error;
}

function unwritableFolder(kind: FolderKind, folder: string, cause: unknown): HumanError {
  const { name, option } = descriptions[kind];
  const { code, message } = cause as NodeJS.ErrnoException;
  const reason = reasons.get(code) ?? text(message, message);
  return new HumanError(
    `${kind}-unwritable`,
    text(
      `Cannot write to the ${name.en} ${folder}: ${reason.en}.`,
      `无法写入${name['zh-cn']} ${folder}：${reason['zh-cn']}。`,
    ),
    text(
      `Make the folder writable, or choose another one with the ${option.en}.`,
      `请确保该文件夹可写，或通过${option['zh-cn']} 指定其他文件夹。`,
    ),
    { cause },
  );
}

async function probeCache(): Promise<HumanError | undefined> {
  const cache = cacheFolder();
  const existing = (await readdir(cache).catch((): string[] => [])).filter((name) => busySubfolders.includes(name));
  const errors = await Promise.all(['', ...existing].map((name) => probe('cache', join(cache, name))));
  return errors.find((error) => error !== undefined);
}

/**
 * Tests a folder by writing to it. Checking permissions alone would miss failures caused by Windows ACLs, network file
 * systems and full disks.
 */
async function probe(kind: FolderKind, folder: string): Promise<HumanError | undefined> {
  let created: string | undefined;
  try {
    // The cache and history folders are created on first use; the temporary folder must exist.
    const parent = kind === 'temporary' ? folder : await nearestExisting(folder);
    created = await mkdtemp(join(parent, '.dlab-write-test-'));
    await writeFile(join(created, 'test'), 'test');
    return undefined;
  } catch (error) {
    return unwritableFolder(kind, folder, error);
  } finally {
    if (created) await rm(created, { recursive: true, force: true }).catch(() => {});
  }
}

async function nearestExisting(path: string): Promise<string> {
  const exists = await stat(path).catch(() => undefined);
  return exists || dirname(path) === path ? path : nearestExisting(dirname(path));
}

function contains(folder: string, path: string): boolean {
  return `${path}${sep}`.startsWith(`${folder}${sep}`);
}

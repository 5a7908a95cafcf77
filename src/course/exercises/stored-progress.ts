/** Reads, repairs and changes a progress file that several windows share. Content is backed up before it is discarded. */
import { rm } from 'node:fs/promises';
import { basename } from 'node:path';
import { withFileLock } from '../../common/platform/files/file-lock.ts';
import { checkNesting, readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeSource, encodingOf, guessEncoding } from '../../common/platform/files/text-encoding.ts';
import { ignoring, replaceFile } from '../../common/platform/files/write-atomically.ts';
import { errorMessage, HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { backUp } from './back-up.ts';
import { formatProgress } from './progress.ts';
import { type ProgressFormat, type Recovered, recoverProgress, withUnknown } from './progress-recovery.ts';

/** Returns what can be recovered from a file, without changing it. A missing file has no progress. */
export async function readProgress<T>(file: string, format: ProgressFormat<T>): Promise<Recovered<T>> {
  const bytes = (await readUserFile(file).catch(ignoring('ENOENT'))) ?? Buffer.from('{}');
  const json = decodeSource(bytes);
  checkNesting(json, file);
  const recovered = recoverProgress(json, format);
  return { ...recovered, hasExtras: recovered.hasExtras || guessEncoding(bytes) !== encodingOf(bytes) };
}

/**
 * Returns the updated progress. The file is written only if it is damaged, or if `update` returns a new object.
 * @param update may be called twice
 * @param onBackup called with the reason after a backup is made
 * @throws HumanError 'no-progress', 'file-too-large' or 'file-too-deep'. The file is then unchanged.
 */
export async function changeProgress<T extends object>(
  file: string,
  format: ProgressFormat<T>,
  update: (before: T) => T,
  onBackup: (reason: HumanError) => void,
): Promise<T> {
  const save = async (): Promise<T> => {
    const { progress, unknown, damage, hasExtras } = await readProgress(file, format);
    const after = update(progress);
    if (after === progress && !damage) return after;
    const json = formatProgress(withUnknown(after, unknown));
    if (!damage && !hasExtras) {
      await replaceFile(file, json);
      return after;
    }
    const label = `${damage ? 'damaged' : 'edited'}-${new Date().toISOString().slice(0, 10)}`;
    const backup = await backUp(file, (n) => file.replace(/\.json$/, `.${label}${n === 1 ? '' : `-${n}`}.json`));
    // Otherwise, every failed attempt would leave another copy of the intact original.
    await replaceFile(file, json).catch((error) => rm(backup).then(() => Promise.reject(error)));
    onBackup(damage ? damaged(basename(file), backup, damage) : extrasDropped(basename(file), backup));
    return after;
  };
  try {
    // Reading takes no lock, so that it creates no folder and works on a full or read-only disk.
    const { progress, damage } = await readProgress(file, format);
    return !damage && update(progress) === progress ? progress : await withFileLock(file, save);
  } catch (error) {
    throw unusable(file, error);
  }
}

function damaged(name: string, backup: string, why: Text): HumanError {
  return new HumanError(
    'damaged-progress',
    text(
      `${name} was damaged (${why.en}). The original was saved as ${backup}.`,
      `${name} 已损坏（${why['zh-cn']}），原文件保留为 ${backup}。`,
    ),
    text(
      'The readable entries were recovered. If any are missing, copy them from the original.',
      '能读取的记录已经恢复。如有缺失，请从原文件中复制。',
    ),
  );
}

function extrasDropped(name: string, backup: string): HumanError {
  return new HumanError(
    'edited-progress',
    text(
      `${name} is saved as UTF-8, without comments or duplicate keys. Your version is kept as ${backup}.`,
      `${name} 以 UTF-8 编码保存，不保留注释和重复的键。你编辑的版本保留为 ${backup}。`,
    ),
    text('To keep a note in the file, add a field such as "note".', '如需在文件中保留备注，请添加字段，例如 "note"。'),
  );
}

function unusable(file: string, cause: unknown): HumanError {
  if (cause instanceof HumanError) return cause;
  const why = errorMessage(cause);
  return new HumanError(
    'no-progress',
    text(`Cannot save your progress to ${file}: ${why}.`, `无法把进度保存到 ${file}：${why}。`),
    text(
      'Check that it is a readable and writable file, and that the disk has free space.',
      '请确认它是可以读写的文件，且磁盘有剩余空间。',
    ),
    { cause },
  );
}

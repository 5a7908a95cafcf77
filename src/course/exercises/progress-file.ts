/**
 * Reads and writes the learner's progress file. Every write replaces the whole file. A backup is made before any
 * content is discarded.
 */
import { randomBytes } from 'node:crypto';
import { mkdir, open, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { exerciseFolder } from '../../common/platform/files/exercise-paths.ts';
import { checkNesting, readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeSource, encodingOf, guessEncoding } from '../../common/platform/files/text-encoding.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { errorMessage, HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { backUp } from './back-up.ts';
import { formatProgress, type LabProgress, type Progress, untouched } from './progress.ts';
import { type Recovered, recoverProgress } from './progress-recovery.ts';
import { checkInside } from './workspace-boundary.ts';

export class ProgressFile {
  readonly #workspace: string;
  readonly #onBackup: (damaged: HumanError) => void;
  readonly #enqueue = serialQueue();

  /**
   * @param workspace an absolute path
   * @param onBackup called with the reason after a backup is made
   */
  constructor(workspace: string, onBackup: (damaged: HumanError) => void) {
    this.#workspace = workspace;
    this.#onBackup = onBackup;
  }

  /**
   * The progress file's path. It is resolved on each access, because the exercise folder may be renamed while the
   * editor is open.
   */
  get #file(): string {
    return join(exerciseFolder(this.#workspace), 'progress.json');
  }

  /**
   * Returns the learner's progress in a lab.
   * @throws HumanError 'no-progress' if the file cannot be read.
   * @throws HumanError 'outside-workspace', 'file-too-large' or 'file-too-deep' if the file is rejected.
   */
  async read(lab: string): Promise<LabProgress> {
    return this.#enqueue(async () => labOf((await this.#read()).progress, lab));
  }

  /**
   * Updates a lab's progress. The file is written only if the progress has changed.
   * @returns the updated progress
   * @throws the same errors as {@link read}.
   */
  async change(lab: string, update: (before: LabProgress) => LabProgress): Promise<LabProgress> {
    return this.#enqueue(async () => {
      const { progress: all, hasExtras } = await this.#read();
      const before = labOf(all, lab);
      const after = update(before);
      if (after !== before) await this.#write({ ...all, labs: { ...all.labs, [lab]: after } }, hasExtras);
      return after;
    });
  }

  /**
   * Deletes a lab's progress.
   * @throws the same errors as {@link read}.
   */
  async forget(lab: string): Promise<void> {
    await this.#enqueue(async () => {
      const { progress: all, hasExtras } = await this.#read();
      if (!Object.hasOwn(all.labs, lab)) return;
      const { [lab]: _, ...labs } = all.labs;
      await this.#write({ ...all, labs }, hasExtras);
    });
  }

  async #read(): Promise<Recovered> {
    await checkInside(this.#workspace, this.#file);
    const bytes = await readUserFile(this.#file).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return Buffer.from('{}');
      throw error instanceof HumanError ? error : unusable(this.#file, error);
    });
    const json = decodeSource(bytes);
    checkNesting(json, this.#file);
    const recovered = recoverProgress(json);
    const isGuessed = guessEncoding(bytes) !== encodingOf(bytes);
    if (!recovered.damage) return { ...recovered, hasExtras: recovered.hasExtras || isGuessed };
    const backup = await this.#backUp('damaged');
    // Save the repaired file immediately so that the corruption is reported only once.
    await this.#write(recovered.progress);
    this.#onBackup(damaged(backup, recovered.damage));
    return { progress: recovered.progress };
  }

  /** Backs up the progress file and returns the backup's path. Existing backups are never overwritten. */
  async #backUp(reason: 'damaged' | 'edited'): Promise<string> {
    const date = new Date().toISOString().slice(0, 10);
    const pathOf = (n: number): string =>
      this.#file.replace(/\.json$/, `.${reason}-${date}${n === 1 ? '' : `-${n}`}.json`);
    return backUp(this.#file, pathOf).catch((error) => Promise.reject(unusable(this.#file, error)));
  }

  /** Writes a temporary file and renames it, so that readers never see a partial file, even after a crash. */
  async #write(progress: Progress, hasExtras = false): Promise<void> {
    if (hasExtras) this.#onBackup(extrasDropped(await this.#backUp('edited')));
    const next = `${this.#file}.${randomBytes(4).toString('hex')}`;
    try {
      await mkdir(exerciseFolder(this.#workspace), { recursive: true });
      await using file = await open(next, 'wx');
      await file.writeFile(formatProgress(progress));
      await file.sync();
      await rename(next, this.#file);
    } catch (error) {
      await rm(next, { force: true });
      throw unusable(this.#file, error);
    }
  }
}

function labOf({ labs }: Progress, lab: string): LabProgress {
  return (Object.hasOwn(labs, lab) && labs[lab]) || untouched;
}

function damaged(backup: string, why: Text): HumanError {
  return new HumanError(
    'damaged-progress',
    text(
      `progress.json was damaged (${why.en}). The original was saved as ${backup}.`,
      `progress.json 已损坏（${why['zh-cn']}），原文件保留为 ${backup}。`,
    ),
    text(
      'The readable entries were recovered. If any are missing, copy them from the original.',
      '能读取的记录已经恢复。如有缺失，请从原文件中复制。',
    ),
  );
}

function extrasDropped(backup: string): HumanError {
  return new HumanError(
    'edited-progress',
    text(
      `progress.json is saved as UTF-8, without comments or duplicate keys. Your version is kept as ${backup}.`,
      `progress.json 以 UTF-8 编码保存，不保留注释和重复的键。你编辑的版本保留为 ${backup}。`,
    ),
    text('To keep a note in the file, add a field such as "note".', '如需在文件中保留备注，请添加字段，例如 "note"。'),
  );
}

function unusable(file: string, cause: unknown): HumanError {
  const why = errorMessage(cause);
  return new HumanError(
    'no-progress',
    text(`Cannot save your progress to ${file}: ${why}.`, `无法把进度保存到 ${file}：${why}。`),
    text('Check that it is a readable and writable file.', '请确认它是可以读写的文件。'),
    { cause },
  );
}

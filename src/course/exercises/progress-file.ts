/** Reads and writes a workspace's progress in the exercises. */
import { join } from 'node:path';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { HumanError } from '../../common/text/errors.ts';
import { exerciseFolder } from '../../common/workspace/exercise-paths.ts';
import { type LabProgress, type Progress, untouched } from './progress.ts';
import { exerciseFormat } from './progress-formats.ts';
import { changeProgress } from './stored-progress.ts';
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
   * Returns the learner's progress in a lab.
   * @throws HumanError 'no-progress' if the file cannot be read.
   * @throws HumanError 'outside-workspace', 'file-too-large' or 'file-too-deep' if the file is rejected.
   */
  async read(lab: string): Promise<LabProgress> {
    return this.change(lab, (before) => before);
  }

  /**
   * Updates a lab's progress. The file is written only if the progress has changed.
   * @param update may be called twice
   * @returns the updated progress
   * @throws the same errors as {@link read}.
   */
  async change(lab: string, update: (before: LabProgress) => LabProgress): Promise<LabProgress> {
    const saved = await this.#change((all) => {
      const after = update(labOf(all, lab));
      return after === labOf(all, lab) ? all : { ...all, labs: { ...all.labs, [lab]: after } };
    });
    return labOf(saved, lab);
  }

  /**
   * Deletes a lab's progress.
   * @throws the same errors as {@link read}.
   */
  async forget(lab: string): Promise<void> {
    await this.#change((all) => {
      const { [lab]: _, ...labs } = all.labs;
      return Object.hasOwn(all.labs, lab) ? { ...all, labs } : all;
    });
  }

  #change(update: (before: Progress) => Progress): Promise<Progress> {
    return this.#enqueue(async () => {
      const file = join(exerciseFolder(this.#workspace), 'progress.json');
      await checkInside(this.#workspace, file);
      return changeProgress(file, exerciseFormat, update, this.#onBackup);
    });
  }
}

function labOf({ labs }: Progress, lab: string): LabProgress {
  return (Object.hasOwn(labs, lab) && labs[lab]) || untouched;
}

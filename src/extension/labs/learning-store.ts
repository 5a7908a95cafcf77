/** Keeps the user's progress in lessons and interview practice in a file that all windows share. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { Learning, LessonProgress } from '../../common/protocol/lesson-progress.ts';
import { writeJson } from './saved-results.ts';

export class LearningStore {
  readonly #file: string;
  readonly #onError: (error: unknown) => void;
  readonly #enqueue = serialQueue();
  readonly #listeners = new Set<() => void>();
  /** The progress that could not be written. It lasts until the window closes. */
  #unsaved: Learning | undefined;

  constructor(folder: string, onError: (error: unknown) => void) {
    this.#file = join(folder, 'learning.json');
    this.#onError = onError;
  }

  read(): Promise<Learning> {
    return this.#enqueue(() => this.#read());
  }

  /** Reads the file again before it applies the change, because another window may have written it. */
  change(by: (before: Learning) => Learning): Promise<void> {
    return this.#enqueue(async () => {
      this.#unsaved = by(await this.#read());
      try {
        await writeJson(this.#file, this.#unsaved);
        this.#unsaved = undefined;
      } catch (error) {
        this.#onError(error);
      }
      for (const listener of this.#listeners) listener();
    });
  }

  /** Replaces the returned fields of a lab's progress. */
  changeLab(lab: string, by: (before: LessonProgress) => LessonProgress): Promise<void> {
    return this.change((all) => {
      const before = all.labs[lab] ?? {};
      return { ...all, labs: { ...all.labs, [lab]: { ...before, ...by(before) } } };
    });
  }

  /** Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async #read(): Promise<Learning> {
    if (this.#unsaved) return this.#unsaved;
    try {
      const json = await readFile(this.#file, 'utf8');
      // Imported here so that activation does not build the schemas.
      return (await import('../../common/protocol/lesson-progress.ts')).parseLearning(json);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') this.#onError(error);
      return { labs: {} };
    }
  }
}

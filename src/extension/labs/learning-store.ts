/** Keeps the user's progress in lessons and interview practice in a file that all windows share. */
import { join } from 'node:path';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { Learning, LessonProgress } from '../../common/protocol/lesson-progress.ts';

export class LearningStore {
  readonly #file: string;
  readonly #onError: (error: unknown) => void;
  readonly #enqueue = serialQueue();
  readonly #listeners = new Set<() => void>();
  /** The changes that could not be saved. Each access applies them to the file again, until the window closes. */
  #unsaved: ((before: Learning) => Learning)[] = [];
  #isFailing = false;

  /** @param onError called after a backup is made, and when the file becomes unusable */
  constructor(folder: string, onError: (error: unknown) => void) {
    this.#file = join(folder, 'learning.json');
    this.#onError = onError;
  }

  read(): Promise<Learning> {
    return this.#enqueue(() => this.#sync());
  }

  /** Applies a change to the progress as other windows have left it. `by` may be called more than once. */
  change(by: (before: Learning) => Learning): Promise<void> {
    return this.#enqueue(async () => {
      this.#unsaved.push(by);
      await this.#sync();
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

  async #sync(): Promise<Learning> {
    // Imported here so that activation does not build the schemas.
    const { learningFormat } = await import('../../course/exercises/progress-formats.ts');
    const { changeProgress, readProgress } = await import('../../course/exercises/stored-progress.ts');
    const update = (saved: Learning): Learning => this.#unsaved.reduce((all, by) => by(all), saved);
    try {
      const saved = await changeProgress(this.#file, learningFormat, update, this.#onError);
      this.#unsaved = [];
      this.#isFailing = false;
      return saved;
    } catch (error) {
      if (!this.#isFailing) this.#onError(error);
      this.#isFailing = true;
      const readable = await readProgress(this.#file, learningFormat).catch(() => undefined);
      return update(readable?.progress ?? { labs: {} });
    }
  }
}

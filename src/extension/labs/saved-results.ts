/**
 * Persists a workspace's run results across windows. Uses a file because, in a browser, VS Code saves `workspaceState`
 * after a delay, and reloading during that delay loses the data.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { replaceFile } from '../../common/platform/files/write-atomically.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { Results } from './window-session.ts';

export class SavedResults {
  readonly #file: string;
  readonly #enqueue = serialQueue();

  /** @param workspace a unique identifier for the workspace */
  constructor(folder: string, workspace: string) {
    this.#file = join(folder, `results-${createHash('sha256').update(workspace).digest('hex').slice(0, 16)}.json`);
  }

  /** Reads the results. A missing or corrupted file is treated as empty, because scenes can be rerun. */
  read(): Results {
    try {
      const labs = Object.entries<Results[string]>(JSON.parse(readFileSync(this.#file, 'utf8')));
      return Object.fromEntries(labs.filter(([, results]) => results.every(({ scene }) => scene)));
    } catch {
      return {};
    }
  }

  /**
   * Writes the results atomically, after any pending writes.
   * @throws if a file system operation fails.
   */
  write(results: Results): Promise<void> {
    return this.#enqueue(async () => {
      await mkdir(dirname(this.#file), { recursive: true });
      await replaceFile(this.#file, JSON.stringify(results));
    });
  }
}

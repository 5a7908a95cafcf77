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
import type { SceneResult } from './window-session.ts';

type Results<Item> = Readonly<Record<string, readonly Item[]>>;

export class SavedResults<Item = SceneResult> {
  readonly #file: string;
  readonly #enqueue = serialQueue();

  /** @param workspace a unique identifier for the workspace */
  constructor(folder: string, workspace: string) {
    this.#file = join(folder, `results-${createHash('sha256').update(workspace).digest('hex').slice(0, 16)}.json`);
  }

  /** Reads the results. A missing or corrupted file is treated as empty, because scenes can be rerun. */
  read(isValid: (item: Item) => unknown = (item) => (item as SceneResult).scene): Results<Item> {
    try {
      const labs = Object.entries<Item[]>(JSON.parse(readFileSync(this.#file, 'utf8')));
      return Object.fromEntries(labs.filter(([, results]) => results.every(isValid)));
    } catch {
      return {};
    }
  }

  /**
   * Writes the results atomically, after any pending writes.
   * @throws if a file system operation fails.
   */
  write(results: Results<Item>): Promise<void> {
    return this.#enqueue(async () => {
      await mkdir(dirname(this.#file), { recursive: true });
      await replaceFile(this.#file, JSON.stringify(results));
    });
  }
}

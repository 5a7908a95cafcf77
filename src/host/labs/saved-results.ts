/**
 * The results of a workspace's runs, for its next window. In a file, and not in VS Code's `workspaceState`: a browser writes
 * that down a while later, and a reload before that loses it.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { serialQueue } from '../../platform/serial-queue.ts';
import type { Results } from './window-session.ts';

export class SavedResults {
  readonly #file: string;
  readonly #enqueue = serialQueue();

  /** @param workspace whatever names it */
  constructor(folder: string, workspace: string) {
    this.#file = join(folder, `results-${createHash('sha256').update(workspace).digest('hex').slice(0, 16)}.json`);
  }

  /** None where the file is missing or damaged: scenes can be run again. */
  read(): Results {
    try {
      const labs = Object.entries<Results[string]>(JSON.parse(readFileSync(this.#file, 'utf8')));
      return Object.fromEntries(labs.filter(([, results]) => results.every(({ scene }) => scene)));
    } catch {
      return {};
    }
  }

  /** Writes them whole or not at all, after those that were given before. @throws what the disk says */
  write(results: Results): Promise<void> {
    const part = `${this.#file}.${process.pid}`;
    return this.#enqueue(async () => {
      await mkdir(dirname(part), { recursive: true });
      await writeFile(part, JSON.stringify(results));
      await rename(part, this.#file);
    });
  }
}

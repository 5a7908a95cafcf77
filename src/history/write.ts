/** Writes a run's history to its file while the run goes on. `docs/history.md` has the format. */
import { writeSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { mkdir, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { HumanError } from '../protocol/errors.ts';
import type { HistoryEvent, RunHeader } from '../protocol/history.ts';
import { text } from '../protocol/text.ts';
import { SourcePaths } from '../redaction/source-paths.ts';
import { HistoryBudget } from './size-budget.ts';

/** So much may wait for the disk, in characters; with more, `append` itself waits for it. */
const limit = 4_000_000;
const nothing = Buffer.alloc(0);

/**
 * Appends events to a history file in batches: what comes while one batch is being written makes up the next. So a
 * killed process loses its last instant at the most, and what waits is bounded.
 */
export class HistoryWriter {
  readonly path: string;
  readonly budget: HistoryBudget = new HistoryBudget();
  readonly #file: FileHandle;
  readonly #paths = new SourcePaths();
  #waiting: string[] = [];
  #waitingLength = 0;
  /** What is being written, and where in the file it belongs. */
  #batch: Buffer = nothing;
  #offset = 0;
  #writing: Promise<void> | undefined;
  #failure: unknown;

  private constructor(path: string, file: FileHandle) {
    this.path = path;
    this.#file = file;
  }

  /**
   * Creates the file, which must not be there yet, and its folder, and begins with the header.
   * @throws HumanError 'history-unwritable'
   */
  static async create(path: string, header: RunHeader): Promise<HistoryWriter> {
    try {
      await mkdir(dirname(path), { recursive: true });
      const writer = new HistoryWriter(path, await open(path, 'wx'));
      writer.#add(JSON.stringify(header));
      return writer;
    } catch (error) {
      throw unwritable(path, error);
    }
  }

  /** Appends an event as it is now, if the budget allows. Does not throw: what goes wrong is told by `close`. */
  append(event: HistoryEvent): void {
    const line = this.budget.lineFor(this.#paths.shorten(event));
    if (line !== undefined) this.#add(line);
  }

  /**
   * Writes what is left and closes the file.
   * @throws HumanError 'history-unwritable' when something could not be written; the file then lacks its end
   */
  async close(): Promise<void> {
    while (this.#writing !== undefined) await this.#writing;
    await this.#file.close().catch((error: unknown) => this.#fail(error));
    if (this.#failure !== undefined) throw unwritable(this.path, this.#failure);
  }

  #add(line: string): void {
    if (this.#failure !== undefined) return;
    const json = `${line}\n`;
    this.#waiting.push(json);
    this.#waitingLength += json.length;
    if (this.#waitingLength > limit) this.#writeNow();
    else this.#writing ??= this.#write();
  }

  #take(): Buffer {
    const taken = Buffer.from(this.#waiting.join(''));
    this.#waiting = [];
    this.#waitingLength = 0;
    return taken;
  }

  async #write(): Promise<void> {
    // What is recorded in one turn of the event loop makes one batch.
    await Promise.resolve();
    try {
      while (this.#waiting.length > 0 && this.#failure === undefined) {
        const batch = this.#take();
        this.#batch = batch;
        const offset = this.#offset;
        for (let done = 0; done < batch.length; ) {
          done += (await this.#file.write(batch, done, batch.length - done, offset + done)).bytesWritten;
        }
        if (this.#batch === batch) this.#written(batch);
      }
    } catch (error) {
      this.#fail(error);
    } finally {
      this.#writing = undefined;
    }
  }

  /** The disk does not keep up. The batch under way is written too: the same bytes at the same place do no harm. */
  #writeNow(): void {
    const batch = Buffer.concat([this.#batch, this.#take()]);
    try {
      for (let done = 0; done < batch.length; ) {
        done += writeSync(this.#file.fd, batch, done, batch.length - done, this.#offset + done);
      }
      this.#written(batch);
    } catch (error) {
      this.#fail(error);
    }
  }

  #written(batch: Buffer): void {
    this.#offset += batch.length;
    this.#batch = nothing;
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
  }
}

function unwritable(path: string, error: unknown): HumanError {
  const reason = error instanceof Error ? error.message : String(error);
  return new HumanError(
    'history-unwritable',
    text(`The history cannot be written to ${path}: ${reason}.`, `无法写入历史文件 ${path}：${reason}。`),
    text(
      'Make room or choose another folder in the setting distributedLab.historyFolder.',
      '请清理磁盘空间，或在设置 distributedLab.historyFolder 中换一个文件夹。',
    ),
    { cause: error },
  );
}

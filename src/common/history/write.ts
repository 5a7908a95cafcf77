/** Streams a run's history to a file. The format is described in `docs/reference/history.md`. */
import { writeSync } from 'node:fs';
import { type FileHandle, mkdir, open, rm, stat } from 'node:fs/promises';
import { dirname, isAbsolute } from 'node:path';
import type { HistoryEvent, RunHeader } from '../protocol/history.ts';
import { SourcePaths } from '../redaction/source-paths.ts';
import { HumanError } from '../text/errors.ts';
import { text } from '../text/text.ts';
import { framesOf } from '../verdicts/call-stack.ts';
import { HistoryBudget } from './size-budget.ts';
import { keepSources } from './source-copies.ts';

/** Maximum number of buffered characters. Above this limit, `append` writes synchronously. */
const limit = 4_000_000;
const nothing = Buffer.alloc(0);

/**
 * Appends events to a history file in batches. Events that arrive while one batch is being written form the next batch.
 * The buffer is bounded, and a killed process loses at most its most recent events.
 */
export class HistoryWriter {
  readonly path: string;
  readonly budget: HistoryBudget = new HistoryBudget();
  readonly #file: FileHandle;
  readonly #header: RunHeader;
  readonly #paths = new SourcePaths();
  /** The user's source files that the events cite. Built-in files have relative paths. */
  readonly #sources = new Set<string>();
  #waiting: string[] = [];
  #waitingLength = 0;
  /** The batch being written and its file offset. */
  #batch: Buffer = nothing;
  #offset = 0;
  #writing: Promise<void> | undefined;
  #failure: unknown;

  private constructor(path: string, file: FileHandle, header: RunHeader) {
    this.path = path;
    this.#header = header;
    this.#file = file;
  }

  /**
   * Creates the file and its folder, and writes the header.
   * @throws HumanError 'history-unwritable' if the file already exists or cannot be created
   */
  static async create(path: string, header: RunHeader): Promise<HistoryWriter> {
    try {
      await mkdir(dirname(path), { recursive: true });
      const writer = new HistoryWriter(path, await open(path, 'wx'), header);
      writer.#add(JSON.stringify(header));
      return writer;
    } catch (error) {
      throw unwritable(path, error);
    }
  }

  /** Appends a snapshot of an event, if the size budget allows. Write errors are not thrown until `close`. */
  append(event: HistoryEvent): void {
    const line = this.budget.lineFor(this.#paths.shorten(event));
    if (line !== undefined) this.#add(line);
    for (const { file } of 'line' in event ? framesOf(event) : []) if (isAbsolute(file)) this.#sources.add(file);
  }

  /**
   * Flushes buffered events and closes the file.
   * @throws HumanError 'history-unwritable' if a write failed, leaving the file truncated. An empty file is removed.
   */
  async close(): Promise<void> {
    while (this.#writing !== undefined) await this.#writing;
    await this.#file.close().catch((error: unknown) => this.#fail(error));
    if (this.#failure === undefined) return keepSources(this.#sources, this.#header);
    if ((await stat(this.path).catch(() => undefined))?.size === 0) await rm(this.path).catch(() => {});
    throw unwritable(this.path, this.#failure);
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
    // Batch the events that are recorded in the same turn of the event loop.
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

  /**
   * Flushes the buffer synchronously when asynchronous writes cannot keep up. The in-flight batch is written again as
   * well. Rewriting it is harmless, because the same bytes go to the same offset.
   */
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
    text(`Cannot write the history to ${path}: ${reason}.`, `无法写入历史文件 ${path}：${reason}。`),
    text(
      'Free up disk space, or choose another folder in the distributedLab.historyFolder setting.',
      '请清理磁盘空间，或在设置 distributedLab.historyFolder 中换一个文件夹。',
    ),
    { cause: error },
  );
}

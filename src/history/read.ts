/** Reads a run's history. `docs/history.md` has the format. */
import { createReadStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { HumanError } from '../protocol/errors.ts';
import type { History } from '../protocol/history.ts';
import { text } from '../protocol/text.ts';
import { encodingOf } from '../saved-text.ts';
import { DamagedHistory } from './damaged.ts';
import { HistoryLines } from './lines.ts';
import { historyIn, isInspectionPage } from './page.ts';

export interface ReadHistory {
  /** Events sorted by time. */
  readonly history: History;
  /** The last line was unfinished (the run was killed while it wrote) and is left out. */
  readonly truncated: boolean;
}

/**
 * Reads a history file, or the history in the page of a shared run.
 * @throws HumanError 'no-history' when there is no such file, 'damaged-history' (see {@link DamagedHistory}) and
 * 'foreign-history' as {@link parseHistory}
 */
export async function readHistory(path: string): Promise<ReadHistory> {
  const reader = new Reader(path);
  try {
    if (path.endsWith('.html')) return parseHistory(linesIn(path, await readFile(path, 'utf8')), path);
    for await (const chunk of createReadStream(path)) reader.push(chunk as Buffer);
  } catch (error) {
    if (error instanceof HumanError) throw error;
    const reason = error instanceof Error ? error.message : String(error);
    throw new HumanError(
      'no-history',
      text(`The history ${path} cannot be read: ${reason}.`, `无法读取历史文件 ${path}：${reason}。`),
      text('Check the name of the file.', '请检查文件名。'),
      { cause: error },
    );
  }
  return reader.end();
}

function linesIn(path: string, page: string): string {
  const lines = historyIn(page);
  if (lines !== undefined) return lines;
  if (isInspectionPage(page)) {
    throw new HumanError(
      'no-history',
      text(
        `${path} is a shared Inspector timeline. Only lab runs can be checked or replayed.`,
        `${path} 是检查器分享的时间线，只有实验的运行记录才能检查或回放。`,
      ),
      text('Open the file in a web browser.', '请用浏览器打开这个文件。'),
    );
  }
  throw new HumanError(
    'no-history',
    text(`There is no run in the page ${path}.`, `网页 ${path} 里没有运行记录。`),
    text('Choose one that ‘Share This Run…’ has made.', '请选择“分享本次运行…”生成的网页。'),
  );
}

/**
 * Reads a history from the content of a file.
 * @param file its name, for errors
 * @throws HumanError 'damaged-history' with line and column; 'foreign-history' when its format is another version's
 */
export function parseHistory(content: string | Buffer, file = 'history.jsonl'): ReadHistory {
  const reader = new Reader(file);
  reader.push(typeof content === 'string' ? Buffer.from(content) : content);
  return reader.end();
}

class Reader {
  readonly #file: string;
  readonly #lines: HistoryLines;
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });
  /** The pieces of a line whose end has not come yet. */
  #rest: Buffer[] = [];
  /** Of a file in UTF-16, as PowerShell writes; undefined before the first byte. */
  #recode: ((chunk: Buffer) => Buffer) | undefined;

  constructor(file: string) {
    this.#file = file;
    this.#lines = new HistoryLines(file);
  }

  push(bytes: Buffer): void {
    this.#recode ??= recoderFor(bytes);
    const chunk = this.#recode(bytes);
    let begin = 0;
    for (let end = chunk.indexOf(0x0a); end !== -1; end = chunk.indexOf(0x0a, begin)) {
      this.#lines.take(this.#decode(Buffer.concat([...this.#rest, chunk.subarray(begin, end)]), false), false);
      this.#rest = [];
      begin = end + 1;
    }
    if (begin < chunk.length) this.#rest.push(chunk.subarray(begin));
  }

  end(): ReadHistory {
    const last = Buffer.concat(this.#rest);
    const truncated = last.length > 0 && !this.#lines.take(this.#decode(last, true), true);
    const { header, events } = this.#lines;
    if (header === undefined) {
      const nothing = truncated
        ? text('the run was killed before its first line was written', '运行在写完第一行之前就被终止了')
        : text('the file is empty', '文件是空的');
      throw new DamagedHistory(this.#file, 1, 1, nothing);
    }
    // The recorder writes what reaches it; processes may reach it a few ms out of turn.
    const sorted = events.toSorted((a, b) => a.time - b.time || a.index - b.index);
    return { history: { header, events: sorted }, truncated };
  }

  /** @param torn the last character may lack bytes */
  #decode(bytes: Buffer, torn: boolean): string {
    try {
      return this.#decoder.decode(bytes, { stream: torn });
    } catch {
      const valid = bytes.toString('utf8').indexOf('\ufffd');
      throw this.#lines.damaged(Math.max(0, valid), text('this is not UTF-8', '不是合法的 UTF-8'));
    }
  }
}

/** What makes UTF-8 of a file that begins so. */
function recoderFor(first: Buffer): (chunk: Buffer) => Buffer {
  const encoding = encodingOf(first);
  if (encoding === 'utf-8') return (chunk) => chunk;
  const decoder = new TextDecoder(encoding);
  return (chunk) => Buffer.from(decoder.decode(chunk, { stream: true }));
}

import { setImmediate } from 'node:timers/promises';
import { maxBytes, mebibyte } from '../platform/files/size-limits.ts';
import { encodingOf } from '../platform/files/text-encoding.ts';
import type { History } from '../protocol/history.ts';
import { sharedIds } from '../protocol/shared-run.ts';
import { HumanError } from '../text/errors.ts';
import { text } from '../text/text.ts';
import { DamagedHistory } from './damaged-history.ts';
import { streamHistoryOrPage } from './detect-format.ts';
import { type DataElement, dataElement, isInspectionPage } from './html-embedding.ts';
import { LineValidator } from './line-validator.ts';
import { migrate } from './migration/migrate.ts';

/** The result of reading or parsing a history. */
export interface ReadHistory {
  /** Events sorted by time. */
  readonly history: History;
  /** Whether the last line was skipped because the run was killed while writing it. */
  readonly truncated: boolean;
}

/**
 * Reads a history from a history file or a shared run page, regardless of the file name.
 * @throws HumanError 'file-too-large' if the file exceeds a size limit
 * @throws HumanError 'no-history' if the file cannot be read or the page contains no run
 * @throws HumanError 'damaged-history' (see {@link DamagedHistory}) or 'foreign-history', as for {@link parseHistory}
 */
export async function readHistory(path: string): Promise<ReadHistory> {
  const reader = new Reader(path);
  try {
    for await (const content of streamHistoryOrPage(path)) {
      if (typeof content === 'string') return await readPage(path, content);
      reader.push(content);
    }
  } catch (error) {
    if (error instanceof HumanError) throw error;
    const reason = error instanceof Error ? error.message : String(error);
    throw new HumanError(
      'no-history',
      text(`Cannot read the history ${path}: ${reason}.`, `无法读取历史文件 ${path}：${reason}。`),
      text('Check the file name.', '请检查文件名。'),
      { cause: error },
    );
  }
  return reader.end();
}

async function readPage(path: string, page: string): Promise<ReadHistory> {
  const { content, offset, closed } = historyIn(path, page);
  let linesBefore = 0;
  for (let at = page.indexOf('\n'); at !== -1 && at < offset; at = page.indexOf('\n', at + 1)) linesBefore++;
  const reader = new Reader(path, linesBefore);
  const bytes = Buffer.from(closed ? `${content}\n` : content);
  for (let at = 0; at < bytes.length; at += mebibyte) {
    reader.push(bytes.subarray(at, at + mebibyte));
    // Yield to keep the extension host responsive while parsing a large page.
    await setImmediate();
  }
  return reader.end();
}

function historyIn(path: string, page: string): DataElement {
  const element = dataElement(page, sharedIds.history);
  if (element) return element;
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
    text(`The page ${path} does not contain a run.`, `网页 ${path} 里没有运行记录。`),
    text(
      'Use the original file from ‘Share This Run…’. Web archives (.mhtml), mail filters and file previews can remove its data.',
      '请使用“分享本次运行…”生成的原始文件。网页存档（.mhtml）、邮件过滤和文件预览可能会去掉其中的数据。',
    ),
  );
}

/**
 * Parses the contents of a history file.
 * @param file the file name to use in error messages
 * @throws HumanError 'damaged-history', with the line and column, if the content is invalid
 * @throws HumanError 'foreign-history' if the format version is unsupported
 */
export function parseHistory(content: string | Buffer, file = 'history.jsonl'): ReadHistory {
  const reader = new Reader(file);
  reader.push(typeof content === 'string' ? Buffer.from(content) : content);
  return reader.end();
}

class Reader {
  readonly #file: string;
  readonly #lines: LineValidator;
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });
  /** Buffered chunks of the current, incomplete line. */
  #rest: Buffer[] = [];
  #restBytes = 0;
  /** The byte that ends a line; undefined before the first chunk. */
  #lineEnd: number | undefined;
  /** Converter to UTF-8, needed for the UTF-16 files that PowerShell writes. Undefined before the first chunk. */
  #recode: ((chunk: Buffer) => Buffer) | undefined;

  constructor(file: string, linesBefore = 0) {
    this.#file = file;
    this.#lines = new LineValidator(file, linesBefore);
  }

  push(bytes: Buffer): void {
    if (!this.#recode && isArchive(bytes)) {
      throw this.#lines.damaged(0, text('this is a compressed file, so extract it first', '这是压缩文件，请先解压'));
    }
    this.#recode ??= recoderFor(bytes);
    const chunk = this.#recode(bytes);
    this.#lineEnd ??= chunk.includes('\r{') && !chunk.includes('\n{') ? 0x0d : 0x0a;
    let begin = 0;
    for (let end = chunk.indexOf(this.#lineEnd); end !== -1; end = chunk.indexOf(this.#lineEnd, begin)) {
      this.#hold(chunk.subarray(begin, end));
      this.#lines.take(this.#decode(Buffer.concat(this.#rest), false), false);
      this.#rest = [];
      this.#restBytes = 0;
      begin = end + 1;
    }
    if (begin < chunk.length) this.#hold(chunk.subarray(begin));
  }

  #hold(piece: Buffer): void {
    this.#rest.push(piece);
    this.#restBytes += piece.length;
    if (this.#restBytes <= maxBytes.historyLine) return;
    const size = `${maxBytes.historyLine / mebibyte} MiB`;
    throw this.#lines.damaged(0, text(`the line is longer than the limit of ${size}`, `该行超过了长度上限 ${size}`));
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
    // Events are recorded in arrival order, so those from different processes can be a few ms out of order.
    const sorted = events.toSorted((a, b) => a.time - b.time || a.index - b.index);
    return { history: migrate({ header, events: sorted }), truncated };
  }

  /** @param torn whether the last character may be incomplete */
  #decode(bytes: Buffer, torn: boolean): string {
    try {
      return this.#decoder.decode(bytes, { stream: torn });
    } catch {
      const valid = bytes.toString('utf8').indexOf('\ufffd');
      throw this.#lines.damaged(Math.max(0, valid), text('invalid UTF-8', '不是合法的 UTF-8'));
    }
  }
}

/** Detects the encoding from a file's first chunk and returns a function that converts chunks to UTF-8. */
function recoderFor(first: Buffer): (chunk: Buffer) => Buffer {
  const encoding = encodingOf(first);
  if (encoding === 'utf-8') return (chunk) => chunk;
  const decoder = new TextDecoder(encoding);
  return (chunk) => Buffer.from(decoder.decode(chunk, { stream: true }));
}

/** Recognizes the signatures of gzip and ZIP. CI systems deliver artifacts in these formats. */
function isArchive(first: Buffer): boolean {
  return /^(?:1f8b|504b0304)/.test(first.toString('hex', 0, 4));
}

import { setImmediate } from 'node:timers/promises';
import { maxBytes, mebibyte } from '../platform/files/size-limits.ts';
import { encodingOf } from '../platform/files/text-encoding.ts';
import { HumanError } from '../protocol/errors.ts';
import type { History } from '../protocol/history.ts';
import { sharedIds } from '../protocol/shared-run.ts';
import { text } from '../protocol/text.ts';
import { DamagedHistory } from './damaged-history.ts';
import { streamHistoryOrPage } from './detect-format.ts';
import { type DataElement, dataElement, isInspectionPage } from './html-embedding.ts';
import { LineValidator } from './line-validator.ts';

export interface ReadHistory {
  /** Events sorted by time. */
  readonly history: History;
  /** The last line was unfinished (the run was killed while it wrote) and is left out. */
  readonly truncated: boolean;
}

/**
 * Reads a history file, or the history in the page of a shared run, whatever the file is called.
 * @throws HumanError 'file-too-large', 'no-history' when there is no such file, 'damaged-history' (see {@link DamagedHistory}) and
 * 'foreign-history' as {@link parseHistory}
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
      text(`The history ${path} cannot be read: ${reason}.`, `无法读取历史文件 ${path}：${reason}。`),
      text('Check the name of the file.', '请检查文件名。'),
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
    // The extension host stays responsive while a large page is parsed.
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
    text(`There is no run in the page ${path}.`, `网页 ${path} 里没有运行记录。`),
    text(
      'Use the original file from ‘Share This Run…’. Web archives (.mhtml), mail filters and file previews can remove its data.',
      '请使用“分享本次运行…”生成的原始文件。网页存档（.mhtml）、邮件过滤和文件预览可能会去掉其中的数据。',
    ),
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
  readonly #lines: LineValidator;
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });
  /** The pieces of a line whose end has not come yet. */
  #rest: Buffer[] = [];
  #restBytes = 0;
  /** The byte that ends a line; undefined before the first chunk. */
  #lineEnd: number | undefined;
  /** Of a file in UTF-16, as PowerShell writes; undefined before the first byte. */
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

/** Recognizes the signatures of gzip and ZIP. CI systems deliver artifacts in these formats. */
function isArchive(first: Buffer): boolean {
  return /^(?:1f8b|504b0304)/.test(first.toString('hex', 0, 4));
}

/** Checks a history line by line: each for itself against the schema, then against the lines before it. */
import * as v from 'valibot';
import { maxHistoryLines, tooManyLines } from '../platform/files/size-limits.ts';
import { HumanError } from '../protocol/errors.ts';
import type { HistoryEvent, RunHeader } from '../protocol/history.ts';
import { historyEvent, runHeader } from '../protocol/history.ts';
import type { Text } from '../protocol/text.ts';
import { text } from '../protocol/text.ts';
import { SourcePaths } from '../redaction/source-paths.ts';
import { DamagedHistory } from './damaged-history.ts';
import { parseJson, schemaError } from './json-errors.ts';
import type { JsonPath } from './json-position.ts';
import { offsetOf } from './json-position.ts';

const reformatted = text(
  'a history has one JSON object per line, but this is indented JSON or an array',
  '历史文件应每行一个 JSON 对象，而这是带缩进的 JSON 或数组',
);

/** Takes the lines of a file one by one and says what is wrong with the first that is. */
export class LineValidator {
  readonly events: HistoryEvent[] = [];
  readonly #file: string;
  readonly #paths = new SourcePaths();
  #header: RunHeader | undefined;
  #number: number;
  /** Operations that have begun: still without an end, or not. */
  readonly #operations = new Map<number, { process: string; operation: string; open: boolean }>();
  /** The latest time of each process's operations, by whoever dates them, ns. */
  readonly #times = new Map<string, number>();

  /** @param linesBefore the lines of a page that precede its history */
  constructor(file: string, linesBefore = 0) {
    this.#number = linesBefore;
    this.#file = file;
  }

  /** undefined: there was no line. */
  get header(): RunHeader | undefined {
    return this.#header;
  }

  /**
   * Takes the next line.
   * @param torn it has no end of line, so a run that was killed may have left it unfinished
   * @returns false when it is unfinished indeed, and was left out
   * @throws HumanError 'damaged-history' with the place, 'foreign-history' for a format that we do not read
   */
  take(written: string, torn: boolean): boolean {
    this.#number++;
    if (this.#number > maxHistoryLines) throw tooManyLines(this.#file);
    const line = unquoted(written);
    // An editor may have added it.
    if (line.trim() === '') return true;
    const { value, flaw: broken } = parseJson(line, text('the line ends here', '该行到此中断'));
    if (broken?.offset === line.length && torn) return false;
    if (this.#header === undefined && /^(?:\{$|\[)/.test(line.trim())) throw this.#damaged(0, reformatted);
    if (broken) throw this.#damaged(broken.offset, broken.expected);
    if (this.#header === undefined) this.#header = this.#checkHeader(line, value);
    else this.#add(line, this.#checkShape(historyEvent, line, value));
    return true;
  }

  /** Where in the line something is wrong that `take` cannot see: bytes that are not UTF-8. */
  damaged(offset: number, expected: Text): DamagedHistory {
    this.#number++;
    return this.#damaged(offset, expected);
  }

  #checkHeader(line: string, value: unknown): RunHeader {
    const format = (value as { format?: unknown } | null)?.format;
    if (typeof format === 'number' && format !== 1) {
      throw new HumanError(
        'foreign-history',
        text(
          `The history ${this.#file} has format ${format}; this version of Distributed Lab reads format 1.`,
          `历史文件 ${this.#file} 的格式版本是 ${format}，当前版本的 Distributed Lab 只支持格式 1。`,
        ),
        text('Open it with the version that wrote it.', '请用生成它的那个版本打开。'),
      );
    }
    return this.#checkShape(runHeader, line, value);
  }

  #checkShape<S extends v.GenericSchema>(schema: S, line: string, value: unknown): v.InferOutput<S> {
    const parsed = v.safeParse(schema, value);
    if (parsed.success) return parsed.output;
    const { offset, expected } = schemaError(line, parsed.issues[0], text('the line', '该行'));
    throw this.#damaged(offset, expected);
  }

  #add(line: string, event: HistoryEvent): void {
    const refuse = (path: JsonPath, expected: Text): never => {
      throw this.#damaged(offsetOf(line, path), expected);
    };
    const last = this.events.at(-1);
    if (last !== undefined && event.index <= last.index) {
      refuse(['index'], text(`the index must be above ${last.index}`, `index 应大于 ${last.index}`));
    }
    if (event.type === 'invoke' || event.type === 'ok' || event.type === 'fail' || event.type === 'info') {
      this.#addOperation(event, refuse);
    }
    this.events.push(this.#paths.resolve(event));
  }

  #addOperation(event: Extract<HistoryEvent, { op: number }>, refuse: (path: JsonPath, expected: Text) => never): void {
    const { type, op, process, operation, time, key } = event;
    // The lab process dates what the scene asks for, a client what it does for that: on a busy machine this is heard of late.
    const dated = event.parent === undefined && event.service === undefined ? process : `${process}, by itself`;
    const before = this.#times.get(dated) ?? 0;
    if (time < before) {
      refuse(
        ['time'],
        text(`${process}'s time went back from ${before}`, `${process} 的时间倒退了，此前已到 ${before}`),
      );
    }
    if (key === undefined && (operation === 'acquire' || operation === 'release')) {
      refuse([], text(`an ${operation} must name its "key"`, `${operation} 必须带有 "key"`));
    }
    const known = this.#operations.get(op);
    if (type === 'invoke') {
      if (known) refuse(['op'], text(`operation ${op} has begun before`, `操作 ${op} 之前已经开始过`));
      this.#operations.set(op, { process, operation, open: true });
    } else {
      if (!known) refuse(['op'], text(`operation ${op} was never invoked`, `操作 ${op} 没有对应的 invoke`));
      else if (!known.open) refuse(['op'], text(`operation ${op} has ended before`, `操作 ${op} 之前已经结束`));
      else if (known.process !== process) {
        refuse(['process'], text(`operation ${op} is ${known.process}'s`, `操作 ${op} 属于 ${known.process}`));
      } else if (known.operation !== operation) {
        refuse(['operation'], text(`operation ${op} is '${known.operation}'`, `操作 ${op} 是 '${known.operation}'`));
      } else known.open = false;
    }
    this.#times.set(dated, time);
  }

  #damaged(offset: number, expected: Text): DamagedHistory {
    return new DamagedHistory(this.#file, this.#number, offset + 1, expected);
  }
}

/** A spreadsheet puts what has commas into quotes, and doubles those in it. */
function unquoted(line: string): string {
  const [, cell] = /^"(\{"".*)"\s*$/.exec(line) ?? [];
  return cell?.replaceAll('""', '"') ?? line;
}

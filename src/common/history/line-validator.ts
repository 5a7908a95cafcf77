/** Validates each line of a history against the schema, then checks that it is consistent with the preceding lines. */
import * as v from 'valibot';
import { maxHistoryLines, tooManyLines } from '../platform/files/size-limits.ts';
import { type HistoryEvent, historyEvent, type RunHeader, runHeader } from '../protocol/history.ts';
import { SourcePaths } from '../redaction/source-paths.ts';
import { HumanError } from '../text/errors.ts';
import { type Text, text } from '../text/text.ts';
import { DamagedHistory } from './damaged-history.ts';
import { parseJson, schemaError } from './json-errors.ts';
import { type JsonPath, offsetOf } from './json-position.ts';

const reformatted = text(
  'expected one JSON object per line, but found indented JSON or an array',
  '历史文件应每行一个 JSON 对象，而这是带缩进的 JSON 或数组',
);

/** Consumes a file line by line and throws at the first invalid line. */
export class LineValidator {
  readonly events: HistoryEvent[] = [];
  readonly #file: string;
  readonly #paths = new SourcePaths();
  #header: RunHeader | undefined;
  #number: number;
  /** All operations invoked so far, and whether each is still pending. */
  readonly #operations = new Map<number, { process: string; operation: string; open: boolean }>();
  /** The latest timestamp for each process, in nanoseconds. Operations and commands are tracked separately. */
  readonly #times = new Map<string, number>();

  /** @param linesBefore the number of lines before the history, if it is embedded in an HTML page */
  constructor(file: string, linesBefore = 0) {
    this.#number = linesBefore;
    this.#file = file;
  }

  /** Undefined until the first line has been read. */
  get header(): RunHeader | undefined {
    return this.#header;
  }

  /**
   * Validates and stores the next line.
   * @param torn whether the line has no line ending, in which case a killed run may have left it incomplete
   * @returns false if the line was incomplete and was skipped
   * @throws HumanError 'damaged-history' if the line is invalid, or 'foreign-history' if the format is unsupported
   */
  take(line: string, torn: boolean): boolean {
    this.#number++;
    if (this.#number > maxHistoryLines) throw tooManyLines(this.#file);
    // Ignore blank lines, which an editor may have added.
    if (line.trim() === '') return true;
    const { value, flaw: broken } = parseJson(line, text('unexpected end of line', '该行到此中断'));
    if (broken?.offset === line.length && torn) return false;
    if (this.#header === undefined && /^(?:\{$|\[)/.test(line.trim())) throw this.#damaged(0, reformatted);
    if (broken) throw this.#damaged(broken.offset, broken.expected);
    if (this.#header === undefined) this.#header = this.#checkHeader(line, value);
    else this.#add(line, this.#checkShape(historyEvent, line, value));
    return true;
  }

  /**
   * Creates an error that refers to the next line. Use it for problems that `take` cannot detect, such as invalid
   * UTF-8.
   */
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
          `The history ${this.#file} uses format ${format}, but this version of Distributed Lab supports only format 1.`,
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
    const reject = (path: JsonPath, expected: Text): never => {
      throw this.#damaged(offsetOf(line, path), expected);
    };
    const last = this.events.at(-1);
    if (last !== undefined && event.index <= last.index) {
      reject(['index'], text(`the index must be greater than ${last.index}`, `index 应大于 ${last.index}`));
    }
    if (event.type === 'invoke' || event.type === 'ok' || event.type === 'fail' || event.type === 'info') {
      this.#addOperation(event, reject);
    }
    this.events.push(this.#paths.resolve(event));
  }

  #addOperation(event: Extract<HistoryEvent, { op: number }>, reject: (path: JsonPath, expected: Text) => never): void {
    const { type, op, process, operation, time, key } = event;
    // The lab process timestamps a scene's operations, whereas the client timestamps its own commands. Check the two
    // sequences separately, because the client's events can arrive late on a busy machine.
    const clock = event.parent === undefined && event.service === undefined ? process : `${process}, by itself`;
    const before = this.#times.get(clock) ?? 0;
    if (time < before) {
      reject(
        ['time'],
        text(
          `${process}'s timestamp is earlier than its previous timestamp, ${before}`,
          `${process} 的时间倒退了，此前已到 ${before}`,
        ),
      );
    }
    if (key === undefined && (operation === 'acquire' || operation === 'release')) {
      reject([], text(`the ${operation} operation must have a "key"`, `${operation} 必须带有 "key"`));
    }
    const known = this.#operations.get(op);
    if (type === 'invoke') {
      if (known) reject(['op'], text(`operation ${op} was already invoked`, `操作 ${op} 之前已经开始过`));
      this.#operations.set(op, { process, operation, open: true });
    } else {
      if (!known) reject(['op'], text(`operation ${op} was never invoked`, `操作 ${op} 没有对应的 invoke`));
      else if (!known.open) reject(['op'], text(`operation ${op} has already completed`, `操作 ${op} 之前已经结束`));
      else if (known.process !== process) {
        reject(['process'], text(`operation ${op} belongs to ${known.process}`, `操作 ${op} 属于 ${known.process}`));
      } else if (known.operation !== operation) {
        reject(
          ['operation'],
          text(`operation ${op} was invoked as '${known.operation}'`, `操作 ${op} 是 '${known.operation}'`),
        );
      } else known.open = false;
    }
    this.#times.set(clock, time);
  }

  #damaged(offset: number, expected: Text): DamagedHistory {
    return new DamagedHistory(this.#file, this.#number, offset + 1, expected);
  }
}

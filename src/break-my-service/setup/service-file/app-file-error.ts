import { type JsonPath, offsetOf, positionOf } from '../../../common/history/json-position.ts';
import { HumanError } from '../../../common/text/errors.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { writtenPath } from './users.ts';

/** A JSON file's name for messages, and its content. */
export interface JsonSource {
  readonly file: string;
  readonly json: string;
}

const seeManual = text(
  'Correct the file. See "Service file" in the manual (docs/reference/service-file.md) for the format.',
  '请修正该文件。格式见手册中的“服务文件”（docs/reference/service-file.zh-cn.md）。',
);

/** An error at a position in a service file or a regression test. Its message starts with `file:line:column`. */
export class AppFileError extends HumanError {
  /** The line and column are counted from 1. */
  readonly line: number;
  readonly column: number;
  /** A clause that describes the problem, without a final period. */
  readonly why: Text;

  /** @param at an offset in the file, or the path of a value */
  constructor({ file, json }: JsonSource, at: number | JsonPath, why: Text, next: Text = seeManual) {
    const { line, column } = positionOf(json, typeof at === 'number' ? at : offsetOf(json, writtenPath(json, at)));
    const where = `${file}:${line}:${column}`;
    super('bad-app-file', text(`${where}: ${why.en}.`, `${where}：${why['zh-cn']}。`), next);
    this.line = line;
    this.column = column;
    this.why = why;
    this.facts = { position: { file, line, column }, why };
  }
}

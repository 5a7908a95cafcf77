import { HumanError } from '../protocol/errors.ts';
import type { Text } from '../protocol/text.ts';
import { text } from '../protocol/text.ts';

/** A history file that is not one: where, and what should have been there. */
export class DamagedHistory extends HumanError {
  readonly file: string;
  /** From 1. */
  readonly line: number;
  /** From 1, in UTF-16 units, as editors count. */
  readonly column: number;

  constructor(file: string, line: number, column: number, expected: Text) {
    super(
      'damaged-history',
      text(
        `The history ${file} is damaged at line ${line}, column ${column}: ${expected.en}.`,
        `历史文件 ${file} 第 ${line} 行第 ${column} 列已损坏：${expected['zh-cn']}。`,
      ),
      text('Run the scene again for a new history.', '请重新运行场景，生成新的历史文件。'),
    );
    this.file = file;
    this.line = line;
    this.column = column;
  }
}

/**
 * Runs a checker on a history from a file. The format allows any arguments and row values, but each lab expects its own.
 * @throws HumanError 'damaged-history' if the checker cannot interpret a value
 */
export function checkStored<T>(file: string, check: () => T): T {
  try {
    return check();
  } catch (cause) {
    if (cause instanceof HumanError) throw cause;
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new HumanError(
      'damaged-history',
      text(
        `The history ${file} contains a value that the lab's checker cannot interpret (${reason}).`,
        `历史文件 ${file} 中有实验的检查程序无法解析的值（${reason}）。`,
      ),
      text(
        'Run the scene again for a new history. If nobody edited the file, please report this.',
        '请重新运行场景，生成新的历史文件。如果文件未经修改，欢迎反馈这个问题。',
      ),
      { cause },
    );
  }
}

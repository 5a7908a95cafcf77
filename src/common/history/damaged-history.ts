import { HumanError } from '../text/errors.ts';
import { type Text, text } from '../text/text.ts';

/** An error in a history file, with its position and a description of what was expected. */
export class DamagedHistory extends HumanError {
  readonly file: string;
  /** 1-based line number. */
  readonly line: number;
  /** 1-based column in UTF-16 code units, as in editors. */
  readonly column: number;

  constructor(file: string, line: number, column: number, expected: Text) {
    super(
      'damaged-history',
      text(
        `The history ${file} is damaged at line ${line}, column ${column}: ${expected.en}.`,
        `历史文件 ${file} 第 ${line} 行第 ${column} 列已损坏：${expected['zh-cn']}。`,
      ),
      text('Run the scene again to record a new history.', '请重新运行场景，生成新的历史文件。'),
    );
    this.file = file;
    this.line = line;
    this.column = column;
  }
}

/**
 * Runs a checker on a history that was read from a file. The file format allows arbitrary arguments and row values, so
 * even a valid file may contain values that the lab's checker does not expect.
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
        'Run the scene again to record a new history. If the file was not edited, please report this as a bug.',
        '请重新运行场景，生成新的历史文件。如果文件未经修改，欢迎反馈这个问题。',
      ),
      { cause },
    );
  }
}

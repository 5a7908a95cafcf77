import { HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';

/** An error in a workspace lab, with its file, position and cause. */
export class LabFileError extends HumanError {
  readonly file: string;
  /**
   * The 1-based line number, or undefined if the error applies to the whole file. {@link column} is also 1-based and is
   * measured in UTF-16 code units.
   */
  readonly line: number | undefined;
  readonly column: number | undefined;

  /** @param why a clause that describes the problem, without a final period */
  constructor(file: string, why: Text, position?: { readonly line: number; readonly column: number }) {
    const at = position ? `:${position.line}:${position.column}` : '';
    super(
      'broken-lab',
      text(`${file}${at}: ${why.en}.`, `${file}${at}：${why['zh-cn']}。`),
      text(
        'Fix the lab definition. See "Writing a lab" in the manual (docs/authoring.md) for a complete example.',
        '请修正实验定义；完整的例子见手册中的“编写实验”（docs/authoring.zh-cn.md）。',
      ),
    );
    this.file = file;
    this.line = position?.line;
    this.column = position?.column;
  }
}

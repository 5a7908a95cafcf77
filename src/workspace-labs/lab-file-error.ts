import { HumanError } from '../protocol/errors.ts';
import type { Text } from '../protocol/text.ts';
import { text } from '../protocol/text.ts';

/** A lab of a workspace that cannot be used: in which file, where, and why. */
export class LabFileError extends HumanError {
  readonly file: string;
  /** From 1, as {@link column}, in UTF-16 units; undefined: it concerns the whole file. */
  readonly line: number | undefined;
  readonly column: number | undefined;

  /** @param why the rest of a sentence, without its full stop */
  constructor(file: string, why: Text, place?: { readonly line: number; readonly column: number }) {
    const at = place ? `:${place.line}:${place.column}` : '';
    super(
      'broken-lab',
      text(`${file}${at}: ${why.en}.`, `${file}${at}：${why['zh-cn']}。`),
      text('Mend it there; docs/authoring.md shows a whole lab.', '请在此处修正；完整的例子见 docs/authoring.md。'),
    );
    this.file = file;
    this.line = place?.line;
    this.column = place?.column;
  }
}

/** The wording of findings. The extension loads it at activation, so it imports no schema. */

import type { CitedStatement } from '../protocol/app/evidence.ts';
import { type Text, text } from '../text/text.ts';

export const reviewLabel: Text = text('Difference to review', '待确认的差异');

export const reviewNotice: Text = text(
  `${reviewLabel.en}: this is not a pass, but it fails a build only after you accept the invariant.`,
  `${reviewLabel['zh-cn']}：这不算通过；接受该不变量之后，它才会使构建失败。`,
);

/** Formats a statement with its caption on one line. */
export const statementLine = ({ caption, text: sent }: CitedStatement): Text =>
  text(`${caption.en} ${sent}`, `${caption['zh-cn']}${sent}`);

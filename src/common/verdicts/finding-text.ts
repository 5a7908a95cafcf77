/** The wording of findings. The extension loads it at activation, so it imports no schema. */

import type { CitedStatement } from '../protocol/app/evidence.ts';
import type { Outline } from '../protocol/outline.ts';
import { type Text, text } from '../text/text.ts';

export const reviewLabel: Text = text('Difference to review', '待确认的差异');

export const knownLabel: Text = text('Known failure', '已知失败');

export const reviewNotice: Text = text(
  `${reviewLabel.en}: the result is undecided until you accept the invariant, or delete it if this is intended.`,
  `${reviewLabel['zh-cn']}：结果未定。请接受该不变量；如果这是预期行为，请删除它。`,
);

export const unconfirmedNotice: Text = text('Unconfirmed: seen in one run so far.', '未确认：目前只在一次运行中出现。');

/** Formats a statement with its caption on one line. */
export const statementLine = ({ caption, text: sent }: CitedStatement): Text =>
  text(`${caption.en} ${sent}`, `${caption['zh-cn']}${sent}`);

export function outlineTitle({ client, kind, name }: Outline): Text {
  if (kind === 'delivery')
    return text(`Steps of the consumer of ${name} in ${client}`, `${client} 中 ${name} 的消费者的步骤`);
  return text(
    `Steps of ${name || 'background work'} in ${client}`,
    `${client} 中${name ? ` ${name} ` : '后台任务'}的步骤`,
  );
}

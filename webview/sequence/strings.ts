/** The text of the sequence diagram and the table below it. */
import { type Text, text } from '../../src/common/text/text.ts';
import type { SequenceRow } from './model/sequence-types.ts';

export const strings = {
  diagram: text('Sequence diagram', '时序图'),
  empty: text('No requests yet.', '还没有请求。'),
  showAll: (count: number): Text => text(`All ${count} events`, `全部 ${count} 个事件`),
  earlier: (count: number): Text => text(`Earlier events (${count})`, `更早的事件（${count}）`),
  later: (count: number): Text => text(`Later events (${count})`, `更晚的事件（${count}）`),
  route: (from: string, to: readonly string[]): Text =>
    to.length === 0 ? text(from, from) : text(`${from} to ${to.join(', ')}`, `${from} 到 ${to.join('、')}`),
  storage: (stores: readonly string[]): Text => text(`Storage: ${stores.join(', ')}`, `存储：${stores.join('、')}`),
  neverSent: ({ en, 'zh-cn': zhCn }: Text): Text => text(`${en}: never sent`, `${zhCn}：从未发出`),
  fault: ({ en, 'zh-cn': zhCn }: Text): Text => text(`Fault: ${en}`, `故障：${zhCn}`),
  response: text('Response', '响应'),
  result: text('Result', '结果'),
  columns: [text('Before', '之前'), text('After', '之后'), text('Expected', '预期')],
  wrong: text('Wrong', '错误'),
} as const;

/** Describes the outcome of a message that has no response to show. */
export const statusLabels: Readonly<Partial<Record<SequenceRow['status'], Text>>> = {
  refused: text('refused', '被拒绝'),
  failed: text('failed', '失败'),
  undelivered: text('not delivered', '未送达'),
  unanswered: text('no response', '无响应'),
};

export const roleLabels: Readonly<Record<NonNullable<SequenceRow['role']>, Text>> = {
  cause: text('Cause', '起因'),
  damage: text('Damage', '损害'),
  protection: text('Decisive event', '决定性事件'),
};

/** UI strings for the command list. */
import { type Text, text } from '../../src/common/text/text.ts';

export const strings = {
  list: text('Commands and calls', '命令和调用'),
  filter: text('Filter commands', '筛选命令'),
  failuresOnly: text('Failures only', '仅显示失败'),
  empty: text('No commands have been sent.', '尚未发送任何命令。'),
  noMatch: text('No commands match the filter.', '没有符合筛选条件的命令。'),
  previous: text('Previous page', '上一页'),
  next: text('Next page', '下一页'),
  latest: text('Show latest', '显示最新'),
  parameters: text('Parameters', '参数'),
  idempotencyKey: text('Idempotency key', '幂等键'),
  reply: text('Reply', '响应'),
  error: text('Error', '错误'),
  sentFrom: text('Selected command:', '所选命令：'),
  blamed: text('Caused the failure', '导致本次失败'),
  status: {
    ok: text('OK', '成功'),
    refused: text('Refused', '被拒绝'),
    fail: text('Failed', '失败'),
    info: text('Outcome unknown', '结果未知'),
    pending: text('Waiting', '等待响应'),
  },
  noReply: text('No reply', '未收到响应'),
  rows: (count: number): Text => text(count === 1 ? '1 row' : `${count} rows`, `${count} 行`),
  count: (shown: number, all: number): Text =>
    shown === all
      ? text(all === 1 ? '1 command' : `${all} commands`, `共 ${all} 条`)
      : text(`${shown} of ${all}`, `${shown} 条，共 ${all} 条`),
} as const;

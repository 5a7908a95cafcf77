/** Text for the timeline's rows, legend and zoom controls. */
import { type Text, text } from '../../src/common/text/text.ts';

export const strings = {
  zoomIn: text('Zoom in', '放大'),
  zoomOut: text('Zoom out', '缩小'),
  fit: text('Zoom to fit', '显示全部'),
  zoomHint: text('Ctrl/Cmd+scroll to zoom. Drag to pan.', '按住 Ctrl/Cmd 滚动可缩放，拖动可平移。'),
  doubleClick: text(' (double-click)', '（双击）'),
  legend: text('Legend', '图例'),
  finalValue: text('final value', '最终值'),
  currentValue: text('current value', '当前值'),
  exists: text('exists', '存在'),
  removed: text('removed', '已移除'),
  prepared: text('prepared', '已准备'),
  committed: text('committed', '已提交'),
  undone: text('rolled back or undone', '已回滚或撤销'),
  pending: text('in progress', '进行中'),
  waiting: text('waiting', '等待中'),
  initial: text('initial', '初始值'),
  held: text('lock held', '持有锁'),
  expired: text('held after expiry', '过期后仍持有'),
  leaseLeft: text('lease left', '剩余租约'),
  ttlLeft: text('TTL left', '剩余 TTL'),
  renewal: text('renewal', '续期'),
  command: text('command', '命令'),
  paused: text('frozen or paused', '冻结或暂停'),
  linkFault: text('link fault', '链路故障'),
  serverFault: text('server fault', '服务器故障'),
  waitingFor: (target: string): Text => text(`waiting for ${target}`, `等待 ${target}`),
} as const;

/** What remains of a key after it was removed, by the cause of the removal. */
export const removals: ReadonlyMap<string, Text> = new Map([
  ['committed', strings.committed],
  ['aborted', text('rolled back', '已回滚')],
  ['unknown', text('outcome unknown', '结果未知')],
  ['over', text('wait ended', '等待结束')],
  ['expired', text('expired', '已过期')],
  ['acknowledged', text('acknowledged', '已确认')],
]);

/** The fault cases that a search can test at an injection point. Each workload chooses its cases, targets and durations. */
import type { FaultKind, TargetKind } from './faults.ts';
import { type Text, text } from './text.ts';

interface FaultCaseDefinition {
  /** The process at the injection point, the server that it calls there, or the link between the two. */
  readonly on: TargetKind;
  /** The connection is severed when the fault ends, so the blocked traffic is lost. */
  readonly sever?: true;
  /** Injected once per process, for the whole run. */
  readonly wholeRun?: true;
  /** Also tested at points that only an earlier fault leads to. Each costs a run, and these find the most bugs. */
  readonly followUp?: true;
  /** Groups similar cases in a search's summary. */
  readonly group: Text;
  /** Follows the name of the process. */
  readonly label: Text;
}

const pause = { on: 'client', group: text('pause', '停顿') } as const;
const lostReply = { on: 'link', sever: true, group: text('a lost answer', '回复丢失') } as const;
const silence = { on: 'link', group: text('silence', '没有应答') } as const;
const skew = { on: 'client', wholeRun: true, group: text('a wrong clock', '时钟不准') } as const;

/** An ID is a fault kind with an optional qualifier. A long fault outlasts the lease or session; a short one does not. */
const definitions = {
  kill: { on: 'client', followUp: true, group: text('death', '宕机'), label: text('dies', '宕机') },
  'freeze:long': { ...pause, label: text('stands still for long', '长时间停顿') },
  'freeze:short': { ...pause, label: text('pauses', '短暂停顿') },
  'hold:discard-once': { ...lostReply, followUp: true, label: text('loses the answer', '丢失回复') },
  'hold:discard-repeatedly': { ...lostReply, label: text('loses answer after answer', '接连丢失回复') },
  'cut:discard': { ...silence, sever: true, label: text('loses all that it sends', '发出的请求全部丢失') },
  // The command fails at once without reaching the server, and so does each retry.
  'cut:refuse': {
    on: 'link',
    sever: true,
    followUp: true,
    group: text('an outage', '数据库不可用'),
    label: text('loses its database, try after try', '数据库连不上，重试也失败'),
  },
  'cut:short': { ...silence, label: text('gets no answer', '短时间没有应答') },
  'cut:until-expiry': { ...silence, label: text('gets no answer until its session ends', '直到会话到期才有应答') },
  'cut:long': { ...silence, label: text('gets no answer for long', '长时间没有应答') },
  'clock-ahead': { ...skew, label: text('has a clock that is 5 minutes ahead', '时钟快 5 分钟') },
  'clock-behind': { ...skew, label: text('has a clock that is 5 minutes behind', '时钟慢 5 分钟') },
  'cut:server': {
    on: 'server',
    group: text('a partition', '网络分区'),
    label: text('asks a server that is cut off from the others', '所问的节点与其他节点断开'),
  },
} satisfies Partial<Record<FaultKind | `${FaultKind}:${string}`, FaultCaseDefinition>>;

export type FaultCaseId = keyof typeof definitions;
export const faultCases: Readonly<Record<FaultCaseId, FaultCaseDefinition>> = definitions;
export const faultCaseIds = Object.keys(definitions) as FaultCaseId[];

export function faultKindOf(id: FaultCaseId): FaultKind {
  return id.split(':')[0] as FaultKind;
}

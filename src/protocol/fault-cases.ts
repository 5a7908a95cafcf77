/** The fault cases that a search can test at an injection point. Each workload chooses its cases, targets and durations. */
import type { FaultKind, TargetKind } from './faults.ts';
import { type Text, text } from './text.ts';

interface FaultCaseDefinition {
  /**
   * The fault's target. 'client' is the process that reached the injection point, 'server' is the server being called,
   * and 'link' is the connection between them.
   */
  readonly on: TargetKind;
  /** The connection is severed when the fault ends, so the blocked traffic is lost. */
  readonly sever?: true;
  /** Set if the fault lasts for the whole run. Such a fault is tested only once per process. */
  readonly wholeRun?: true;
  /**
   * Set if the fault case is also tested at injection points that are reachable only after an earlier fault. Each test
   * requires an extra run, so this flag is limited to the fault cases that find the most bugs.
   */
  readonly followUp?: true;
  /** A category that groups similar cases in the search summary. */
  readonly group: Text;
  /** A verb phrase that follows the process name, as in 'A crashes'. */
  readonly label: Text;
}

const pause = { on: 'client', group: text('pauses', '停顿') } as const;
const lostReply = { on: 'link', sever: true, group: text('lost responses', '响应丢失') } as const;
const networkOutage = { on: 'link', group: text('network outages', '网络中断') } as const;
const skew = { on: 'client', wholeRun: true, group: text('clock skew', '时钟偏差') } as const;

/**
 * Each ID consists of a fault kind and an optional qualifier. A 'long' fault lasts long enough for the lease or session
 * to expire. A 'short' fault ends before the lease or session expires.
 */
const definitions = {
  kill: { on: 'client', followUp: true, group: text('crashes', '宕机'), label: text('crashes', '宕机') },
  'freeze:long': { ...pause, label: text('has a long pause', '长时间停顿') },
  'freeze:short': { ...pause, label: text('has a short pause', '短暂停顿') },
  'hold:discard-once': { ...lostReply, followUp: true, label: text('misses a response', '丢失响应') },
  'hold:discard-repeatedly': { ...lostReply, label: text('misses several responses', '连续丢失响应') },
  'cut:discard': { ...networkOutage, sever: true, label: text('has its requests dropped', '发出的请求全部丢失') },
  // While the fault lasts, the command and each retry fail immediately, without reaching the server.
  'cut:refuse': {
    on: 'link',
    sever: true,
    followUp: true,
    group: text('database outages', '数据库不可用'),
    label: text('cannot reach its database despite retries', '数据库连不上，重试也失败'),
  },
  'cut:short': { ...networkOutage, label: text('has a short network outage', '短暂断网') },
  'cut:until-expiry': { ...networkOutage, label: text('is cut off until its session expires', '断网至会话过期') },
  'cut:long': { ...networkOutage, label: text('has a long network outage', '长时间断网') },
  'clock-ahead': { ...skew, label: text('has a clock 5 minutes ahead', '时钟快 5 分钟') },
  'clock-behind': { ...skew, label: text('has a clock 5 minutes behind', '时钟慢 5 分钟') },
  'cut:server': {
    on: 'server',
    group: text('network partitions', '网络分区'),
    label: text('uses a partitioned server', '请求的节点与其他节点断开'),
  },
} satisfies Partial<Record<FaultKind | `${FaultKind}:${string}`, FaultCaseDefinition>>;

export type FaultCaseId = keyof typeof definitions;
export const faultCases: Readonly<Record<FaultCaseId, FaultCaseDefinition>> = definitions;
export const faultCaseIds = Object.keys(definitions) as FaultCaseId[];

export function faultKindOf(id: FaultCaseId): FaultKind {
  return id.split(':')[0] as FaultKind;
}

/** The fault cases that a search can test at an injection point. Each workload chooses its cases, targets and durations. */
import type { FaultKind, TargetKind } from './faults.ts';
import { type ServerErrorCode, serverErrorCodes } from './server-errors.ts';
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
  /** The error that the server returns. */
  readonly error?: ServerErrorCode;
  /** A category that groups similar cases in the search summary. */
  readonly group: Text;
  /** A verb phrase that follows the process name, as in 'A crashes'. */
  readonly label: Text;
}

const crash = { on: 'client', group: text('crashes', '宕机') } as const;
const pause = { on: 'client', group: text('pauses', '停顿') } as const;
const lostReply = { on: 'link', sever: true, group: text('lost responses', '响应丢失') } as const;
const networkOutage = { on: 'link', group: text('network outages', '网络中断') } as const;
const skew = { on: 'client', wholeRun: true, group: text('clock skew', '时钟偏差') } as const;
const serverError = { on: 'link', group: text('server errors', '服务器报错') } as const;
const errorCases = Object.fromEntries(
  serverErrorCodes.map((error): [string, FaultCaseDefinition] => [
    `reject:${error}`,
    { ...serverError, error, label: text(`gets error ${error}`, `收到错误 ${error}`) },
  ]),
) as Record<`reject:${ServerErrorCode}`, FaultCaseDefinition>;

/**
 * Each ID consists of a fault kind and an optional qualifier. A 'long' fault lasts long enough for the lease or session
 * to expire. A 'short' fault ends before the lease or session expires.
 */
const definitions = {
  kill: { ...crash, label: text('crashes', '宕机') },
  'kill:under-load': { ...crash, label: text('crashes under load and restarts late', '繁忙时宕机，很久才重启') },
  'kill:unsent': { ...crash, label: text('crashes before a concurrent command is sent', '并发的命令还没发出就宕机') },
  stop: { ...pause, label: text('is overtaken by other requests', '被其他请求赶超') },
  'stop:long': { ...pause, label: text('is delayed until other work has ended', '被耽搁到其他操作结束') },
  'freeze:long': { ...pause, label: text('has a long pause', '长时间停顿') },
  'freeze:failover': {
    on: 'client',
    group: text('failovers', '故障转移'),
    label: text('pauses during a failover', '在故障转移期间停顿'),
  },
  'freeze:overtaken': { ...pause, label: text('pauses until another client finishes', '停顿到另一个客户端用完锁') },
  'hold:discard-late': { ...lostReply, label: text('notices a lost response late', '很晚才发现响应丢失') },
  'freeze:short': { ...pause, label: text('has a short pause', '短暂停顿') },
  'hold:discard-once': { ...lostReply, label: text('misses a response', '丢失响应') },
  'hold:discard-repeatedly': { ...lostReply, label: text('misses several responses', '连续丢失响应') },
  'cut:discard': { ...networkOutage, sever: true, label: text('has its requests dropped', '发出的请求全部丢失') },
  // While the fault lasts, the command and each retry fail immediately, without reaching the server.
  'cut:refuse': {
    on: 'link',
    sever: true,
    group: text('server outages', '服务不可用'),
    label: text('cannot reach the server despite retries', '连不上服务，重试也失败'),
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
  'time-skip': {
    on: 'client',
    group: text('time skips', '时间跳过'),
    label: text('pauses while time passes', '暂停期间时间流逝'),
  },
  ...errorCases,
  'reject:repeatedly': { ...serverError, label: text('gets an error on every retry', '每次重试都收到错误') },
} satisfies Partial<Record<FaultKind | `${FaultKind}:${string}`, FaultCaseDefinition>>;

export type FaultCaseId = keyof typeof definitions;
export const faultCases: Readonly<Record<FaultCaseId, FaultCaseDefinition>> = definitions;
export const faultCaseIds = Object.keys(definitions) as FaultCaseId[];

export function faultKindOf(id: FaultCaseId): FaultKind {
  return id.split(':')[0] as FaultKind;
}

/** The structure of an entry in `fault-table.ts`. */
import type { ServerErrorCode } from '../servers/server-errors.ts';
import { type Text, text } from '../text/text.ts';

/** The kinds of fault target: a client ('A'), a server ('redis') or a link ('A>redis'). */
export type TargetKind = 'client' | 'server' | 'link';

/** The names of a fault's targets, as a sentence about the fault shows them. */
export interface TargetNames {
  /** The name of the affected client or servers. For a link fault, this field names the source process. */
  readonly who: string;
  /** The links' destinations. */
  readonly to: string;
  /** Whether the fault has more than one target. */
  readonly many: boolean;
  /** The length of a 'time-skip' fault, in nanoseconds. */
  readonly length?: number | undefined;
  /** The error that a 'reject' fault injects. */
  readonly error?: ServerErrorCode | undefined;
}

/** A fault's behavior for one kind of target. */
export interface FaultBehavior {
  /** The description used in the documentation's fault tables. */
  readonly about: string;
  /**
   * The fault's duration. With 'heals', the fault lasts until it is healed. With 'instant', the fault ends immediately.
   * With 'stays', the fault may be permanent.
   */
  readonly duration: 'heals' | 'instant' | 'stays';
  /**
   * Set if the fault requires a server cluster ('group'), a crash point, a search, step mode, a call or a message. Such
   * faults are unavailable in workspace labs.
   */
  readonly needs?: 'group' | 'crash-point' | 'search' | 'step-mode' | 'call' | 'message';
  /** Set if the fault can make a client or server unresponsive. */
  readonly silences?: true;
  /** Set if the fault slows a run down but is rarely the cause of a failure. */
  readonly mild?: true;
  /** The label on the timeline. */
  readonly label: Text;
  /** The sequence diagram's labels for the fault's start and, unless it is instantaneous, its end. Default: `label`. */
  readonly diagram?: readonly [Text, Text?];
  /** Names the panel's buttons that inject and heal the fault. Without `to`, they apply to all of a process's links. */
  buttons?(who: string, to?: string): readonly [Text, Text?];
  /** Describes the fault in a sentence, for diagnoses and summaries. */
  describe(names: TargetNames): Text;
}

/** A way in which a search tests a fault at an injection point. Each workload chooses its cases, targets and durations. */
export interface FaultCaseDefinition<Name extends string = string> {
  /** The case's name in JSON output, command arguments and stored results. */
  readonly name: Name;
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

/** Defines a case from its published name and its label. */
type CaseFactory = <Name extends string>(name: Name, en: string, zh: string) => FaultCaseDefinition<Name>;

function caseGroup(shared: Omit<FaultCaseDefinition, 'name' | 'label'>): CaseFactory & typeof shared {
  const define: CaseFactory = (name, en, zh) => ({ ...shared, name, label: text(en, zh) });
  return Object.assign(define, shared);
}

/** The categories of fault cases, in the order in which the search summary lists them. */
export const caseGroups = {
  crash: caseGroup({ on: 'client', group: text('crashes', '宕机') }),
  pause: caseGroup({ on: 'client', group: text('pauses', '停顿') }),
  failover: caseGroup({ on: 'client', group: text('failovers', '故障转移') }),
  lostReply: caseGroup({ on: 'link', sever: true, group: text('lost responses', '响应丢失') }),
  outage: caseGroup({ on: 'link', group: text('network outages', '网络中断') }),
  serverOutage: caseGroup({ on: 'link', sever: true, group: text('server outages', '服务不可用') }),
  brokerRestart: caseGroup({ on: 'server', group: text('broker restarts', '消息代理重启') }),
  skew: caseGroup({ on: 'client', wholeRun: true, group: text('clock skew', '时钟偏差') }),
  partition: caseGroup({ on: 'server', group: text('network partitions', '网络分区') }),
  timeSkip: caseGroup({ on: 'client', group: text('time skips', '时间跳过') }),
  serverError: caseGroup({ on: 'link', group: text('server errors', '服务器报错') }),
  unavailable: caseGroup({ on: 'link', group: text('503 responses', '503 响应') }),
  lateDelivery: caseGroup({ on: 'link', group: text('late deliveries', '延迟送达') }),
  duplicateDelivery: caseGroup({ on: 'link', group: text('duplicate deliveries', '重复送达') }),
};

export interface FaultDefinition extends Partial<Readonly<Record<TargetKind, FaultBehavior>>> {
  /** Describes the fault for search output, as an imperative such as 'Freeze A'. */
  action(target: Text): Text;
  /** Each key is the fault kind with an optional qualifier. */
  readonly cases?: Readonly<Record<string, FaultCaseDefinition>>;
  /** The fault's name in JSON output and its diagram label, if it ends by severing the connection. */
  readonly severed?: { readonly name: string; readonly diagram?: Text };
  /** The Inspector's control. `label` appears on the timeline, and on the button unless that has its own text. */
  readonly inspector?: { readonly name: string; readonly label: Text; readonly button?: Text; readonly hint?: Text };
}

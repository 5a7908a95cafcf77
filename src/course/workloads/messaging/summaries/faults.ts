/** Finds and describes the fault that interrupted a process. */
import type { Fault, HistoryEvent } from '../../../../common/protocol/history.ts';
import { type Text, text } from '../../../../common/protocol/text.ts';

/** The faults that a summary can name, most disruptive first. */
const kinds: readonly Fault['fault'][] = ['kill', 'cut', 'hold', 'sever', 'reject', 'freeze', 'stop'];

export interface FaultPeriod {
  readonly begin: Fault;
  /** In nanoseconds, or Infinity if the fault was never healed. */
  readonly end: number;
}

export function faultPeriods(events: readonly HistoryEvent[]): FaultPeriod[] {
  const faults = events.filter((event): event is Fault => event.type === 'fault' && kinds.includes(event.fault));
  return [...Map.groupBy(faults, ({ id }) => id).values()].flatMap(([begin, end]) =>
    begin ? { begin, end: end?.time ?? Number.POSITIVE_INFINITY } : [],
  );
}

/** Returns the most disruptive fault that affected a process or its outgoing links between two times. */
export function faultOn(
  faults: readonly FaultPeriod[],
  process: string,
  from = 0,
  to = Number.POSITIVE_INFINITY,
): Fault | undefined {
  return faults
    .flatMap(({ begin, end }) =>
      begin.target.split('>')[0] === process && begin.time <= to && end >= from ? begin : [],
    )
    .sort((a, b) => kinds.indexOf(a.fault) - kinds.indexOf(b.fault))[0];
}

/** Returns a clause that starts with the affected process, such as 'relay crashed'. */
export function faultClause({ fault, target }: Fault): Text {
  const [process, peer] = target.split('>');
  if (fault === 'kill') return text(`${process} crashed`, `${process} 崩溃了`);
  if (!peer) return text(`${process} paused`, `${process} 暂停了`);
  if (fault === 'hold')
    return text(`${process} stopped getting responses from \`${peer}\``, `${process} 收不到 \`${peer}\` 的响应`);
  if (fault === 'reject')
    return text(`${process} got an error from \`${peer}\``, `${process} 收到了 \`${peer}\` 的报错`);
  return text(`${process} lost its connection to \`${peer}\``, `${process} 与 \`${peer}\` 的连接断了`);
}

/** @param when places the fault, as in 'after the order committed' */
export function faultSentence(fault: Fault | undefined, when?: Text): Text | undefined {
  if (!fault) return undefined;
  const { en, 'zh-cn': zh } = faultClause(fault);
  return when ? text(`${en} ${when.en}.`, `${when['zh-cn']}，${zh}。`) : text(`${en}.`, `${zh}。`);
}

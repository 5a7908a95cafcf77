/** Finds and describes the fault that interrupted a process. */
import type { Fault } from '../../../../common/protocol/history.ts';
import type { FaultInterval } from '../../../../common/run-model/model-types.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { type Claim, claim } from '../../../summarize-run.ts';

/** The faults that a summary can name, most disruptive first. */
const kinds: readonly Fault['fault'][] = ['kill', 'cut', 'hold', 'sever', 'reject', 'freeze', 'stop'];

/** Returns the most disruptive fault that affected a process or its outgoing links between two times. */
export function faultOn(faults: readonly FaultInterval[], process: string, from = 0, to = Infinity): Fault | undefined {
  const active = faults.filter((one) => one.target.split('>')[0] === process && one.from <= to && one.to >= from);
  return kinds.flatMap((kind) => active.find((one) => one.kind === kind)?.begin ?? [])[0];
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
export function faultSentence(fault: Fault | undefined, when?: Text): Claim | undefined {
  if (!fault) return undefined;
  const { en, 'zh-cn': zh } = faultClause(fault);
  return claim(when ? text(`${en} ${when.en}.`, `${when['zh-cn']}，${zh}。`) : text(`${en}.`, `${zh}。`), fault);
}

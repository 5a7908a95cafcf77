/** Describes planned faults and interleavings in both languages. */

import { commandName } from '../../checkers/core/message-formatting.ts';
import { isStatement, verbOf } from '../../protocol/command-classification.ts';
import { faults } from '../../protocol/faults.ts';
import { type Text, text } from '../../protocol/text.ts';
import type { PlannedFault } from './fault-schedule.ts';
import type { InjectionPoint } from './injection-points.ts';
import type { Race, Step } from './interleavings.ts';
import { isCacheFlush } from './script-cache.ts';
import type { Trigger } from './triggers.ts';

/** What a fault does, when it begins and when it ends, in a sentence. */
export function describeFault(fault: PlannedFault): Text {
  if (fault.from.at) return describeAtPoint(fault, fault.from.at);
  if (isCacheFlush(fault)) {
    return text(
      `${fault.target} has just restarted, and knows no script.`,
      `${fault.target} 刚刚重启，缓存的脚本都没了。`,
    );
  }
  const what = faults[fault.kind].action(targetName(fault.target));
  if (fault.from.when === 'start' && !fault.until) return spaced(`${what.en}.`, `${what['zh-cn']}。`);
  const from = describeTrigger(fault.from);
  if (!fault.until) return spaced(`${what.en} when ${from.en}.`, `${from['zh-cn']}时，${what['zh-cn']}。`);
  const { en, 'zh-cn': zh } = finalStep(fault);
  const most = fault.until.most / 1000;
  if (!fault.until.moment) {
    return spaced(
      `${what.en} for ${most} s when ${from.en}${en}.`,
      `${from['zh-cn']}时，${what['zh-cn']}，持续${most}秒${zh}。`,
    );
  }
  const until = describeTrigger(fault.until.moment);
  return spaced(
    `${what.en} from when ${from.en} until ${until.en} (${most} s at most)${en}.`,
    `${from['zh-cn']}时，${what['zh-cn']}，直到${until['zh-cn']}（最长${most}秒）${zh}。`,
  );
}

/** 'The commands go in this order: A GET, B GET, A SET, B SET.' */
export function describeInterleaving({ contenders }: Race, steps: readonly Step[]): Text {
  const phrases = steps.map(({ contender, operation, words }) => {
    const command = isStatement(operation) ? verbOf(words) : commandName(operation);
    return `${contenders[contender][contenders[0].process === contenders[1].process ? 'during' : 'process']} ${command}`;
  });
  return text(`The commands go in this order: ${phrases.join(', ')}.`, `命令按这个顺序发出：${phrases.join('、')}。`);
}

/** A fault that strikes at a place between two commands. */
function describeAtPoint(
  { kind, target, until }: PlannedFault,
  { process, during, side, command, service }: InjectionPoint,
): Text {
  const where = text(`${side} ${command} in ${during}`, `${during}的${command}${side === 'before' ? '之前' : '之后'}`);
  const [seconds, end] = [(until?.most ?? 0) / 1000, until?.moment && describeTrigger(until.moment)];
  const length = end
    ? text(` until ${end.en} (${seconds} s at most)`, `，直到${end['zh-cn']}（最长${seconds}秒）`)
    : text(` for ${seconds} s`, `${seconds}秒`);
  if (kind === 'kill') {
    const again = until ? text(`, and starts again after ${seconds} s`, `，${seconds}秒后重启`) : text('', '');
    return spaced(`${process} dies ${where.en}${again.en}.`, `${process}在${where['zh-cn']}宕机${again['zh-cn']}。`);
  }
  if (kind === 'freeze') {
    return spaced(
      `${process} stands still ${where.en}${length.en}.`,
      `${process}在${where['zh-cn']}卡住${length['zh-cn']}。`,
    );
  }
  if (kind === 'hold' && until?.sever) {
    if ((until.replies ?? 1) > 1) {
      return spaced(
        `From ${command} in ${during} on, ${until.replies} replies to ${process} are lost in a row.`,
        `从${during}的${command}起，给${process}的回复连续丢了${until.replies}次。`,
      );
    }
    return spaced(
      `The reply to ${process}'s ${command} in ${during} is lost.`,
      `${process}在${during}中发出${command}，回复丢失。`,
    );
  }
  if (until?.sever) {
    if (until.tries) {
      return spaced(
        `${process} cannot reach ${service} with its ${command} in ${during}: up to ${until.tries} tries fail.`,
        `从${during}的${command}起，${process}连不上${service}，最多连续失败${until.tries}次。`,
      );
    }
    return spaced(
      `${process}'s ${command} in ${during} is lost on its way, and so is all that follows it${length.en}.`,
      `${process}在${during}中发出的${command}没有送到，随后${length['zh-cn']}内的请求也都丢了。`,
    );
  }
  if (!target.includes('>')) {
    return spaced(
      `${target} is cut off from the others${length.en}, ${where.en}.`,
      `${process}在${where['zh-cn']}，${target}与其他节点断开${length['zh-cn']}。`,
    );
  }
  return spaced(
    `${process} gets no answer from ${service}${length.en}, from ${command} in ${during} on.`,
    `从${during}的${command}起，${process}收不到${service}的回复${length['zh-cn']}。`,
  );
}

/** Like `text`, but puts a space between Chinese and Latin characters. */
function spaced(en: string, zh: string): Text {
  return text(en, zh.replace(/(?<=\w)(?=\p{Script=Han})|(?<=\p{Script=Han})(?=\w)/gu, ' '));
}

/** What happens at the end of a fault, apart from healing it. */
function finalStep({ kind, until }: PlannedFault): Text {
  if (until?.sever) return text(', then break the connection', '，然后断开连接');
  return kind === 'kill' ? text(', then start it again', '，然后重新启动') : text('', '');
}

function targetName(target: string): Text {
  const [process, service] = target.split('>');
  if (service === undefined) return text(target, target);
  return text(`${process}'s link to ${service}`, `${process}到${service}的连接`);
}

function describeTrigger({ when, process, operation, nth }: Trigger): Text {
  const again = nth === 1 ? text('', '') : text(` for the ${ordinal(nth)} time`, `第${nth}次`);
  switch (when) {
    case 'start':
      return text('the run begins', '运行开始');
    case 'begins':
      return text(`${process} begins to ${operation}${again.en}`, `${process}${again['zh-cn']}开始${operation}`);
    case 'succeeds':
      return text(`${process}'s ${operation} succeeds${again.en}`, `${process}的${operation}${again['zh-cn']}成功`);
    case 'sends':
      return text(`${process} sends its ${ordinal(nth)} command`, `${process}发出第${nth}条命令`);
    case 'crash-point':
      return text(`${process} is at its ${ordinal(nth)} boundary between commands`, `${process}到达第${nth}个命令边界`);
    case 'granted':
      return text(`the server gives the key to ${process}${again.en}`, `服务器${again['zh-cn']}把键给${process}`);
    case 'lost':
      return text(`the key is not ${process}'s any more${again.en}`, `键${again['zh-cn']}不再属于${process}`);
    case 'other-succeeds':
      return text(`another's ${operation} succeeds${again.en}`, `另一个客户端的${operation}${again['zh-cn']}成功`);
  }
}

function ordinal(n: number): string {
  const suffix = { 1: 'st', 2: 'nd', 3: 'rd' }[n % 10];
  return `${n}${n % 100 >= 11 && n % 100 <= 13 ? 'th' : (suffix ?? 'th')}`;
}

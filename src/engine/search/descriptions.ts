/** Describes planned faults and interleavings in both languages. */

import { faults } from '../../common/faults/faults.ts';
import { serverErrorName } from '../../common/servers/server-errors.ts';
import { serverName } from '../../common/servers/server-kinds.ts';
import { analyzeCommand } from '../../common/sql/analyze.ts';
import { formatList } from '../../common/text/formatting.ts';
import { counted, type Text, text } from '../../common/text/text.ts';
import { commandName } from '../../common/verdicts/display-names.ts';
import type { PlannedFault, Schedule } from './fault-schedule.ts';
import type { InjectionPoint } from './injection-points.ts';
import type { Race, Turn } from './interleavings.ts';
import { isCacheFlush } from './script-cache.ts';
import type { Trigger } from './triggers.ts';

/** Returns a sentence for a schedule's workload, unless it is the usual one, and a sentence for each fault. */
export function describeSchedule({ faults: planned, script, scenario }: Schedule): Text[] {
  const workload = scenario ?? script;
  return [...(workload ? [workload.description] : []), ...planned.map(describeFault)];
}

/** Returns a sentence that describes what a fault does, when it begins and when it ends. */
export function describeFault(fault: PlannedFault): Text {
  const { at, nth } = fault.from;
  if (at) return describeAtPoint(fault, nth > 1 ? { ...at, command: `${at.command} #${nth}` } : at);
  if (isCacheFlush(fault)) {
    return text(
      `${serverName(fault.target)} has just restarted, so its script cache is empty.`,
      `${serverName(fault.target)} 刚刚重启，脚本缓存为空。`,
    );
  }
  if (fault.until?.idle) {
    const [process, service] = fault.target.split('>');
    return spaced(
      `${process} cannot reach ${service} until it has stopped retrying.`,
      `${process}连不上${service}，直到它不再重试。`,
    );
  }
  const names = [fault.target, ...(fault.also ?? [])].map(targetName);
  const what = faults[fault.kind].action(
    text(formatList(names.map(({ en }) => en)).en, names.map((name) => name['zh-cn']).join('、')),
  );
  if (fault.from.when === 'start' && !fault.until) return spaced(`${what.en}.`, `${what['zh-cn']}。`);
  const from = describeTrigger(fault.from);
  const opening = `When ${from.en}, ${what.en.charAt(0).toLowerCase()}${what.en.slice(1)}`;
  if (!fault.until) return spaced(`${opening}.`, `${from['zh-cn']}时，${what['zh-cn']}。`);
  const { en, 'zh-cn': zh } = finalStep(fault);
  const lasting = fault.kind === 'kill' ? `${opening} and leave ${fault.also ? 'them' : 'it'} down` : opening;
  const maxSeconds = fault.until.most / 1000;
  if (!fault.until.moment) {
    return spaced(
      `${lasting} for ${maxSeconds} s${en}.`,
      `${from['zh-cn']}时，${what['zh-cn']}，持续${maxSeconds}秒${zh}。`,
    );
  }
  const until = describeTrigger(fault.until.moment);
  return spaced(
    `${lasting} until ${until.en} (at most ${maxSeconds} s)${en}.`,
    `${from['zh-cn']}时，${what['zh-cn']}，直到${until['zh-cn']}（最长${maxSeconds}秒）${zh}。`,
  );
}

/** Returns a sentence such as 'The commands run in this order: A GET, B GET, A SET, B SET.' */
export function describeInterleaving({ contenders }: Race, steps: readonly Turn[]): Text {
  const phrases = steps.map(({ contender, operation, words }) => {
    const command = analyzeCommand({ operation, value: [words] }).verb || commandName(operation);
    return `${contenders[contender][contenders[0].process === contenders[1].process ? 'during' : 'process']} ${command}`;
  });
  return text(`The commands run in this order: ${phrases.join(', ')}.`, `命令按这个顺序发出：${phrases.join('、')}。`);
}

const [crashes, freezes] = [text('crashes', '宕机'), text('freezes', '停顿')];

/** Describes a fault at an injection point. */
function describeAtPoint(
  { kind, target, until, also, error, meanwhile, crowd, failover, repeats }: PlannedFault,
  { process, during, side, command, service }: InjectionPoint,
): Text {
  const call = `${command} in ${during}()`;
  const where = text(`${side} ${call}`, `${during}的${command}${side === 'before' ? '之前' : '之后'}`);
  const [seconds, end] = [(until?.most ?? 0) / 1000, until?.moment && describeTrigger(until.moment)];
  const length = end
    ? text(` until ${end.en} (at most ${seconds} s)`, `，直到${end['zh-cn']}（最长${seconds}秒）`)
    : text(` for ${seconds} s`, `${seconds}秒`);
  if (error) {
    const name = serverErrorName(error);
    const again = (until?.tries ?? 1) > 1 ? text(', and for each retry', '，每次重试也一样') : text('', '');
    return spaced(
      `${process} gets error ${name.en} for ${call}${again.en}.`,
      `${process}在${during}中发出${command}，收到错误${name['zh-cn']}${again['zh-cn']}。`,
    );
  }
  const atPoint = (verb: Text, en: string, zh: string): Text =>
    spaced(`${process} ${verb.en} ${where.en}${en}.`, `${process}在${where['zh-cn']}${verb['zh-cn']}${zh}。`);
  const fromCall = (en: string, zh: string): Text =>
    spaced(`${en}, starting with ${call}.`, `从${during}的${command}起，${zh}。`);
  const zhLasting = `${end ? '' : '，持续'}${length['zh-cn']}`;
  if (failover) {
    return atPoint(
      freezes,
      `${length.en}. Meanwhile, ${failover} is promoted without the latest writes`,
      `${length['zh-cn']}。其间，缺少最新写入的${failover}被提升为主节点`,
    );
  }
  if (also) {
    const links = [target, ...also].map((link) => link.replace('>', ' → '));
    const gap = (until?.stagger ?? 0) / 1000;
    const order = gap
      ? text(` The links heal in that order, ${gap} s apart.`, `链路依次恢复，间隔${gap}秒。`)
      : text('', '');
    return spaced(
      `A network partition cuts ${formatList(links).en}${length.en}, starting with ${process}'s ${call}.${order.en}`,
      `从${process}的${during}发出${command}起，网络分区切断了${links.join('、')}${zhLasting}。${order['zh-cn']}`,
    );
  }
  if (kind === 'kill' && crowd) {
    return atPoint(
      crashes,
      ' with other requests in progress, and restarts much later',
      '，当时还有其他请求在处理，过了很久才重启',
    );
  }
  if (meanwhile && kind === 'cut' && !target.includes('>')) {
    return spaced(
      `${target} is partitioned from the other servers ${side} ${process}'s ${call}, while other operations continue.`,
      `在${process}执行${where['zh-cn']}，${target}与其他节点断开，其间其他操作照常进行。`,
    );
  }
  if (until?.patient) {
    const other = meanwhile?.includes('recovery') ? text('recovery', '恢复') : text('another request', '另一个请求');
    const again = repeats ? text(', and again at each retry', '，每次重试也一样') : text('', '');
    return spaced(
      `${process} is delayed ${where.en} until ${other.en} has ended (at most ${seconds} s)${again.en}.`,
      `${process}在${where['zh-cn']}被耽搁，直到${other['zh-cn']}结束（最长${seconds}秒）${again['zh-cn']}。`,
    );
  }
  if (meanwhile && kind !== 'kill') {
    const verb = kind === 'stop' ? text('is delayed', '被耽搁') : freezes;
    return atPoint(verb, ' while other operations run to completion', '，其间其他操作照常完成');
  }
  if (kind === 'kill' && until) return atPoint(crashes, ` and restarts ${seconds} s later`, `，${seconds}秒后重启`);
  if (kind === 'kill') return atPoint(crashes, '', '');
  if (kind === 'freeze') return atPoint(freezes, length.en, length['zh-cn']);
  const { sever, replies = 1, tries } = until ?? {};
  if (sever && kind === 'hold') {
    return replies > 1
      ? fromCall(`${replies} consecutive responses to ${process} are lost`, `发给${process}的响应连续丢失${replies}次`)
      : spaced(`The response to ${process}'s ${call} is lost.`, `${process}在${during}中发出${command}，响应丢失。`);
  }
  if (sever && tries) {
    return fromCall(
      `${process} cannot reach ${service} for up to ${counted(tries, 'attempt')}`,
      `${process}连不上${service}，最多连续失败${tries}次`,
    );
  }
  if (sever) {
    return fromCall(
      `All requests from ${process} to ${service} are lost${length.en}`,
      `${process}发往${service}的请求全部丢失${zhLasting}`,
    );
  }
  // Any other fault needs no sentence of its own.
  if (kind !== 'cut' && kind !== 'hold') {
    const action = faults[kind].action(targetName(target));
    return fromCall(action.en, action['zh-cn']);
  }
  if (!target.includes('>')) {
    return spaced(
      `${target} is partitioned from the other servers${length.en}, starting ${side} ${process}'s ${call}.`,
      `在${process}执行${where['zh-cn']}，${target}与其他节点断开${length['zh-cn']}。`,
    );
  }
  return fromCall(
    `${process} gets no response from ${service}${length.en}`,
    `${process}收不到${service}的响应${zhLasting}`,
  );
}

/** Like `text`, but puts a space between Chinese and Latin characters. */
function spaced(en: string, zh: string): Text {
  return text(en, zh.replace(/(?<=\w)(?=\p{Script=Han})|(?<=\p{Script=Han})(?=\w)/gu, ' '));
}

/** Describes any additional action that is taken when a fault ends, such as dropping the connection. */
function finalStep({ kind, until, also }: PlannedFault): Text {
  if (until?.sever) return text(', then drop the connection', '，然后断开连接');
  return kind === 'kill' ? text(`, then restart ${also ? 'them' : 'it'}`, '，然后重新启动') : text('', '');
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
      return text(`${process} calls ${operation}()${again.en}`, `${process}${again['zh-cn']}开始${operation}`);
    case 'succeeds':
      return text(`${process}'s ${operation}() succeeds${again.en}`, `${process}的${operation}${again['zh-cn']}成功`);
    case 'sends':
      return text(`${process} sends its ${ordinal(nth)} command`, `${process}发出第${nth}条命令`);
    case 'crash-point':
      return text(`${process} reaches its ${ordinal(nth)} command boundary`, `${process}到达第${nth}个命令边界`);
    case 'granted':
      return text(`the server grants the key to ${process}${again.en}`, `服务器${again['zh-cn']}把键授予${process}`);
    case 'lost':
      return text(`${process} stops owning the key${again.en}`, `键${again['zh-cn']}不再属于${process}`);
    case 'other-succeeds':
      return text(
        `another client's ${operation}() succeeds${again.en}`,
        `另一个客户端的${operation}${again['zh-cn']}成功`,
      );
  }
}

function ordinal(n: number): string {
  const suffix = { 1: 'st', 2: 'nd', 3: 'rd' }[n % 10];
  return `${n}${n % 100 >= 11 && n % 100 <= 13 ? 'th' : (suffix ?? 'th')}`;
}

/**
 * Defines every fault that a history or the Inspector can show. Histories store the keys, and every `name` is a
 * published alias, so neither may change. `src/engine/faults/effects.ts` implements the faults.
 */

import { type ServerErrorCode, serverErrorCodes, serverErrorName } from '../servers/server-errors.ts';
import { describeTimeSkip } from '../text/duration.ts';
import { type Text, text } from '../text/text.ts';
import { callFaultTable } from './call-fault-table.ts';
import { caseGroups, type FaultBehavior, type FaultCaseDefinition, type FaultDefinition } from './fault-definition.ts';
import { messageFaultTable } from './message-fault-table.ts';

/** The latency that 'delay' adds to a link, in milliseconds. */
export const linkDelay = 200;
/** The offset applied by 'clock-ahead' and 'clock-behind', in minutes. */
export const clockSkewMinutes = 5;

const are = (many: boolean): string => (many ? 'are' : 'is');
const does = (verb: string, many: boolean): string => (many ? verb : `${verb}s`);

function clockSkew(en: string, zh: string): Required<Pick<FaultDefinition, 'action' | 'client'>> {
  return {
    action: (t) =>
      text(
        `Set ${t.en}'s clock ${clockSkewMinutes} minutes ${en}`,
        `把${t['zh-cn']}的时钟调${zh}${clockSkewMinutes}分钟`,
      ),
    client: {
      about: `Sets the client's clock ${clockSkewMinutes} minutes ${en}.`,
      duration: 'heals',
      label: text(`clock ${clockSkewMinutes} min ${en}`, `时钟${zh} ${clockSkewMinutes} 分钟`),
      describe: ({ who }) =>
        text(`${who}’s clock is ${clockSkewMinutes} minutes ${en}`, `${who} 的时钟${zh}了 ${clockSkewMinutes} 分钟`),
    },
  };
}

export const errorText = (code: ServerErrorCode | undefined): Text =>
  code ? text(`error ${serverErrorName(code).en}`, `错误 ${serverErrorName(code)['zh-cn']}`) : text('an error', '错误');

const resumes = text('resumes', '恢复运行');
const linkRestored = text('link restored', '链路恢复');
const frozen = {
  duration: 'heals',
  silences: true,
  label: text('frozen', '冻结'),
  diagram: [text('frozen', '冻结'), resumes],
  buttons: (who) => [text(`Freeze ${who}`, `冻结 ${who}`), text(`Resume ${who}`, `解冻 ${who}`)],
} satisfies Partial<FaultBehavior>;
const killed = {
  diagram: [text('killed', '被杀掉'), text('restarts', '重启')],
  buttons: (who) => [text(`Kill ${who}`, `杀死 ${who}`), text(`Start ${who} again`, `重新启动 ${who}`)],
} satisfies Partial<FaultBehavior>;

const { crash, pause, failover, lostReply, outage, serverOutage, skew, partition, timeSkip, serverError } = caseGroups;
const errorCases = Object.fromEntries(
  serverErrorCodes.map((error): [string, FaultCaseDefinition] => [
    `reject:${error}`,
    { ...serverError(`error-${error}`, `gets error ${error}`, `收到错误 ${error}`), error },
  ]),
) as Record<`reject:${ServerErrorCode}`, FaultCaseDefinition<`error-${ServerErrorCode}`>>;

/** A 'long' case lasts long enough for the lease or session to expire. A 'short' case ends before that. */
export const faultTable = {
  freeze: {
    action: (t) => text(`Freeze ${t.en}`, `冻结${t['zh-cn']}`),
    client: {
      about: "Pauses the client's main thread.",
      ...frozen,
      describe: ({ who }) => text(`${who} freezes`, `${who} 卡住不动`),
    },
    server: {
      about: 'Pauses the server.',
      ...frozen,
      describe: ({ who, many }) => text(`${who} ${are(many)} frozen`, `${who} 卡住不动`),
    },
    cases: {
      'freeze:long': pause('stands-still', 'has a long pause', '长时间停顿'),
      'freeze:short': pause('pauses', 'has a short pause', '短暂停顿'),
      'freeze:overtaken': pause(
        'paused-and-overtaken',
        'pauses until another client finishes',
        '停顿到另一个客户端用完锁',
      ),
      'freeze:failover': failover('failover', 'pauses during a failover', '在故障转移期间停顿'),
    },
  },
  kill: {
    action: (t) => text(`Kill ${t.en}`, `杀死${t['zh-cn']}`),
    client: {
      about: 'Kills the client without warning. Built-in labs can restart service processes, but not lock clients.',
      duration: 'stays',
      label: text('killed', '被杀掉'),
      ...killed,
      describe: ({ who }) => text(`${who} is killed`, `${who} 被杀掉`),
    },
    server: {
      about: 'Kills the server without warning. Healing restarts it.',
      duration: 'heals',
      silences: true,
      label: text('down', '宕机'),
      ...killed,
      describe: ({ who, many }) => text(`${who} ${are(many)} down`, `${who} 宕机`),
    },
    cases: {
      kill: crash('dies', 'crashes', '宕机'),
      'kill:callee': crash('callee-crash', 'calls a service that crashes', '调用的服务宕机'),
      'kill:under-load': crash('crash-under-load', 'crashes under load and restarts late', '繁忙时宕机，很久才重启'),
      'kill:unsent': crash(
        'crash-before-send',
        'crashes before a concurrent command is sent',
        '并发的命令还没发出就宕机',
      ),
    },
    // In the Inspector, the target is a lock.
    inspector: {
      name: 'expire',
      label: text('Forced expiry', '强制过期'),
      button: text('Expire', '强制过期'),
      hint: text('End the holder’s lease or session now.', '立即结束持有者的租约或会话。'),
    },
  },
  cut: {
    action: (t) => text(`Cut off ${t.en}`, `切断${t['zh-cn']}`),
    server: {
      about: 'Partitions the server from the rest of its group. Clients can still reach it.',
      duration: 'heals',
      needs: 'group',
      silences: true,
      label: text('cut off', '断开'),
      diagram: [text('partitioned from its cluster', '与集群断开'), text('rejoins its cluster', '重新连上集群')],
      buttons: (who) => [
        text(`Cut ${who} off from the other servers`, `切断 ${who} 与其他服务器的连接`),
        text(`Reconnect ${who} to the other servers`, `让 ${who} 重新连上其他服务器`),
      ],
      describe: ({ who, many }) =>
        text(`${who} ${are(many)} partitioned from the other servers`, `${who} 与其他服务器断开`),
    },
    link: {
      about: 'Blocks all traffic.',
      duration: 'heals',
      label: text('link cut', '链路断开'),
      diagram: [text('link cut', '链路断开'), linkRestored],
      buttons: (who, to) => {
        const [en, zh] = to ? [`${who}’s link to ${to}`, `${who} 到 ${to}`] : [`${who}’s links`, who];
        return [text(`Cut ${en}`, `断开 ${zh} 的链路`), text(`Heal ${en}`, `恢复 ${zh} 的链路`)];
      },
      describe: ({ who, to }) => text(`${who} cannot reach ${to}`, `${who} 连不上 ${to}`),
    },
    cases: {
      'cut:discard': { ...outage('requests-lost', 'has its requests dropped', '发出的请求全部丢失'), sever: true },
      // While the fault lasts, the command and each retry fail immediately, without reaching the server.
      'cut:refuse': serverOutage('outage', 'cannot reach the server despite retries', '连不上服务，重试也失败'),
      'cut:short': outage('silence', 'has a short network outage', '短暂断网'),
      'cut:until-expiry': outage('edge-silence', 'is cut off until its session expires', '断网至会话过期'),
      'cut:long': outage('long-silence', 'has a long network outage', '长时间断网'),
      'cut:server': partition('cut-off', 'uses a partitioned server', '请求的节点与其他节点断开'),
    },
    severed: { name: 'drop' },
    inspector: {
      name: 'cut',
      label: text('Network cut', '网络切断'),
      button: text('Cut network', '切断网络'),
      hint: text('Blocks this client’s traffic until you restore the network.', '阻断该客户端的流量，直到你恢复网络。'),
    },
  },
  hold: {
    action: (t) => text(`Hold back responses on ${t.en}`, `拦截${t['zh-cn']}上的响应`),
    link: {
      about: 'Holds back all responses and delivers them when the fault is healed.',
      duration: 'heals',
      mild: true,
      label: text('responses held back', '响应被拦截'),
      diagram: [text('link holds back responses', '链路拦截响应'), linkRestored],
      describe: ({ who, to }) => text(`${who} gets no response from ${to}`, `${who} 收不到 ${to} 的响应`),
    },
    cases: {
      'hold:discard-once': lostReply('answer-lost', 'misses a response', '丢失响应'),
      'hold:discard-repeatedly': lostReply('answers-lost', 'misses several responses', '连续丢失响应'),
      'hold:discard-late': lostReply('response-lost-late', 'notices a lost response late', '很晚才发现响应丢失'),
      'hold:slow': caseGroups.lateDelivery('slow-response', 'gets a slow response', '收到的响应较慢'),
      'hold:gateway': lostReply('gateway-error', 'gets a 502 for a call that ran', '调用已执行却收到 502'),
    },
    severed: { name: 'lose', diagram: text('link drops responses', '链路丢弃响应') },
  },
  delay: {
    action: (t) => text(`Slow down ${t.en}`, `拖慢${t['zh-cn']}`),
    link: {
      about: `Delays all traffic by ${linkDelay} ms.`,
      duration: 'heals',
      mild: true,
      label: text('link slow', '链路延迟'),
      describe: ({ who, to }) => text(`Responses from ${to} to ${who} are delayed`, `${to} 给 ${who} 的响应变慢`),
    },
    inspector: { name: 'delay', label: text('Network delay', '网络延迟') },
  },
  restart: {
    action: (t) => text(`Kill and restart ${t.en}`, `杀死并重启${t['zh-cn']}`),
    server: {
      about: 'Kills the server and immediately restarts it with its data.',
      duration: 'instant',
      silences: true,
      label: text('restarting', '重启中'),
      diagram: [text('crashes and restarts', '崩溃并重启')],
      buttons: (who) => [text(`Restart ${who}`, `重启 ${who}`)],
      describe: ({ who, many }) => text(`${who} ${does('restart', many)}`, `${who} 重启`),
    },
    inspector: { name: 'restart', label: text('Restart', '重启') },
  },
  'restart-empty': {
    action: (t) => text(`Restart ${t.en} without its data`, `清空并重启${t['zh-cn']}`),
    server: {
      about: 'Kills the server and immediately restarts it without its data.',
      duration: 'instant',
      silences: true,
      label: text('restarting empty', '清空重启中'),
      diagram: [text('restarts and loses its data', '重启，数据全部丢失')],
      buttons: (who) => [text(`Restart ${who} without its data`, `清空并重启 ${who}`)],
      describe: ({ who, many }) =>
        text(`${who} ${does('restart', many)} and ${does('lose', many)} all data`, `${who} 重启，数据全丢`),
    },
  },
  sever: {
    action: (t) => text(`Reset ${t.en}`, `断开${t['zh-cn']}`),
    link: {
      about: "Drops the link's open connections.",
      duration: 'instant',
      label: text('disconnected', '连接中断'),
      diagram: [text('link reset', '链路被重置')],
      describe: ({ who, to }) => text(`The connection from ${who} to ${to} drops`, `${who} 到 ${to} 的连接断开`),
    },
    inspector: {
      name: 'sever',
      label: text('Drop next reply', '丢弃下一个响应'),
      hint: text(
        'The server runs the next command, but the client never receives the reply.',
        '服务器会执行下一条命令，但客户端收不到响应。',
      ),
    },
  },
  reject: {
    action: (t) => text(`Reject a command on ${t.en}`, `让${t['zh-cn']}上的命令返回错误`),
    link: {
      about: 'Makes the server respond to a command with an error instead of running it.',
      duration: 'heals',
      needs: 'crash-point',
      label: text('server error', '服务器报错'),
      describe: ({ who, to, error }) =>
        text(`${to} returns ${errorText(error).en} to ${who}`, `${to} 向 ${who} 返回${errorText(error)['zh-cn']}`),
    },
    cases: {
      ...errorCases,
      'reject:repeatedly': serverError('repeated-errors', 'gets an error on every retry', '每次重试都收到错误'),
    },
  },
  promote: {
    action: (t) => text(`Promote ${t.en}`, `把${t['zh-cn']}提升为主节点`),
    server: {
      about: 'Promotes a follower to leader and routes clients to it. Healing restarts it as an empty follower.',
      duration: 'heals',
      needs: 'group',
      label: text('promoted', '升为主节点'),
      buttons: (who) => [text(`Promote ${who} to primary`, `把 ${who} 提升为主`)],
      describe: ({ who, many }) => text(`${who} ${are(many)} promoted to leader`, `${who} 成为主节点`),
    },
  },
  // The 'stop' fault represents a client waiting at a crash point.
  stop: {
    action: (t) => text(`Pause ${t.en} between two commands`, `让${t['zh-cn']}停在两条命令之间`),
    client: {
      about: 'Pauses one operation at a crash point between two commands. The client keeps serving other requests.',
      duration: 'heals',
      needs: 'crash-point',
      silences: true,
      mild: true,
      label: text('stopped', '停住'),
      diagram: [text('paused', '暂停'), resumes],
      describe: ({ who }) => text(`${who} pauses between two commands`, `${who} 停在两条命令之间`),
    },
    cases: {
      stop: pause('overtaken', 'is overtaken by other requests', '被其他请求赶超'),
      'stop:long': pause('long-delay', 'is delayed until other work has ended', '被耽搁到其他操作结束'),
      'stop:restart': pause('peer-restart', 'is paused while another instance starts', '暂停期间另一个实例启动'),
      'stop:commit': pause('commit-delay', 'is paused before a statement commits', '在语句提交前暂停'),
      'stop:callee': pause('callee-delay', 'is paused until its caller gives up', '暂停到调用方放弃'),
    },
  },
  'clock-ahead': {
    ...clockSkew('ahead', '快'),
    cases: { 'clock-ahead': skew('clock-ahead', 'has a clock 5 minutes ahead', '时钟快 5 分钟') },
  },
  'clock-behind': {
    ...clockSkew('behind', '慢'),
    cases: { 'clock-behind': skew('clock-behind', 'has a clock 5 minutes behind', '时钟慢 5 分钟') },
  },
  'time-skip': {
    action: () => text('Let time pass', '让时间流逝'),
    client: {
      about: 'Makes all clients and servers behave as if time had passed. Its target is `*`.',
      duration: 'instant',
      needs: 'search',
      label: describeTimeSkip(),
      describe: ({ length }) => describeTimeSkip(length),
    },
    cases: { 'time-skip': timeSkip('time-skip', 'pauses while time passes', '暂停期间时间流逝') },
  },
  'expire-session': {
    action: (t) => text(`Expire the session on ${t.en}`, `让${t['zh-cn']}上的会话过期`),
    link: {
      about: "Ends the client's ZooKeeper session on the server, as its timeout would.",
      duration: 'instant',
      needs: 'step-mode',
      label: text('session expired', '会话过期'),
      diagram: [text('session expires', '会话过期')],
      describe: ({ who, to }) => text(`${who}’s ${to} session expires`, `${who} 的 ${to} 会话过期`),
    },
  },
  ...callFaultTable,
  ...messageFaultTable,
} as const satisfies Readonly<Record<string, FaultDefinition>>;

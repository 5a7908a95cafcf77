/** Defines each fault's targets, duration and display text. `src/engine/faults/effects.ts` implements the faults. */
import { type ServerErrorCode, serverErrorName } from './server-errors.ts';
import { type Text, text } from './text.ts';
import { describeTimeSkip } from './time-skips.ts';

/** The kinds of fault target: a client ('A'), a server ('redis') or a link ('A>redis'). */
export const targetKinds = ['client', 'server', 'link'] as const;
export type TargetKind = (typeof targetKinds)[number];

/** The names of a fault's targets, as shown in the list of steps. */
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
   * Set if the fault requires a server cluster ('group'), a crash point or a search. Such faults are
   * unavailable in workspace labs.
   */
  readonly needs?: 'group' | 'crash-point' | 'search';
  /** Set if the fault can make a client or server unresponsive. */
  readonly silences?: true;
  /** Set if the fault slows a run down but is rarely the cause of a failure. */
  readonly mild?: true;
  /** The label on the timeline. */
  readonly label: Text;
  /** Describes the fault for the list of steps. */
  describe(names: TargetNames): Text;
}

interface FaultDefinition extends Partial<Readonly<Record<TargetKind, FaultBehavior>>> {
  /** Describes the fault for search output, as an imperative such as 'Freeze A'. */
  action(target: Text): Text;
}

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

const entries = {
  freeze: {
    action: (t) => text(`Freeze ${t.en}`, `冻结${t['zh-cn']}`),
    client: {
      about: "Pauses the client's main thread.",
      duration: 'heals',
      silences: true,
      label: text('frozen', '冻结'),
      describe: ({ who }) => text(`${who} freezes`, `${who} 卡住不动`),
    },
    server: {
      about: 'Pauses the server.',
      duration: 'heals',
      silences: true,
      label: text('frozen', '冻结'),
      describe: ({ who, many }) => text(`${who} ${are(many)} frozen`, `${who} 卡住不动`),
    },
  },
  kill: {
    action: (t) => text(`Kill ${t.en}`, `杀死${t['zh-cn']}`),
    client: {
      about: 'Kills the client without warning. Built-in labs can restart service processes, but not lock clients.',
      duration: 'stays',
      label: text('killed', '被杀掉'),
      describe: ({ who }) => text(`${who} is killed`, `${who} 被杀掉`),
    },
    server: {
      about: 'Kills the server without warning. Healing restarts it.',
      duration: 'heals',
      silences: true,
      label: text('down', '宕机'),
      describe: ({ who, many }) => text(`${who} ${are(many)} down`, `${who} 宕机`),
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
      describe: ({ who, many }) =>
        text(`${who} ${are(many)} partitioned from the other servers`, `${who} 与其他服务器断开`),
    },
    link: {
      about: 'Blocks all traffic.',
      duration: 'heals',
      label: text('link cut', '链路断开'),
      describe: ({ who, to }) => text(`${who} cannot reach ${to}`, `${who} 连不上 ${to}`),
    },
  },
  hold: {
    action: (t) => text(`Hold back responses on ${t.en}`, `拦截${t['zh-cn']}上的响应`),
    link: {
      about: 'Holds back all responses and delivers them when the fault is healed.',
      duration: 'heals',
      mild: true,
      label: text('responses held back', '响应被拦截'),
      describe: ({ who, to }) => text(`${who} gets no response from ${to}`, `${who} 收不到 ${to} 的响应`),
    },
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
  },
  restart: {
    action: (t) => text(`Kill and restart ${t.en}`, `杀死并重启${t['zh-cn']}`),
    server: {
      about: 'Kills the server and immediately restarts it with its data.',
      duration: 'instant',
      silences: true,
      label: text('restarting', '重启中'),
      describe: ({ who, many }) => text(`${who} ${does('restart', many)}`, `${who} 重启`),
    },
  },
  'restart-empty': {
    action: (t) => text(`Restart ${t.en} without its data`, `清空并重启${t['zh-cn']}`),
    server: {
      about: 'Kills the server and immediately restarts it without its data.',
      duration: 'instant',
      silences: true,
      label: text('restarting empty', '清空重启中'),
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
      describe: ({ who, to }) => text(`The connection from ${who} to ${to} drops`, `${who} 到 ${to} 的连接断开`),
    },
  },
  reject: {
    action: (t) => text(`Reject a command on ${t.en}`, `让${t['zh-cn']}上的命令返回错误`),
    link: {
      about: 'Makes the server respond to a command with an error instead of running it.',
      duration: 'heals',
      needs: 'crash-point',
      label: text('server error', '服务器报错'),
      describe: ({ who, to, error }) => {
        const name = error && serverErrorName(error);
        return name
          ? text(`${to} returns error ${name.en} to ${who}`, `${to} 向 ${who} 返回错误 ${name['zh-cn']}`)
          : text(`${to} returns an error to ${who}`, `${to} 向 ${who} 返回错误`);
      },
    },
  },
  promote: {
    action: (t) => text(`Promote ${t.en}`, `把${t['zh-cn']}提升为主节点`),
    server: {
      about: 'Promotes a follower to leader and routes clients to it. Healing restarts it as an empty follower.',
      duration: 'heals',
      needs: 'group',
      label: text('promoted', '升为主节点'),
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
      describe: ({ who }) => text(`${who} pauses between two commands`, `${who} 停在两条命令之间`),
    },
  },
  'clock-ahead': clockSkew('ahead', '快'),
  'clock-behind': clockSkew('behind', '慢'),
  'time-skip': {
    action: () => text('Let time pass', '让时间流逝'),
    client: {
      about: 'Makes all clients and servers behave as if time had passed. Its target is `*`.',
      duration: 'instant',
      needs: 'search',
      label: describeTimeSkip(),
      describe: ({ length }) => describeTimeSkip(length),
    },
  },
} as const satisfies Readonly<Record<string, FaultDefinition>>;

export type FaultKind = keyof typeof entries;
/** The faults that apply to this kind of target. */
export type FaultOn<V extends TargetKind> = {
  [Kind in FaultKind]: V extends keyof (typeof entries)[Kind] ? Kind : never;
}[FaultKind];

export const faults: Readonly<Record<FaultKind, FaultDefinition>> = entries;
export const faultKinds = Object.keys(entries) as FaultKind[];

export function appliesTo<V extends TargetKind>(kind: FaultKind, targetKind: V): kind is FaultOn<V> {
  return faults[kind][targetKind] !== undefined;
}

/**
 * Returns the behavior of a recorded fault. If the fault does not support `targetKind`, this function falls back to the
 * first supported target kind.
 */
export function faultBehavior(kind: FaultKind, targetKind: TargetKind): FaultBehavior {
  const [behavior] = [targetKind, ...targetKinds].flatMap((one) => faults[kind][one] ?? []);
  if (!behavior) throw new Error(`The fault ${kind} has no supported targets.`);
  return behavior;
}

/** Returns each fault's timeline label. */
export function faultLabels(targetKind: TargetKind): Readonly<Record<FaultKind, Text>> {
  const labels = faultKinds.map((kind) => [kind, faultBehavior(kind, targetKind).label]);
  return Object.fromEntries(labels);
}

/** Returns the process at the start of a link such as 'A>redis'. Any other fault target is returned unchanged. */
export const sourceOf = (target: string): string => target.split('>')[0] ?? target;

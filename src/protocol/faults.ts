/** The faults, an entry each: whom it strikes, how it ends, and its words. How each is done: `src/engine/faults/effects.ts`. */
import { type Language, type Text, text } from './text.ts';

/** Whom a fault can strike: 'A', 'redis', 'A>redis'. */
export const targetKinds = ['client', 'server', 'link'] as const;
export type TargetKind = (typeof targetKinds)[number];

/** Who is struck, as a story names them. */
export interface TargetNames {
  /** A client; servers; of links, the process that they begin at. */
  readonly who: string;
  /** Where links lead. */
  readonly to: string;
  /** Whether `who` are several. */
  readonly many: boolean;
}

/** What a fault is to one kind of victim. */
export interface FaultBehavior {
  /** For the manual. */
  readonly about: string;
  /** heals: it lasts until it is undone. instant: it is over as soon as it has struck. stays: one cannot count on undoing it. */
  readonly duration: 'heals' | 'instant' | 'stays';
  /** What it needs beside its victim; a lab of a workspace has neither. */
  readonly needs?: 'group' | 'crash-point';
  /** A client stands still meanwhile; a server cannot be counted on to answer. */
  readonly silences?: true;
  /** It makes a run slow, and is seldom what breaks it. */
  readonly mild?: true;
  /** On the timeline. */
  readonly label: Text;
  /** As a moment of a story. */
  describe(names: TargetNames): Text;
}

interface FaultDefinition extends Partial<Readonly<Record<TargetKind, FaultBehavior>>> {
  /** As a search says what it does. */
  action(target: Text): Text;
}

/** What 'delay' adds to each byte's way, ms. */
export const linkDelay = 200;
/** How far a wrong clock is from the right one, minutes. */
export const clockSkewMinutes = 5;

const are = (many: boolean): string => (many ? 'are' : 'is');
const does = (verb: string, many: boolean): string => (many ? verb : `${verb}s`);

function wrongClock(en: string, zh: string): Required<Pick<FaultDefinition, 'action' | 'client'>> {
  return {
    action: (t) =>
      text(`${t.en}'s clock is ${clockSkewMinutes} minutes ${en}`, `${t['zh-cn']}的时钟${zh}了${clockSkewMinutes}分钟`),
    client: {
      about: `what it takes for the time is ${clockSkewMinutes} minutes ${en}`,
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
      about: 'its main thread stands still',
      duration: 'heals',
      silences: true,
      label: text('frozen', '冻结'),
      describe: ({ who }) => text(`${who} stands still`, `${who} 卡住不动`),
    },
    server: {
      about: 'it stands still',
      duration: 'heals',
      silences: true,
      label: text('frozen', '冻结'),
      describe: ({ who, many }) => text(`${who} ${are(many)} frozen`, `${who} 卡住不动`),
    },
  },
  kill: {
    action: (t) => text(`Kill ${t.en}`, `杀死${t['zh-cn']}`),
    client: {
      about: 'it is ended without warning; only one that runs a part of its own can be started again',
      duration: 'stays',
      label: text('killed', '被杀掉'),
      describe: ({ who }) => text(`${who} is killed`, `${who} 被杀掉`),
    },
    server: {
      about: 'it is ended without warning, and is back when the fault is over',
      duration: 'heals',
      silences: true,
      label: text('down', '宕机'),
      describe: ({ who, many }) => text(`${who} ${are(many)} down`, `${who} 宕机`),
    },
  },
  cut: {
    action: (t) => text(`Cut ${t.en}`, `切断${t['zh-cn']}`),
    server: {
      about: 'nothing passes between it and the others of its group; its clients reach it as before',
      duration: 'heals',
      needs: 'group',
      silences: true,
      label: text('cut off', '断开'),
      describe: ({ who, many }) =>
        text(`${who} ${are(many)} cut off from the other servers`, `${who} 与其他服务器断开`),
    },
    link: {
      about: 'nothing passes',
      duration: 'heals',
      label: text('link cut', '链路断开'),
      describe: ({ who, to }) => text(`${who} cannot reach ${to}`, `${who} 连不上 ${to}`),
    },
  },
  hold: {
    action: (t) => text(`Hold the replies on ${t.en}`, `扣住${t['zh-cn']}上的回复`),
    link: {
      about: 'no reply passes until the end, then all of them',
      duration: 'heals',
      mild: true,
      label: text('link held', '链路阻塞'),
      describe: ({ who, to }) => text(`${who} gets no answers from ${to}`, `${who} 收不到 ${to} 的回复`),
    },
  },
  delay: {
    action: (t) => text(`Slow down ${t.en}`, `拖慢${t['zh-cn']}`),
    link: {
      about: `everything passes ${linkDelay} ms late`,
      duration: 'heals',
      mild: true,
      label: text('link slow', '链路延迟'),
      describe: ({ who, to }) => text(`${who} gets late answers from ${to}`, `${to} 给 ${who} 的回复变慢`),
    },
  },
  restart: {
    action: (t) => text(`Kill and restart ${t.en}`, `杀死并重启${t['zh-cn']}`),
    server: {
      about: 'it is ended and started again at once, with its data',
      duration: 'instant',
      silences: true,
      label: text('restarting', '重启中'),
      describe: ({ who, many }) => text(`${who} ${does('restart', many)}`, `${who} 重启`),
    },
  },
  'restart-empty': {
    action: (t) => text(`Restart ${t.en} without its data`, `清空并重启${t['zh-cn']}`),
    server: {
      about: 'it is ended and started again at once, without its data',
      duration: 'instant',
      silences: true,
      label: text('restarting empty', '清空重启中'),
      describe: ({ who, many }) => text(`${who} ${does('restart', many)} without data`, `${who} 重启，数据全丢`),
    },
  },
  sever: {
    action: (t) => text(`Break ${t.en}`, `断开${t['zh-cn']}`),
    link: {
      about: 'its connections break',
      duration: 'instant',
      label: text('link broken off', '连接中断'),
      describe: ({ who, to }) => text(`The connection from ${who} to ${to} breaks`, `${who} 到 ${to} 的连接断开`),
    },
  },
  promote: {
    action: (t) => text(`Promote ${t.en}`, `把${t['zh-cn']}提升为主`),
    server: {
      about: 'one that follows another leads, and clients are led to it; undone, it follows again, without what it had',
      duration: 'heals',
      needs: 'group',
      label: text('leads from here', '由它做主'),
      describe: ({ who, many }) => text(`${who} ${does('lead', many)} from now on`, `${who} 成为主节点`),
    },
  },
  // A crash point, by the name that histories have for it.
  stop: {
    action: (t) => text(`Have ${t.en} stand between two commands`, `让${t['zh-cn']}停在两条命令之间`),
    client: {
      about: 'it stands at a crash point between two commands. Only what came there stands; it serves others meanwhile',
      duration: 'heals',
      needs: 'crash-point',
      silences: true,
      mild: true,
      label: text('stopped', '停住'),
      describe: ({ who }) => text(`${who} stands still between two commands`, `${who} 停在两条命令之间`),
    },
  },
  'clock-ahead': wrongClock('ahead', '快'),
  'clock-behind': wrongClock('behind', '慢'),
} as const satisfies Readonly<Record<string, FaultDefinition>>;

export type FaultKind = keyof typeof entries;
/** The faults that can strike this kind of victim. */
export type FaultOn<V extends TargetKind> = {
  [Kind in FaultKind]: V extends keyof (typeof entries)[Kind] ? Kind : never;
}[FaultKind];

export const faults: Readonly<Record<FaultKind, FaultDefinition>> = entries;
export const faultKinds = Object.keys(entries) as FaultKind[];

export function appliesTo<V extends TargetKind>(kind: FaultKind, targetKind: V): kind is FaultOn<V> {
  return faults[kind][targetKind] !== undefined;
}

/** What a fault of a history is. Where that names a victim which it cannot strike, it is told as of one that it can. */
export function faultBehavior(kind: FaultKind, targetKind: TargetKind): FaultBehavior {
  const [behavior] = [targetKind, ...targetKinds].flatMap((one) => faults[kind][one] ?? []);
  if (!behavior) throw new Error(`The fault ${kind} strikes nobody.`);
  return behavior;
}

/** What each fault is called on the timeline. */
export function faultLabels(targetKind: TargetKind, language: Language): Readonly<Record<FaultKind, string>> {
  const words = faultKinds.map((kind) => [kind, faultBehavior(kind, targetKind).label[language]]);
  return Object.fromEntries(words);
}

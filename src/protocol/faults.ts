/** The faults, an entry each: whom it strikes, how it ends, and its words. How each is done: `src/engine/effects.ts`. */
import { type Language, type Text, text } from './text.ts';

/** Whom a fault can strike: 'A', 'redis', 'A>redis'. */
export const victims = ['client', 'server', 'link'] as const;
export type Victim = (typeof victims)[number];

/** Who is struck, as a story names them. */
export interface Struck {
  /** A client; servers; of links, the process that they begin at. */
  readonly who: string;
  /** Where links lead. */
  readonly to: string;
  /** Whether `who` are several. */
  readonly many: boolean;
}

/** What a fault is to one kind of victim. */
export interface Blow {
  /** For the manual. */
  readonly about: string;
  /** heals: it lasts until it is undone. instant: it is over as soon as it has struck. stays: one cannot count on undoing it. */
  readonly course: 'heals' | 'instant' | 'stays';
  /** What it needs beside its victim; a lab of a workspace has neither. */
  readonly needs?: 'group' | 'crash-point';
  /** A client stands still meanwhile; a server cannot be counted on to answer. */
  readonly silences?: true;
  /** It makes a run slow, and is seldom what breaks it. */
  readonly mild?: true;
  /** On the timeline. */
  readonly word: Text;
  /** As a moment of a story. */
  told(struck: Struck): Text;
}

interface Entry extends Partial<Readonly<Record<Victim, Blow>>> {
  /** As a search says what it does. */
  deed(target: Text): Text;
}

/** What 'delay' adds to each byte's way, ms. */
export const linkDelay = 200;
/** How far a wrong clock is from the right one, minutes. */
export const clockError = 5;

const are = (many: boolean): string => (many ? 'are' : 'is');
const does = (verb: string, many: boolean): string => (many ? verb : `${verb}s`);

function wrongClock(en: string, zh: string): Required<Pick<Entry, 'deed' | 'client'>> {
  return {
    deed: (t) => text(`${t.en}'s clock is ${clockError} minutes ${en}`, `${t['zh-cn']}的时钟${zh}了${clockError}分钟`),
    client: {
      about: `what it takes for the time is ${clockError} minutes ${en}`,
      course: 'heals',
      word: text(`clock ${clockError} min ${en}`, `时钟${zh} ${clockError} 分钟`),
      told: ({ who }) =>
        text(`${who}’s clock is ${clockError} minutes ${en}`, `${who} 的时钟${zh}了 ${clockError} 分钟`),
    },
  };
}

const entries = {
  freeze: {
    deed: (t) => text(`Freeze ${t.en}`, `冻结${t['zh-cn']}`),
    client: {
      about: 'its main thread stands still',
      course: 'heals',
      silences: true,
      word: text('frozen', '冻结'),
      told: ({ who }) => text(`${who} stands still`, `${who} 卡住不动`),
    },
    server: {
      about: 'it stands still',
      course: 'heals',
      silences: true,
      word: text('frozen', '冻结'),
      told: ({ who, many }) => text(`${who} ${are(many)} frozen`, `${who} 卡住不动`),
    },
  },
  kill: {
    deed: (t) => text(`Kill ${t.en}`, `杀死${t['zh-cn']}`),
    client: {
      about: 'it is ended without warning; only one that runs a part of its own can be started again',
      course: 'stays',
      word: text('killed', '被杀掉'),
      told: ({ who }) => text(`${who} is killed`, `${who} 被杀掉`),
    },
    server: {
      about: 'it is ended without warning, and is back when the fault is over',
      course: 'heals',
      silences: true,
      word: text('down', '宕机'),
      told: ({ who, many }) => text(`${who} ${are(many)} down`, `${who} 宕机`),
    },
  },
  cut: {
    deed: (t) => text(`Cut ${t.en}`, `切断${t['zh-cn']}`),
    server: {
      about: 'nothing passes between it and the others of its group; its clients reach it as before',
      course: 'heals',
      needs: 'group',
      silences: true,
      word: text('cut off', '断开'),
      told: ({ who, many }) => text(`${who} ${are(many)} cut off from the other servers`, `${who} 与其他服务器断开`),
    },
    link: {
      about: 'nothing passes',
      course: 'heals',
      word: text('link cut', '链路断开'),
      told: ({ who, to }) => text(`${who} cannot reach ${to}`, `${who} 连不上 ${to}`),
    },
  },
  hold: {
    deed: (t) => text(`Hold the replies on ${t.en}`, `扣住${t['zh-cn']}上的回复`),
    link: {
      about: 'no reply passes until the end, then all of them',
      course: 'heals',
      mild: true,
      word: text('link held', '链路阻塞'),
      told: ({ who, to }) => text(`${who} gets no answers from ${to}`, `${who} 收不到 ${to} 的回复`),
    },
  },
  delay: {
    deed: (t) => text(`Slow down ${t.en}`, `拖慢${t['zh-cn']}`),
    link: {
      about: `everything passes ${linkDelay} ms late`,
      course: 'heals',
      mild: true,
      word: text('link slow', '链路延迟'),
      told: ({ who, to }) => text(`${who} gets late answers from ${to}`, `${to} 给 ${who} 的回复变慢`),
    },
  },
  restart: {
    deed: (t) => text(`Kill and restart ${t.en}`, `杀死并重启${t['zh-cn']}`),
    server: {
      about: 'it is ended and started again at once, with its data',
      course: 'instant',
      silences: true,
      word: text('restarting', '重启中'),
      told: ({ who, many }) => text(`${who} ${does('restart', many)}`, `${who} 重启`),
    },
  },
  'restart-empty': {
    deed: (t) => text(`Restart ${t.en} without its data`, `清空并重启${t['zh-cn']}`),
    server: {
      about: 'it is ended and started again at once, without its data',
      course: 'instant',
      silences: true,
      word: text('restarting empty', '清空重启中'),
      told: ({ who, many }) => text(`${who} ${does('restart', many)} without data`, `${who} 重启，数据全丢`),
    },
  },
  sever: {
    deed: (t) => text(`Break ${t.en}`, `断开${t['zh-cn']}`),
    link: {
      about: 'its connections break',
      course: 'instant',
      word: text('link broken off', '连接中断'),
      told: ({ who, to }) => text(`The connection from ${who} to ${to} breaks`, `${who} 到 ${to} 的连接断开`),
    },
  },
  promote: {
    deed: (t) => text(`Promote ${t.en}`, `把${t['zh-cn']}提升为主`),
    server: {
      about: 'one that follows another leads, and clients are led to it; undone, it follows again, without what it had',
      course: 'heals',
      needs: 'group',
      word: text('leads from here', '由它做主'),
      told: ({ who, many }) => text(`${who} ${does('lead', many)} from now on`, `${who} 成为主节点`),
    },
  },
  // A crash point, by the name that histories have for it.
  stop: {
    deed: (t) => text(`Have ${t.en} stand between two commands`, `让${t['zh-cn']}停在两条命令之间`),
    client: {
      about: 'it stands at a crash point between two commands. Only what came there stands; it serves others meanwhile',
      course: 'heals',
      needs: 'crash-point',
      silences: true,
      mild: true,
      word: text('stopped', '停住'),
      told: ({ who }) => text(`${who} stands still between two commands`, `${who} 停在两条命令之间`),
    },
  },
  'clock-ahead': wrongClock('ahead', '快'),
  'clock-behind': wrongClock('behind', '慢'),
} as const satisfies Readonly<Record<string, Entry>>;

export type FaultKind = keyof typeof entries;
/** The faults that can strike this kind of victim. */
export type FaultOn<V extends Victim> = {
  [Kind in FaultKind]: V extends keyof (typeof entries)[Kind] ? Kind : never;
}[FaultKind];

export const faults: Readonly<Record<FaultKind, Entry>> = entries;
export const faultKinds = Object.keys(entries) as FaultKind[];

export function canStrike<V extends Victim>(kind: FaultKind, victim: V): kind is FaultOn<V> {
  return faults[kind][victim] !== undefined;
}

/** What a fault of a history is. Where that names a victim which it cannot strike, it is told as of one that it can. */
export function blowOf(kind: FaultKind, victim: Victim): Blow {
  const [blow] = [victim, ...victims].flatMap((one) => faults[kind][one] ?? []);
  if (!blow) throw new Error(`The fault ${kind} strikes nobody.`);
  return blow;
}

/** What each fault is called on the timeline. */
export function faultWords(victim: Victim, language: Language): Readonly<Record<FaultKind, string>> {
  const words = faultKinds.map((kind) => [kind, blowOf(kind, victim).word[language]]);
  return Object.fromEntries(words);
}

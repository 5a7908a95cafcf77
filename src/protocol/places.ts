/** The places between two commands of a client's code, and what came of a fault at each: the map of a search. */
import * as v from 'valibot';
import { sourceLine } from './history.ts';
import { type Text, text } from './text.ts';

const bilingual = v.object({ en: v.string(), 'zh-cn': v.string() });

export const trialNames = [
  ...(['dies', 'stands-still', 'pauses', 'answer-lost', 'answers-lost', 'requests-lost', 'outage'] as const),
  ...(['silence', 'edge-silence', 'long-silence', 'clock-ahead', 'clock-behind'] as const),
  'cut-off',
] as const;
/**
 * dies: the process is killed there. pauses, stands-still: it does nothing for a while, and for longer than what it has can last.
 * answer-lost: the command is carried out, and its answer never comes; answers-lost: nor do those of many tries more.
 * requests-lost: for a while nothing that is sent arrives, and then the connection breaks. outage: the command fails at once without
 * arriving, and so does each try after it. silence, edge-silence, long-silence: whom the command goes to
 * is out of reach for a while, for just as long as what the process has can last, and for longer. clock-ahead, clock-behind: the
 * process has the wrong time, in the whole run; that is told at its first place. cut-off: the server that it asks has lost the others.
 */
export type TrialName = (typeof trialNames)[number];

/** A place between two commands, and what came of each trial there. */
export const triedPlace = v.object({
  process: v.string(),
  /** The operation that issues the command: 'release'. */
  during: v.string(),
  /** Before the command is sent, or after its reply has come. */
  side: v.picklist(['before', 'after']),
  /** As people call it: 'COMMIT'. */
  command: v.string(),
  line: v.optional(sourceLine),
  /** The fault without which the code does not come here, in words; each trial here follows it. */
  behind: v.optional(bilingual),
  trials: v.array(
    v.object({
      name: v.picklist(trialNames),
      /** untried: the time was over before. unknown: the run proved nothing. unreached: the code took another way in it. */
      outcome: v.picklist(['holds', 'broke', 'unknown', 'untried', 'unreached']),
      /** What broke, as its verdict says. */
      sentence: v.optional(bilingual),
    }),
  ),
});
export type TriedPlace = v.InferOutput<typeof triedPlace>;

/** How many trials there are, and how many of them came to each outcome but 'holds'. */
export function tallyOf(places: readonly TriedPlace[]): {
  readonly trials: number;
  readonly broke: number;
  readonly unknown: number;
  readonly untried: number;
  readonly unreached: number;
} {
  const all = places.flatMap(({ trials }) => trials);
  const count = (wanted: string): number => all.filter(({ outcome }) => outcome === wanted).length;
  return {
    trials: all.length,
    broke: count('broke'),
    unknown: count('unknown'),
    untried: count('untried'),
    unreached: count('unreached'),
  };
}

/** The places at which nothing has struck, in any process that runs their line: the code took another way in every trial. */
export function unstruckOf(places: readonly TriedPlace[]): readonly TriedPlace[] {
  const isStruck = ({ trials }: TriedPlace): boolean => trials.some(({ outcome }) => outcome !== 'unreached');
  return places.filter((place) => !isStruck(place) && !places.some((other) => isTwin(place, other) && isStruck(other)));
}

/** The same place of the code in two processes. */
function isTwin(a: TriedPlace, b: TriedPlace): boolean {
  const isSameLine = a.line !== undefined && a.line.file === b.line?.file && a.line.line === b.line.line;
  return a.process !== b.process && isSameLine && placeWords(a).en === placeWords(b).en;
}

/** Whether every place was tried, as an exercise needs it. What has proved nothing has not held. */
export function isTriedEverywhere(places: readonly TriedPlace[]): boolean {
  const { unknown, untried } = tallyOf(places);
  return unknown + untried + unstruckOf(places).length === 0;
}

/** What befalls the process in a trial, in a few words that follow its name. */
export const trialWords: Readonly<Record<TrialName, Text>> = {
  dies: text('dies', '宕机'),
  'stands-still': text('stands still for long', '长时间停顿'),
  pauses: text('pauses', '短暂停顿'),
  'answer-lost': text('loses the answer', '丢失回复'),
  'answers-lost': text('loses answer after answer', '接连丢失回复'),
  'requests-lost': text('loses all that it sends', '发出的请求全部丢失'),
  outage: text('loses its database, try after try', '数据库连不上，重试也失败'),
  silence: text('gets no answer', '短时间没有应答'),
  'edge-silence': text('gets no answer until its session ends', '直到会话到期才有应答'),
  'long-silence': text('gets no answer for long', '长时间没有应答'),
  'clock-ahead': text('has a clock that is 5 minutes ahead', '时钟快 5 分钟'),
  'clock-behind': text('has a clock that is 5 minutes behind', '时钟慢 5 分钟'),
  'cut-off': text('asks a server that is cut off from the others', '所问的节点与其他节点断开'),
};

const lostAnswer = text('a lost answer', '回复丢失');
const [pause, silence, clock] = [text('pause', '停顿'), text('silence', '没有应答'), text('a wrong clock', '时钟不准')];

/** What a trial is a case of, for a sentence that lists what was tried. */
const trialKinds: Readonly<Record<TrialName, Text>> = {
  dies: text('death', '宕机'),
  'stands-still': pause,
  pauses: pause,
  'answer-lost': lostAnswer,
  'answers-lost': lostAnswer,
  'requests-lost': silence,
  outage: text('an outage', '数据库不可用'),
  silence,
  'edge-silence': silence,
  'long-silence': silence,
  'clock-ahead': clock,
  'clock-behind': clock,
  'cut-off': text('a partition', '网络分区'),
};

/** 'death, pause and a wrong clock' */
export function kindsOf(trials: TriedPlace['trials']): Text {
  const names = trialNames.filter((name) => trials.some((trial) => trial.name === name));
  const kinds = [...new Set(names.map((name) => trialKinds[name]))];
  const en = new Intl.ListFormat('en-GB').format(kinds.map((kind) => kind.en));
  return text(en, kinds.map((kind) => kind['zh-cn']).join('、'));
}

/** How the code comes to a place that is behind a fault. */
export function wayWords(behind: Text): Text {
  return text(`Reached only after a fault. ${behind.en}`, `出了这个故障才会走到这里：${behind['zh-cn']}`);
}

/** Where a place is, in a few words. */
export function placeWords({ during, side, command }: Pick<TriedPlace, 'during' | 'side' | 'command'>): Text {
  if (side === 'before') return text(`${during}, before ${command}`, `${during}：发出 ${command} 之前`);
  return text(`${during}, after ${command}`, `${during}：${command} 之后`);
}

/**
 * A run's story: the two to five moments that made it end as it did, in the order in which they happened. It is told from the
 * verdict's proof and from what led to it; of a run that held, from what was done to it and what followed. A run of which no
 * two moments can be told has no story.
 */
import { verbOf } from '../../src/protocol/command-classification.ts';
import type { SourceLine, Verdict } from '../../src/protocol/history.ts';
import { serverName } from '../../src/protocol/server-kinds.ts';
import { taskText } from '../model/format.ts';
import { memoizeByRun } from '../model/memoize.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Operation } from '../model/run-types.ts';
import type { StoryStrings } from '../strings/strings.ts';
import { faultEvents } from './faults.ts';
import { lockEvents } from './locks.ts';
import { serviceEvents } from './services.ts';
import { issuedBy, requestIdOf, rootOf, type StoryEvent, weights } from './story-event.ts';

export interface StoryStep {
  /** When it happened, ns. */
  readonly time: number;
  /** Where the playhead shows it, ns. */
  readonly seen: number;
  /** It is what the verdict blames. */
  readonly isCause: boolean;
  readonly line: SourceLine | undefined;
  /** What the code did it with, where that is known. */
  readonly did: SourceLine | undefined;
  /** The processes and servers that it is about. */
  readonly who: readonly string[];
  /** The order or the request that it is about; empty: it has none. */
  readonly about: string;
  readonly describe: (t: StoryStrings) => string;
}

/** How many moments there may be before one of a weight has no place any more. */
function roomFor(weight: number): number {
  if (weight > weights.helps + 1) return 5;
  if (weight >= weights.helps) return 4;
  return weight > weights.fills + 0.5 ? 3 : 2;
}

/** Which moment the playhead stands at, or has passed last; -1: it has come to none. */
export function stepAt(moments: readonly StoryStep[], at: number): number {
  return moments.findLastIndex(({ seen }) => seen <= at);
}

/** A connection breaks, and whoever waits for a reply notices: within this time it is one moment, ns. */
const together = 300e6;

export const storyOf = memoizeByRun((model: RunModel): readonly StoryStep[] => {
  const { verdict } = model;
  if (!verdict || verdict.outcome === 'aborted') return [];
  const isLock = model.clients.some(({ acquires }) => acquires.length > 0);
  const done = isLock ? lockEvents(model) : serviceEvents(model);
  const faults = faultEvents(model).filter((fault) => !done.some((beat) => isNoticed(fault, beat)));
  const beats = [...faults, ...done];
  const told = verdict.outcome === 'violated' ? ofViolation(model, verdict, beats) : ofHold(verdict, beats);
  const chosen = told
    .sort((a, b) => b.weight - a.weight)
    .filter(({ weight }, i) => i < roomFor(weight))
    .filter((beat, _, all) => !isUnannounced(beat, all));
  if (chosen.length < 2 || isRoutine(model, chosen)) return [];
  let last = -1;
  return chosen
    .sort((a, b) => a.time - b.time)
    .map(({ time, seen: shown = time, ops = [], weight, who, about = '', describe }) => {
      const isCause = weight === weights.guilty;
      // Each moment has a place of its own for the playhead, and in their order.
      const seen = Math.max(shown, last + 1);
      last = seen;
      const place = verdict.places?.find(({ op }) => ops.includes(op))?.line;
      return {
        time,
        seen,
        isCause,
        line: isCause ? verdict.line : place,
        did: lineOf(model, ops),
        who,
        about,
        describe,
      };
    });
});

/** Whether it tells that somebody is back of whom it was not told that it had gone. */
function isUnannounced({ fault, who, time }: StoryEvent, all: readonly StoryEvent[]): boolean {
  const isDeath = (other: StoryEvent): boolean => other.fault === `kill ${who[0]}` && other.time < time;
  return fault?.startsWith('back ') === true && !all.some(isDeath);
}

/** The line of the last command by which operations came to their end. */
function lineOf(model: RunModel, ops: readonly number[]): SourceLine | undefined {
  return ops.flatMap((op) => issuedBy(model, op)).findLast(({ line }) => line)?.line;
}

/** Whether the same was done again and again, also by the same: a run that is there to be measured has no story. */
function isRoutine(model: RunModel, beats: readonly StoryEvent[]): boolean {
  const { outcome, figures } = model.verdict ?? {};
  if (outcome !== 'holds' || !figures) return false;
  const tasks = beats.flatMap(({ ops = [] }) => model.operations.get(ops[0] ?? -1) ?? []);
  // What is sent to a server is a statement, and the next one may be another.
  const isTask = ({ name, service }: Operation): boolean => service === undefined || name.startsWith('call ');
  const isSame = tasks.every((task) => isTask(task) && task.name === tasks[0]?.name);
  return isSame && tasks.length === beats.length && new Set(tasks.map(({ process }) => process)).size < tasks.length;
}

/** Whether a moment tells of a broken connection by what came of it. */
function isNoticed(fault: StoryEvent, { who, weight, time }: StoryEvent): boolean {
  const isSame = weight === weights.follows && fault.who.join() === who.join();
  return isSame && fault.fault?.startsWith('sever') === true && Math.abs(time - fault.time) < together;
}

/** What those did who are to blame or who prove it, up to the moment in which it was broken. */
function ofViolation(model: RunModel, verdict: Verdict, beats: readonly StoryEvent[]): StoryEvent[] {
  const proof = verdict.operations.flatMap((op) => model.operations.get(op) ?? []);
  const guilty = model.operations.get(verdict.guilty ?? -1);
  const involved = [...proof, ...(guilty ? [guilty] : [])];
  const roots = involved.map((operation) => rootOf(model, operation));
  const who = new Set([...involved, ...roots].map(({ process }) => process));
  const topics = new Set(involved.map((operation) => requestIdOf(model, operation)).filter(Boolean));
  const end = endOf(verdict, proof);
  const isProof = ({ ops = [] }: StoryEvent): boolean => ops.some((op) => involved.some((one) => one.op === op));
  const isRoot = ({ ops = [] }: StoryEvent): boolean => roots.some(({ op }) => ops.includes(op));
  const isTold = (beat: StoryEvent): boolean => {
    // Whoever has written hears of it a moment later.
    if (isProof(beat)) return beat.time <= end + together;
    if (beat.isBeginning && !isRoot(beat)) return false;
    const isNear =
      beat.fault !== undefined ||
      beat.who.some((one) => who.has(one)) ||
      beat.who.every((one) => model.service(one) !== undefined);
    return beat.time <= end && isNear && (!beat.about || topics.size === 0 || topics.has(beat.about));
  };
  const about = once(beats.filter(isTold), guilty?.from ?? end).sort((a, b) => b.time - a.time);
  const blamed = guilty && blamedBeat(model, guilty, about);
  const weighed = about.map((beat): StoryEvent => {
    if (beat === blamed) return { ...beat, weight: weights.guilty };
    // That it began says something only of what came to nothing in time.
    const isMore =
      beat.isBeginning && about.some((other) => other !== beat && other.ops?.some((op) => beat.ops?.includes(op)));
    return isProof(beat) && !isMore ? { ...beat, weight: Math.max(beat.weight, weights.proof) } : beat;
  });
  return guilty && !blamed ? [...weighed, commandBeat(model, guilty)] : weighed;
}

/** The same fault may strike more than once: it is told where it came first after `from`, else where it came last. */
function once(beats: readonly StoryEvent[], from: number): StoryEvent[] {
  return beats.filter(({ fault, time }) => {
    const alike = beats.filter((other) => fault !== undefined && other.fault === fault).map((other) => other.time);
    const after = alike.filter((one) => one >= from);
    return alike.length === 0 || time === (after.length > 0 ? Math.min(...after) : Math.max(...alike));
  });
}

/** Two had a lock at once from when the second got it; all else is over when it is over. */
function endOf({ interval, time }: Verdict, proof: readonly Operation[]): number {
  if (!interval) return time;
  const isPair = proof.length === 2 && proof.every(({ name, to = time }) => name === 'acquire' && to <= interval.from);
  return isPair ? interval.from : interval.to;
}

/** A database tells of a change within this, ns. */
const told = 100e6;

/** The moment that tells of what is to blame: of the command itself, of its effect, or of what it was sent for. */
function blamedBeat(
  { verdict, operations }: RunModel,
  { op, parent = -1, process, outcome }: Operation,
  beats: readonly StoryEvent[],
): StoryEvent | undefined {
  const own = beats.find(({ ops, isBeginning }) => ops?.includes(op) && !isBeginning);
  if (own || outcome !== 'ok') return own;
  const effect = beats.find(
    ({ seen, time, who }) =>
      who[0] === process && seen !== undefined && [time, seen].includes(verdict?.interval?.to ?? -1),
  );
  // What came to light after a call was answered is not the moment in which it went wrong.
  const asker = operations.get(parent)?.parent ?? -1;
  const call = beats.find(({ ops }) => ops?.includes(asker));
  if (call && effect && effect.time > call.time + told) return call;
  return effect ?? beats.find(({ ops, isBeginning }) => ops?.includes(parent) && !isBeginning);
}

function commandBeat(model: RunModel, guilty: Operation): StoryEvent {
  const { process, service = '', from, to = from, outcome, op } = guilty;
  const command = `\`${shortOf(taskText(guilty))}\``;
  const about = requestIdOf(model, guilty);
  const words = outcome === 'info' ? 'hearsNothing' : outcome === 'fail' ? 'fails' : 'sends';
  const time = outcome === 'ok' ? from : to;
  return {
    time,
    weight: weights.guilty,
    who: [process],
    ops: [op],
    describe: (t) => t[words](process, command, serverName(service), about),
  };
}

/** Of a statement, what it does, and to which table it does it. */
function shortOf(statement: string): string {
  return /^(?:INSERT INTO|DELETE FROM|UPDATE) \w+/i.exec(statement)?.[0] ?? (verbOf(statement) || statement);
}

/** What was done to the run, and all that followed for the request that it struck; of one that was left alone, how it began. */
function ofHold({ sentence }: Verdict, all: readonly StoryEvent[]): StoryEvent[] {
  const beats = all.filter(({ isBeginning }) => !isBeginning).sort((a, b) => a.time - b.time);
  const first = beats.find(({ weight }) => weight >= weights.fault);
  if (!first) return beats;
  const begin = first.time - together;
  const struck = beats.findLast(({ about, time }) => about && time <= first.time + together);
  // A passing verdict stores request IDs only in its sentence. IDs are not translated, so any language can supply them.
  const isNamed = (id: string): boolean => /\d/.test(id) && Object.values(sentence).some((one) => one.includes(id));
  const named = new Set(beats.flatMap(({ about = '', time }) => (time >= begin && isNamed(about) ? about : [])));
  // The story is of the request that the verdict speaks of, where that is one.
  const [spoken] = named.size === 1 ? named : [];
  const topic =
    first.about || spoken || struck?.about || beats.find(({ about, time }) => about && time >= begin)?.about;
  return once(beats, 0)
    .filter(({ time, about }) => time >= begin && (!about || about === topic))
    .reverse();
}

/**
 * Selects two to five steps that explain a run's outcome, in chronological order. For a failed run, the steps show the
 * evidence cited by the verdict and the events leading up to the failure. For a passing run, the steps show the faults
 * and their consequences. A run with fewer than two suitable events has no steps.
 */
import { verbOf } from '../../src/common/protocol/command-classification.ts';
import type { SourceLine, Verdict } from '../../src/common/protocol/history.ts';
import { serverName } from '../../src/common/protocol/server-kinds.ts';
import { taskText } from '../model/format.ts';
import { memoizeByRun } from '../model/memoize.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Operation } from '../model/run-types.ts';

import { faultEvents } from './faults.ts';
import { lockEvents } from './locks.ts';
import { sequenceSteps } from './sequence-steps.ts';
import { issuedBy, rootOf, type StoryEvent, type StoryStep, weights } from './story-event.ts';

export type { StoryStep };

/**
 * Returns the limit on the number of steps that applies to an event with this weight. The event is dropped if the list
 * already has that many steps.
 */
function roomFor(weight: number): number {
  if (weight > weights.helps + 1) return 5;
  if (weight >= weights.helps) return 4;
  return weight > weights.fills + 0.5 ? 3 : 2;
}

/** Returns the index of the last step at or before the playhead, or -1 if there is none. */
export function stepAt(moments: readonly StoryStep[], at: number): number {
  return moments.findLastIndex(({ seen }) => seen <= at);
}

/**
 * A broken connection and the resulting client error are merged into one step if they occur within this many
 * nanoseconds of each other.
 */
const mergeWindow = 300e6;

export const storyOf = memoizeByRun((model: RunModel): readonly StoryStep[] => {
  const { verdict } = model;
  if (!verdict || verdict.outcome === 'aborted') return [];
  if (model.clients.every(({ acquires }) => acquires.length === 0)) return sequenceSteps(model);
  const done = lockEvents(model);
  const faults = faultEvents(model).filter((fault) => !done.some((beat) => isNoticed(fault, beat)));
  const beats = [...faults, ...done];
  const candidates = verdict.outcome === 'violated' ? ofViolation(model, verdict, beats) : ofHold(beats);
  const chosen = candidates
    .sort((a, b) => b.weight - a.weight)
    .filter(({ weight }, i) => i < roomFor(weight))
    .filter((beat, _, all) => !isUnannounced(beat, all));
  if (chosen.length < 2 || isRoutine(model, chosen)) return [];
  let last = -1;
  return chosen
    .sort((a, b) => a.time - b.time)
    .map(({ time, seen: shown = time, ops = [], weight, who, describe, handoff }) => {
      const isCause = weight === weights.guilty;
      // Give the steps distinct, increasing playhead times.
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
        about: '',
        describe: handoff && !chosen.some((step) => step.ops?.includes(handoff.op)) ? handoff.describe : describe,
      };
    });
});

/** Returns whether an event is a restart with no preceding crash in the selected steps. */
function isUnannounced({ fault, who, time }: StoryEvent, all: readonly StoryEvent[]): boolean {
  const isDeath = (other: StoryEvent): boolean => other.fault === `kill ${who[0]}` && other.time < time;
  return fault?.startsWith('back ') === true && !all.some(isDeath);
}

/** Returns the source line of the last command that the operations issued. */
function lineOf(model: RunModel, ops: readonly number[]): SourceLine | undefined {
  return ops.flatMap((op) => issuedBy(model, op)).findLast(({ line }) => line)?.line;
}

/**
 * Returns whether the run is a benchmark in which the processes merely repeat one operation. No steps are shown for
 * such a run.
 */
function isRoutine(model: RunModel, beats: readonly StoryEvent[]): boolean {
  const { outcome, figures } = model.verdict ?? {};
  if (outcome !== 'holds' || !figures) return false;
  const tasks = beats.flatMap(({ ops = [] }) => model.operations.get(ops[0] ?? -1) ?? []);
  // Server commands are not treated as repetitions, because commands with the same name can run different statements.
  const isTask = ({ service }: Operation): boolean => service === undefined;
  const isSame = tasks.every((task) => isTask(task) && task.name === tasks[0]?.name);
  return isSame && tasks.length === beats.length && new Set(tasks.map(({ process }) => process)).size < tasks.length;
}

/**
 * Returns whether an event already describes the effect of a broken connection. If so, the fault does not need a
 * separate step.
 */
function isNoticed(fault: StoryEvent, { who, weight, time }: StoryEvent): boolean {
  const isSame = weight === weights.follows && fault.who.join() === who.join();
  return isSame && fault.fault?.startsWith('sever') === true && Math.abs(time - fault.time) < mergeWindow;
}

/** Returns the events involving the blamed or cited processes, up to the time of the violation. */
function ofViolation(model: RunModel, verdict: Verdict, beats: readonly StoryEvent[]): StoryEvent[] {
  const proof = verdict.operations.flatMap((op) => model.operations.get(op) ?? []);
  const guilty = model.operations.get(verdict.guilty ?? -1);
  const involved = [...proof, ...(guilty ? [guilty] : [])];
  const roots = involved.map((operation) => rootOf(model, operation));
  const who = new Set([...involved, ...roots].map(({ process }) => process));

  const end = endOf(verdict, proof);
  const isProof = ({ ops = [] }: StoryEvent): boolean => ops.some((op) => involved.some((one) => one.op === op));
  const isRoot = ({ ops = [] }: StoryEvent): boolean => roots.some(({ op }) => ops.includes(op));
  const isRelevant = (beat: StoryEvent): boolean => {
    // The writer receives its response shortly after the write takes effect.
    if (isProof(beat)) return beat.time <= end + mergeWindow;
    if (beat.isBeginning && !isRoot(beat)) return false;
    const isNear =
      beat.fault !== undefined ||
      beat.who.some((one) => who.has(one)) ||
      beat.who.every((one) => model.service(one) !== undefined);
    return beat.time <= end && isNear;
  };
  const about = once(beats.filter(isRelevant), guilty?.from ?? end).sort((a, b) => b.time - a.time);
  const blamed = guilty && blamedBeat(model, guilty, about);
  const weighed = about.map((beat): StoryEvent => {
    if (beat === blamed) return { ...beat, weight: weights.guilty };
    // Treat the start of an operation as evidence only if the operation has no other events.
    const isMore =
      beat.isBeginning && about.some((other) => other !== beat && other.ops?.some((op) => beat.ops?.includes(op)));
    return isProof(beat) && !isMore ? { ...beat, weight: Math.max(beat.weight, weights.proof) } : beat;
  });
  return guilty && !blamed ? [...weighed, commandBeat(guilty)] : weighed;
}

/**
 * Keeps only one occurrence of each repeated fault. Prefers the first occurrence at or after `from`, and falls back to
 * the last occurrence.
 */
function once(beats: readonly StoryEvent[], from: number): StoryEvent[] {
  return beats.filter(({ fault, time }) => {
    const alike = beats.filter((other) => fault !== undefined && other.fault === fault).map((other) => other.time);
    const after = alike.filter((one) => one >= from);
    return alike.length === 0 || time === (after.length > 0 ? Math.min(...after) : Math.max(...alike));
  });
}

/**
 * Returns the latest time that the steps should cover. Normally, the steps stop at the end of the violation. If two
 * clients held the same lock, the steps stop when the second client acquires it.
 */
function endOf({ interval, time }: Verdict, proof: readonly Operation[]): number {
  if (!interval) return time;
  const isPair = proof.length === 2 && proof.every(({ name, to = time }) => name === 'acquire' && to <= interval.from);
  return isPair ? interval.from : interval.to;
}

/**
 * Finds the event that describes the command blamed by the verdict. If a successful command has no event, falls back to
 * the command's effect and then to its parent operation.
 */
function blamedBeat(
  { verdict }: RunModel,
  { op, parent = -1, process, outcome }: Operation,
  beats: readonly StoryEvent[],
): StoryEvent | undefined {
  const own = beats.find(({ ops, isBeginning }) => ops?.includes(op) && !isBeginning);
  if (own || outcome !== 'ok') return own;
  const effect = beats.find(
    ({ seen, time, who }) =>
      who[0] === process && seen !== undefined && [time, seen].includes(verdict?.interval?.to ?? -1),
  );

  return effect ?? beats.find(({ ops, isBeginning }) => ops?.includes(parent) && !isBeginning);
}

function commandBeat(guilty: Operation): StoryEvent {
  const { process, service = '', from, to = from, outcome, op } = guilty;
  const command = `\`${shortOf(taskText(guilty))}\``;

  const template = outcome === 'info' ? 'hearsNothing' : outcome === 'fail' ? 'fails' : 'sends';
  const time = outcome === 'ok' ? from : to;
  return {
    time,
    weight: weights.guilty,
    who: [process],
    ops: [op],
    describe: (t) => t[template](process, command, serverName(service)),
  };
}

/** Shortens a statement to its verb and table. */
function shortOf(statement: string): string {
  return /^(?:INSERT INTO|DELETE FROM|UPDATE) \w+/i.exec(statement)?.[0] ?? (verbOf(statement) || statement);
}

/**
 * Returns the candidate steps for a passing run: the faults and the subsequent events. If the run has no faults,
 * returns all events in chronological order, except those that only mark an operation's start.
 */
function ofHold(all: readonly StoryEvent[]): StoryEvent[] {
  const beats = all.filter(({ isBeginning }) => !isBeginning).sort((a, b) => a.time - b.time);
  const first = beats.find(({ weight }) => weight >= weights.fault);
  if (!first) return beats;
  return once(beats, 0)
    .filter(({ time }) => time >= first.time - mergeWindow)
    .reverse();
}

/**
 * Selects two to five steps that explain a run's outcome, in chronological order. For a failed run, the steps show the
 * evidence cited by the verdict and the events leading up to the failure. For a passing run, the steps show the faults
 * and their consequences. A run with fewer than two suitable events has no steps.
 */
import type { Verdict } from '../../src/common/protocol/history.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { cachedIndex, succeeded } from '../../src/common/run-model/operations.ts';
import { analyzeCommand } from '../../src/common/sql/analyze.ts';
import { statementPhrase } from '../../src/common/sql/predicates.ts';
import { commandName } from '../model/format.ts';
import { isLockRun } from '../model/lock-effects.ts';
import type { RunModel } from '../model/run-model.ts';
import { faultEvents } from './faults.ts';
import { describeOperation } from './lock-calls.ts';
import { lockEvents } from './locks.ts';
import { sequenceSteps } from './sequence-steps.ts';
import { callStep, type StoryEvent, type StoryStep, weights } from './story-event.ts';

export type { StoryStep };

/**
 * Returns the limit on the number of steps that applies to an event with this weight. The event is dropped if the list
 * already has that many steps.
 */
function roomFor(weight: number): number {
  if (weight >= weights.context) return 5;
  return weight > weights.filler + 0.5 ? 3 : 2;
}

/** Returns the index of the last step at or before the playhead, or -1 if there is none. */
export function stepAt(steps: readonly StoryStep[], at: number): number {
  return steps.findLastIndex(({ seen }) => seen <= at);
}

/** The slack at either end of the period that the steps cover, in nanoseconds. */
const slack = 300e6;

export const storyOf = cachedIndex((model: RunModel): readonly StoryStep[] => {
  const { verdict } = model;
  if (!verdict || verdict.outcome === 'aborted') return [];
  if (!isLockRun(model)) return sequenceSteps(model);
  const steps = [...faultEvents(model), ...lockEvents(model)];
  const candidates = verdict.outcome === 'violated' ? ofViolation(model, verdict, steps) : ofHold(steps);
  const chosen = candidates.sort((a, b) => b.weight - a.weight).filter(({ weight }, i) => i < roomFor(weight));
  if (chosen.length < 2 || isRoutine(model, chosen)) return [];
  let last = -1;
  return chosen
    .sort((a, b) => a.time - b.time)
    .map(({ time, seen: shown = time, ops = [], weight, who, label, handoff }) => {
      const isCause = weight === weights.cause;
      // Give the steps distinct, increasing playhead times.
      const seen = Math.max(shown, last + 1);
      last = seen;
      const place = verdict.places?.find(({ op }) => ops.includes(op))?.line;
      return {
        time,
        seen,
        isCause,
        line: isCause ? verdict.line : place,
        did: ops.flatMap((op) => model.childrenOf(op)).findLast(({ line }) => line)?.line,
        who,
        about: '',
        describe: (t) =>
          t.localize(handoff && !chosen.some((step) => step.ops?.includes(handoff.op)) ? handoff.label : label),
      };
    });
});

/**
 * Returns whether the run is a benchmark in which the processes merely repeat one operation. No steps are shown for
 * such a run.
 */
function isRoutine(model: RunModel, steps: readonly StoryEvent[]): boolean {
  const { outcome, figures } = model.verdict ?? {};
  if (outcome !== 'holds' || !figures) return false;
  const tasks = steps.flatMap(({ ops = [] }) => model.operations.get(ops[0] ?? -1) ?? []);
  // Server commands are not treated as repetitions, because commands with the same name can run different statements.
  const isTask = ({ service }: RunOperation): boolean => service === undefined;
  const isSame = tasks.every((task) => isTask(task) && task.name === tasks[0]?.name);
  return isSame && tasks.length === steps.length && new Set(tasks.map(({ process }) => process)).size < tasks.length;
}

/** Returns the events involving the blamed or cited processes, up to the time of the violation. */
function ofViolation(model: RunModel, verdict: Verdict, steps: readonly StoryEvent[]): StoryEvent[] {
  const proof = verdict.operations.flatMap((op) => model.operations.get(op) ?? []);
  const blamed = model.operations.get(verdict.guilty ?? -1);
  const involved = [...proof, ...(blamed ? [blamed] : [])];
  const roots = involved.map((operation) => model.parentOf(operation) ?? operation);
  const who = new Set(involved.map(({ process }) => process));

  const end = endOf(verdict, proof);
  const isProof = ({ ops = [] }: StoryEvent): boolean => ops.some((op) => involved.some((one) => one.op === op));
  const isRoot = ({ ops = [] }: StoryEvent): boolean => roots.some(({ op }) => ops.includes(op));
  const isRelevant = (step: StoryEvent): boolean => {
    // The writer receives its response shortly after the write takes effect.
    if (isProof(step)) return step.time <= end + slack;
    if (step.isBeginning && !isRoot(step)) return false;
    const isNear =
      step.fault !== undefined ||
      step.who.some((one) => who.has(one)) ||
      step.who.every((one) => model.service(one) !== undefined);
    return step.time <= end && isNear;
  };
  const about = once(steps.filter(isRelevant), blamed?.from ?? end).sort((a, b) => b.time - a.time);
  const cause = blamed && blamedStep(model, blamed, about);
  const weighed = about.map((step): StoryEvent => {
    if (step === cause) return { ...step, weight: weights.cause };
    // Treat the start of an operation as evidence only if the operation has no other events.
    const isMore =
      step.isBeginning && about.some((other) => other !== step && other.ops?.some((op) => step.ops?.includes(op)));
    return isProof(step) && !isMore ? { ...step, weight: Math.max(step.weight, weights.proof) } : step;
  });
  return blamed && !cause ? [...weighed, commandStep(blamed)] : weighed;
}

/**
 * Keeps only one occurrence of each repeated fault. Prefers the first occurrence at or after `from`, and falls back to
 * the last occurrence.
 */
function once(steps: readonly StoryEvent[], from: number): StoryEvent[] {
  return steps.filter(({ fault, time }) => {
    const alike = steps.filter((other) => fault !== undefined && other.fault === fault).map((other) => other.time);
    const after = alike.filter((one) => one >= from);
    return alike.length === 0 || time === (after.length > 0 ? Math.min(...after) : Math.max(...alike));
  });
}

/**
 * Returns the latest time that the steps should cover. Normally, the steps stop at the end of the violation. If two
 * clients held the same lock, the steps stop when the second client acquires it.
 */
function endOf({ interval, time }: Verdict, proof: readonly RunOperation[]): number {
  if (!interval) return time;
  const isPair = proof.length === 2 && proof.every(({ name, to = time }) => name === 'acquire' && to <= interval.from);
  return isPair ? interval.from : interval.to;
}

/**
 * Finds the event that describes the command blamed by the verdict. If a successful command has no event, falls back to
 * the command's effect and then to its parent operation.
 */
function blamedStep(
  { verdict }: RunModel,
  { op, parent = -1, process, outcome }: RunOperation,
  steps: readonly StoryEvent[],
): StoryEvent | undefined {
  const own = steps.find(({ ops, isBeginning }) => ops?.includes(op) && !isBeginning);
  if (own || outcome !== 'ok') return own;
  const effect = steps.find(
    ({ seen, time, who }) =>
      who[0] === process && seen !== undefined && [time, seen].includes(verdict?.interval?.to ?? -1),
  );

  return effect ?? steps.find(({ ops, isBeginning }) => ops?.includes(parent) && !isBeginning);
}

function commandStep(command: RunOperation): StoryEvent {
  const label = describeOperation(
    command,
    statementPhrase(analyzeCommand(command.invoke)) || commandName(command.name),
  );
  return callStep(command, weights.cause, label, succeeded(command) ? command.from : command.to);
}

/**
 * Returns the candidate steps for a passing run: the faults and the subsequent events. If the run has no faults,
 * returns all events in chronological order, except those that only mark an operation's start.
 */
function ofHold(all: readonly StoryEvent[]): StoryEvent[] {
  const steps = all.filter(({ isBeginning }) => !isBeginning).sort((a, b) => a.time - b.time);
  const first = steps.find(({ weight }) => weight >= weights.fault);
  if (!first) return steps;
  return once(steps, 0)
    .filter(({ time }) => time >= first.time - slack)
    .reverse();
}

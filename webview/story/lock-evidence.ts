/** Gives a step to each event that a lock run's summary cites. */
import type { HistoryEvent, ServerState } from '../../src/common/protocol/history.ts';
import { isDatabase, serverName } from '../../src/common/protocol/server-kinds.ts';
import type { Text } from '../../src/common/protocol/text.ts';
import { commandName } from '../model/format.ts';
import { setsWatch } from '../model/lock-effects.ts';
import type { RunModel } from '../model/run-model.ts';
import { lockStrings } from './lock-strings.ts';
import { type StoryEvent, weights } from './story-event.ts';

/** Raises the weight of the steps that describe the cited events, and adds the steps that are missing. */
export function withCitedEvents(model: RunModel, steps: readonly StoryEvent[]): StoryEvent[] {
  const { summary, outcome } = model.verdict ?? {};
  const all = new Set(steps);
  const cited = new Set([summary?.decisive, ...(summary?.evidence ?? [])]);
  // The steps of a passing run begin at its first event that weighs as much as a fault.
  const decisiveWeight = outcome === 'holds' ? weights.fault - 0.1 : weights.proof + 0.5;
  for (const event of model.events.filter(({ index }) => cited.has(index))) {
    // The blamed command has its own step.
    if ('op' in event && event.parent !== undefined && event.op === model.verdict?.guilty) continue;
    const step = stepFor(model, [...all], event);
    if (!step) continue;
    all.delete(step);
    if (event.index === summary?.decisive)
      all.add({
        ...step,
        time: Math.min(step.time, event.time),
        seen: Math.max(event.time, step.seen ?? 0),
        weight: Math.max(step.weight, decisiveWeight),
      });
    else all.add({ ...step, weight: Math.max(step.weight, weights.follows + 0.6) });
  }
  return [...all];
}

/** Returns the step that describes an event. Returns undefined for a fault, because faults have their own steps. */
function stepFor(model: RunModel, steps: readonly StoryEvent[], event: HistoryEvent): StoryEvent | undefined {
  const { time } = event;
  if (event.type === 'watch')
    return steps.find((one) => !one.ops && one.who.length > 1 && one.time <= time && time <= (one.seen ?? 0));
  if (event.type === 'state') return stateStep(model, event) ?? resultStep(steps, callBehind(model, event));
  if (!('op' in event)) return undefined;
  const { process, op, operation, service = '' } = event;
  const common = { time, weight: weights.follows, who: [process] };
  const call = model.operations.get(op);
  if (event.type === 'invoke' && call?.to !== undefined) return { ...common, describe: (t) => t.asks(process) };
  const known = resultStep(steps, op);
  if (known) return known;
  const step = (words: Text): StoryEvent => ({ ...newStep(time, process, words), ops: [op] });
  if (event.type === 'invoke') return step(lockStrings.neverReturns(process, operation));
  if (operation === 'work') return step(lockStrings.keepsWorking(process));
  if (operation === 'redis.wait' && event.value === 0) return step(lockStrings.isUnreplicated(process));
  if (model.verdict?.name === 'waited-for-itself' && event.type === 'ok') return step(lockStrings.retries(process));
  if (event.type === 'ok' && call && setsWatch(call)) return { ...common, describe: (t) => t.looksAgain(process) };
  if (event.type !== 'info' || !service) return undefined;
  const command = `\`${commandName(operation)}\``;
  return { ...common, describe: (t) => t.hearsNothing(process, command, serverName(service)) };
}

function resultStep(steps: readonly StoryEvent[], op: number | undefined): StoryEvent | undefined {
  return steps.find(({ ops, isBeginning }) => !isBeginning && op !== undefined && ops?.includes(op));
}

/** Returns the ID of the `write` that changed a row, or of the `acquire` that a server granted. */
function callBehind(model: RunModel, { owner, service, time }: ServerState): number | undefined {
  if (model.verdict?.name === 'stale-write') return model.verdict.operations.at(-1);
  const lane = model.client(owner ?? '');
  const calls = isDatabase(model.service(service)?.kind)
    ? lane?.commands.filter(({ name }) => name === 'write')
    : lane?.acquires;
  return calls?.findLast(({ from }) => from <= time)?.op;
}

/** Describes a change that is not the result of a whole call: a deletion, a duplicate znode, a copy or a renewal. */
function stateStep(model: RunModel, { time, service, key, owner, value, left }: ServerState): StoryEvent | undefined {
  const earlier = model.events.filter(
    (one): one is ServerState => one.type === 'state' && one.key === key && one.time < time,
  );
  const here = earlier.filter((one) => one.service === service);
  const previous = here.at(-1)?.owner;
  if (value === null) return previous ? newStep(time, previous, lockStrings.keyDeleted(previous, service)) : undefined;
  if (!owner) return undefined;
  if (model.verdict?.name === 'orphan-node') return newStep(time, owner, lockStrings.queuesAgain(owner));
  if (model.faults.some(({ kind, target, from }) => kind === 'promote' && target === service && from > time))
    return newStep(time, owner, lockStrings.copied(owner, service));
  const hold = model.client(owner)?.holds.findLast(({ from }) => from < time);
  if (previous !== owner || left === null || !hold) return undefined;
  // The owner's first state is the grant. Any further change made before `acquire` returned is part of the grant.
  const sinceGrant = here.slice(here.findLastIndex((one) => one.owner !== owner) + 2);
  const renewals = sinceGrant.filter((one) => one.time >= hold.from && one.cause !== 'seen').length + 1;
  const first = here.at(-sinceGrant.length - 1);
  const isExtended = first !== undefined && time + left > first.time + (first.left ?? 0) + minExtension;
  return isExtended ? newStep(time, owner, lockStrings.renews(owner, renewals)) : undefined;
}

/** A lease that is extended by less than this many nanoseconds was set again by a retry, not renewed. */
const minExtension = 200e6;

function newStep(time: number, who: string, words: Text): StoryEvent {
  return { time, weight: weights.follows, who: [who], describe: (t) => t.say(words) };
}

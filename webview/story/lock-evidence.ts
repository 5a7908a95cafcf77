/** Gives a step to each event that a lock run's summary cites. */
import type { HistoryEvent, ServerState } from '../../src/common/protocol/history.ts';
import { setsWatch } from '../../src/common/run-model/operations.ts';
import { isDatabase } from '../../src/common/servers/server-kinds.ts';
import { type Text, text } from '../../src/common/text/text.ts';
import { commandName } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import { describeOperation, rechecks, requests } from './lock-calls.ts';
import { callStep, type StoryEvent, weights } from './story-event.ts';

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
    const isDecisive = event.index === summary?.decisive;
    const times = isDecisive && { time: Math.min(step.time, event.time), seen: Math.max(event.time, step.seen ?? 0) };
    all.add({ ...step, ...times, weight: Math.max(step.weight, isDecisive ? decisiveWeight : weights.effect + 0.6) });
  }
  return [...all];
}

/** Returns the step that describes an event. Returns undefined for a fault, because faults have their own steps. */
function stepFor(model: RunModel, steps: readonly StoryEvent[], event: HistoryEvent): StoryEvent | undefined {
  const { time } = event;
  if (event.type === 'watch')
    return steps.find((one) => !one.ops && one.who.length > 1 && one.time <= time && time <= (one.seen ?? 0));
  if (event.type === 'state') return stateStep(model, event) ?? resultStep(steps, callBehind(model, event));
  const call = 'op' in event && model.operations.get(event.op);
  if (!call) return undefined;
  const { process: who, op, name } = call;
  if (event.type === 'invoke' && call.completion) return newStep(time, who, requests(who));
  const known = resultStep(steps, op);
  if (known) return known;
  const step = (label: Text): StoryEvent => callStep(call, weights.effect, label);
  if (!call.completion)
    return step(text(`${who} calls \`${name}\`, which never returns`, `${who} 调用 \`${name}\`，一直没有返回`));
  if (name === 'work') return step(describeOperation(call, name));
  if (name === 'redis.wait' && call.reply === 0)
    return step(text(`No replica acknowledges ${who}’s lock`, `没有从库确认 ${who} 的锁`));
  if (model.verdict?.name === 'waited-for-itself' && event.type === 'ok')
    return step(text(`${who} retries and keeps waiting for its own lock`, `${who} 重试后继续等待自己的锁`));
  if (event.type === 'ok' && setsWatch(call)) return newStep(time, who, rechecks(who));
  return event.type === 'info' && call.service
    ? newStep(time, who, describeOperation(call, commandName(name)))
    : undefined;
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
  const here = model.statesOf(key).filter((one) => one.service === service && one.time < time);
  const previous = here.at(-1)?.owner;
  const who = value === null ? previous : owner;
  if (!who) return undefined;
  const step = (label: Text): StoryEvent => newStep(time, who, label);
  if (value === null)
    return step(text(`${who}’s key is deleted from ${service}`, `${who} 的 key 从 ${service} 上删除`));
  if (model.verdict?.name === 'orphan-node')
    return step(text(`${who} creates a second znode behind its own`, `${who} 又建了一个节点，排在自己后面`));
  if (model.faults.some(({ kind, target, from }) => kind === 'promote' && target === service && from > time))
    return step(text(`${who}’s lock is copied to ${service}`, `${who} 的锁复制到了 ${service}`));
  const hold = model.client(who)?.holds.findLast(({ from }) => from < time);
  if (previous !== owner || left === null || !hold) return undefined;
  // The owner's first state is the grant. Any further change made before `acquire` returned is part of the grant.
  const sinceGrant = here.slice(here.findLastIndex((one) => one.owner !== owner) + 2);
  const renewals = sinceGrant.filter((one) => one.time >= hold.from && one.cause !== 'seen').length + 1;
  const first = here.at(-sinceGrant.length - 1);
  if (!first || time + left <= first.time + (first.left ?? 0) + minExtension) return undefined;
  if (renewals === 1) return step(text(`${who} renews its lease`, `${who} 续期`));
  return step(text(`${who} renews its lease (${renewals} times)`, `${who} 续期，共 ${renewals} 次`));
}

/** A lease that is extended by less than this many nanoseconds was set again by a retry, not renewed. */
const minExtension = 200e6;

function newStep(time: number, who: string, label: Text): StoryEvent {
  return { time, weight: weights.effect, who: [who], label };
}

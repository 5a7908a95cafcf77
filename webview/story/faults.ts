/** Builds the steps that describe faults injected into processes, links and servers. */

import { faultBehavior } from '../../src/common/faults/faults.ts';
import { serverName } from '../../src/common/servers/server-kinds.ts';
import { type Language, type Text, text } from '../../src/common/text/text.ts';
import type { RunModel } from '../model/run-model.ts';
import type { FaultSpan } from '../model/run-types.ts';
import { type StoryEvent, weights } from './story-event.ts';

/** Similar faults that start within this many nanoseconds are merged into one step. */
const mergeWindow = 1.5e9;

export function faultEvents(model: RunModel): StoryEvent[] {
  const pauses = model.clients.flatMap(({ frozen }) => frozen.filter(({ kind }) => kind === 'pause'));
  const all = [...model.faults, ...pauses].filter(
    (fault) => ![isPrelude, isLinkFaultSetup, isRepeat].some((is) => is(fault, model.faults)),
  );
  const groups: FaultSpan[][] = [];
  for (const fault of all.sort((a, b) => a.from - b.from)) {
    const group = groups.find(([first]) => first && isAlike(model, first, fault));
    if (group) group.push(fault);
    else groups.push([fault]);
  }
  const recoveries = groups.flatMap((group) => recoverySteps(model, group));
  return [...groups.map((group) => faultStep(model, group)), ...rejoinSteps(model), ...recoveries];
}

/** Returns a step for servers that were down, if a client later acquires a lock after they have restarted. */
function recoverySteps(model: RunModel, group: readonly FaultSpan[]): StoryEvent[] {
  if (!group.every(({ kind, target }) => kind === 'kill' && model.service(target))) return [];
  const who = group.map(({ target }) => target);
  const time = Math.max(...group.map(({ to }) => to));
  if (!model.clients.some(({ holds }) => holds.some(({ from }) => from > time))) return [];
  const { en, 'zh-cn': zh } = joinNames(who);
  const label = text(`${en} ${who.length > 1 ? 'are' : 'is'} back up`, `${zh} 重新上线`);
  return [{ time, weight: weights.context, who, label }];
}

/** Returns a step for each partitioned server that receives requests after the partition heals. */
function rejoinSteps({ faults, commands }: RunModel): StoryEvent[] {
  return faults.flatMap(({ kind, target, to }) => {
    const isUsed =
      kind === 'cut' && commands.some(({ service, from, line }) => service === target && from > to && line);
    const label = text(`${target} reconnects to the other servers`, `${target} 和其他节点恢复了连接`);
    return isUsed ? { time: to, weight: weights.context, who: [target], label } : [];
  });
}

/** Joins names as 'A, B and C'. */
const joinNames = (names: readonly string[]): Text =>
  text([names.slice(0, -1).join(', '), names.at(-1)].filter(Boolean).join(' and '), names.join('、'));

/** A kill and a promotion are treated as one failover if the promotion follows within this many nanoseconds. */
const succession = 5e9;

/**
 * Returns whether a fault only prepares for another fault, as in these cases:
 * - A process is stopped at a crash point so that it can be killed or frozen.
 * - Responses are buffered so that they can be dropped.
 * - A leader is killed so that another server can be promoted.
 */
function isPrelude({ kind, target, from, to }: FaultSpan, faults: readonly FaultSpan[]): boolean {
  if (kind === 'kill') {
    return faults.some((other) => other.kind === 'promote' && other.from >= from && other.from <= from + succession);
  }
  const ends =
    kind === 'stop' ? ['kill', 'freeze'] : kind === 'hold' || kind === 'cut' ? ['sever', 'restart-empty'] : [];
  const until = to + 50e6;
  return faults.some(
    (other) => ends.includes(other.kind) && other.target === target && other.from >= from && other.from <= until,
  );
}

/** A process is considered paused if it waits at a crash point for more than this many nanoseconds. */
const briefStop = 100e6;

/** Returns whether a process was briefly stopped at a crash point only so that the engine could inject a link fault. */
function isLinkFaultSetup({ kind, target, from, to }: FaultSpan, faults: readonly FaultSpan[]): boolean {
  if (kind !== 'stop' || to - from > briefStop) return false;
  const isItsLink = (link: string): boolean => link !== target && link.split('>').includes(target);
  return faults.some((other) => isItsLink(other.target) && other.from >= from && other.from <= to);
}

/** Returns whether a fault is a repeated disconnection during a single link outage. */
function isRepeat({ kind, target, from }: FaultSpan, faults: readonly FaultSpan[]): boolean {
  if (kind !== 'sever') return false;
  const before = faults.filter((other) => other.target === target && other.from < from);
  const cut = before.find((other) => other.kind === 'cut' && other.to >= from);
  return cut !== undefined && before.some((other) => other.kind === 'sever' && other.from >= cut.from);
}

function isAlike(model: RunModel, a: FaultSpan, b: FaultSpan): boolean {
  const isServer = ({ target }: FaultSpan): boolean => model.service(target) !== undefined;
  const sender = ({ target }: FaultSpan): string => (target.includes('>') ? (target.split('>')[0] ?? '') : target);
  const alike = isServer(a) ? isServer(b) : a.target.includes('>') && sender(a) === sender(b);
  return a.kind === b.kind && a.error === b.error && a.target !== b.target && b.from - a.from < mergeWindow && alike;
}

function faultStep(model: RunModel, group: readonly FaultSpan[]): StoryEvent {
  const [{ kind, target, from, error, length }] = group as readonly [FaultSpan, ...FaultSpan[]];
  const targets = [...new Set(group.map((fault) => fault.target))];
  const [sender = '', receiver] = target.split('>');
  const targetKind = receiver !== undefined ? 'link' : model.client(target) ? 'client' : 'server';
  const { describe, mild } = faultBehavior(kind === 'pause' ? 'freeze' : kind, targetKind);
  const who = joinNames(targetKind === 'server' ? targets.map(serverName) : [sender]);
  const to = joinNames(targets.map((link) => serverName(link.split('>')[1] ?? '')));
  const labelIn = (language: Language): string =>
    describe({ who: who[language], to: to[language], many: targets.length > 1, error, length })[language];
  const breakpoint = text(`${target} pauses at a breakpoint`, `${target} 停在断点处`);
  const death = kind === 'kill' ? model.client(target)?.exit : undefined;
  // Give client faults a higher weight than other faults, because a freeze or crash explains a client's delay.
  const weight = mild ? weights.context : targetKind === 'client' ? weights.fault + 0.5 : weights.fault;
  return {
    time: from,
    seen: Math.max(...group.map((fault) => fault.from), death?.time ?? 0),
    weight,
    who: kind === 'time-skip' ? [] : [...new Set(targets.flatMap((one) => one.split('>')))],
    fault: `${kind} ${targets.join()}`,
    label: kind === 'pause' && target === model.header.debugged ? breakpoint : text(labelIn('en'), labelIn('zh-cn')),
  };
}

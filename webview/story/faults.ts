/** What was done to the processes, links and servers of a run. */

import { verbOf } from '../../src/protocol/command-classification.ts';
import { faultBehavior } from '../../src/protocol/faults.ts';
import { serverName } from '../../src/protocol/server-kinds.ts';
import type { RunModel } from '../model/run-model.ts';
import type { FaultSpan } from '../model/run-types.ts';
import { type StoryEvent, weights } from './story-event.ts';

/** What begins so close together is one moment, ns. */
const together = 1.5e9;

export function faultEvents(model: RunModel): StoryEvent[] {
  const pauses = model.clients.flatMap(({ frozen }) => frozen.filter(({ kind }) => kind === 'pause'));
  const all = [...model.faults, ...pauses].filter(
    (fault) => ![isPrelude, isAim, isRepeat].some((is) => is(fault, model.faults)),
  );
  const groups: FaultSpan[][] = [];
  for (const fault of all.sort((a, b) => a.from - b.from)) {
    const group = groups.find(([first]) => first && isAlike(model, first, fault));
    if (group) group.push(fault);
    else groups.push([fault]);
  }
  const back = model.clients.flatMap(({ process, deaths }) =>
    deaths.map(
      ({ back }): StoryEvent => ({
        time: back,
        weight: weights.helps + 0.5,
        who: [process],
        fault: `back ${process}`,
        describe: (t) => t.isBack(process),
      }),
    ),
  );
  return [...groups.map((group) => beatOf(model, group)), ...back, ...rejoinBeats(model)];
}

/** A server that was cut off, and is asked again when that is over. */
function rejoinBeats({ faults, operations }: RunModel): StoryEvent[] {
  return faults.flatMap(({ kind, target, to }): StoryEvent[] => {
    if (kind !== 'cut' || to === undefined) return [];
    const isAsked = [...operations.values()].some(({ service, from, line }) => service === target && from > to && line);
    return isAsked ? [{ time: to, weight: weights.next, who: [target], describe: (t) => t.rejoins(target) }] : [];
  });
}

/** How soon after its leader's end another leads a group, ns. */
const succession = 5e9;

/**
 * A process is stopped so that it can be killed or frozen there, answers are held so that they can be lost, and a leader is
 * ended so that another leads.
 */
function isPrelude({ kind, target, from, to }: FaultSpan, faults: readonly FaultSpan[]): boolean {
  if (kind === 'kill') {
    return faults.some((other) => other.kind === 'promote' && other.from >= from && other.from <= from + succession);
  }
  const ends =
    kind === 'stop' ? ['kill', 'freeze'] : kind === 'hold' || kind === 'cut' ? ['sever', 'restart-empty'] : [];
  const until = (to ?? Number.POSITIVE_INFINITY) + 50e6;
  return faults.some(
    (other) => ends.includes(other.kind) && other.target === target && other.from >= from && other.from <= until,
  );
}

/** To stand for less than this is no pause, ns. */
const blink = 100e6;

/** A process stands between two commands only while a fault is put on its link. */
function isAim({ kind, target, from, to }: FaultSpan, faults: readonly FaultSpan[]): boolean {
  if (kind !== 'stop' || to === undefined || to - from > blink) return false;
  const isItsLink = (link: string): boolean => link !== target && link.split('>').includes(target);
  return faults.some((other) => isItsLink(other.target) && other.from >= from && other.from <= to);
}

/** While a link is cut, its connection breaks once more. */
function isRepeat({ kind, target, from }: FaultSpan, faults: readonly FaultSpan[]): boolean {
  if (kind !== 'sever') return false;
  const before = faults.filter((other) => other.target === target && other.from < from);
  const cut = before.find((other) => other.kind === 'cut' && (other.to ?? from) >= from);
  return cut !== undefined && before.some((other) => other.kind === 'sever' && other.from >= cut.from);
}

function isAlike(model: RunModel, a: FaultSpan, b: FaultSpan): boolean {
  const isServer = ({ target }: FaultSpan): boolean => model.service(target) !== undefined;
  const sender = ({ target }: FaultSpan): string => (target.includes('>') ? (target.split('>')[0] ?? '') : target);
  const alike = isServer(a) ? isServer(b) : a.target.includes('>') && sender(a) === sender(b);
  return a.kind === b.kind && a.target !== b.target && b.from - a.from < together && alike;
}

/** A database tells of a prepared transaction when it is asked the next time, within this, ns. */
const asked = 100e6;

/** When databases told of what they had prepared just before `time`: until then the picture has nothing in doubt. */
export function preparedBefore({ events }: RunModel, time: number): number[] {
  const isPrepared = (service: string): boolean =>
    events.some(
      (sent) =>
        sent.type === 'invoke' &&
        sent.service === service &&
        sent.time < time &&
        /PREPARE\b/.test(verbOf(String(sent.value))),
    );
  return events.flatMap((describe) =>
    describe.type === 'state' &&
    describe.cause === 'prepared' &&
    describe.time < time + asked &&
    isPrepared(describe.service)
      ? describe.time
      : [],
  );
}

function beatOf(model: RunModel, group: readonly FaultSpan[]): StoryEvent {
  const [{ kind, target, from }] = group as readonly [FaultSpan, ...FaultSpan[]];
  const targets = [...new Set(group.map((fault) => fault.target))];
  const named = (names: readonly string[]): string => names.map(serverName).join(', ');
  const [sender = '', receiver] = target.split('>');
  const targetKind = receiver !== undefined ? 'link' : model.client(target) ? 'client' : 'server';
  const { describe, mild } = faultBehavior(kind === 'pause' ? 'freeze' : kind, targetKind);
  const words = describe({
    who: targetKind === 'server' ? named(targets) : sender,
    to: named(targets.map((link) => link.split('>')[1] ?? '')),
    many: targets.length > 1,
  });
  const { deaths = [], exit } = (kind === 'kill' && model.client(target)) || {};
  const death = deaths.find(({ time }) => time >= from) ?? exit;
  // Whoever stands still or is dead comes late: without that there is nothing to tell.
  const weight = mild ? weights.next : targetKind === 'client' ? weights.fault + 0.5 : weights.fault;
  return {
    time: from,
    seen: Math.max(...group.map((fault) => fault.from), ...preparedBefore(model, from), death?.time ?? 0),
    weight,
    who: [...new Set(targets.flatMap((one) => one.split('>')))],
    fault: `${kind} ${targets.join()}`,
    describe: (t) => (kind === 'pause' && target === model.header.debugged ? t.atBreakpoint(target) : t.say(words)),
  };
}

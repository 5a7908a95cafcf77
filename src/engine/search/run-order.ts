/** Orders the runs of a round so that a failure is likely to be found early. */
import type { Injection } from './fault-case-plan.ts';
import type { Schedule } from './fault-schedule.ts';
import { hasEffect, pointKey } from './injection-points.ts';

/** The fault cases that pause a client until another one has acted. */
const longPauses: readonly Injection['caseId'][] = ['freeze:long', 'stop', 'stop:long'];

/**
 * Alternates workloads with single faults. Except for lockstep scripts, a workload takes several times as long as a
 * fault, so more faults follow it.
 */
export function spreadAmong(workloads: readonly Schedule[], faults: readonly Schedule[]): Schedule[] {
  const left = [...faults];
  return [...workloads.flatMap((one) => [one, ...left.splice(0, one.script?.lockstep ? 2 : 4)]), ...left];
}

/**
 * Starts with the likely races. Then gives every fault case an early turn, because many runs of one case usually expose
 * the same bug. Cases that appear earlier in the list get more frequent turns.
 */
export function byPriority<T extends Injection>(injections: readonly T[]): T[] {
  const inTurns = [...Map.groupBy(injections, ({ caseId }) => caseId).values()]
    .flatMap((group, rank) => novelWritesFirst(group).map((one, i) => ({ one, turn: (i + 1) * (rank + 3) })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ one }) => one);
  return [...new Set([...likelyRaces(injections), ...inTurns])];
}

/** Returns one pause for each place in the code where a value can change between a read and the write that relies on it. */
function likelyRaces<T extends Injection>(injections: readonly T[]): T[] {
  const pauses = injections.filter(({ point, caseId }) => point.checkThenAct && longPauses.includes(caseId));
  const places = Map.groupBy(pauses, ({ point }) => pointKey({ ...point, process: '', service: '' }));
  return [...places.values()].flatMap((same) => same.slice(0, 1));
}

/** Postpones the points that have no lasting effect, and those that repeat an operation's command. */
function novelWritesFirst<T extends Injection>(injections: readonly T[]): T[] {
  const similar = Map.groupBy(injections, ({ point }) => `${point.during} ${point.side} ${point.command}`);
  return [...similar.values()]
    .flatMap((group) => group.map((one, repeats) => ({ one, delay: repeats + (hasEffect(one.point) ? 0 : 1) })))
    .sort((a, b) => a.delay - b.delay)
    .map(({ one }) => one);
}

/** Orders the runs of a round so that a failure is likely to be found early. */
import type { Injection } from './fault-case-plan.ts';
import type { Schedule } from './fault-schedule.ts';
import { hasEffect } from './injection-points.ts';

/**
 * Alternates workloads with single faults. Except for lockstep scripts, a workload takes several times as long as a
 * fault, so more faults follow it.
 */
export function spreadAmong(workloads: readonly Schedule[], faults: readonly Schedule[]): Schedule[] {
  const left = [...faults];
  return [...workloads.flatMap((one) => [one, ...left.splice(0, one.script?.lockstep ? 2 : 4)]), ...left];
}

/**
 * Gives every fault case an early turn, because many runs of one case usually expose the same bug. Cases that appear
 * earlier in the list get more frequent turns.
 */
export function byPriority<T extends Injection>(injections: readonly T[]): T[] {
  return [...Map.groupBy(injections, ({ caseId }) => caseId).values()]
    .flatMap((group, rank) => novelWritesFirst(group).map((one, i) => ({ one, turn: (i + 1) * (rank + 3) })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ one }) => one);
}

/** Postpones the points that have no lasting effect, and those that repeat an operation's command. */
function novelWritesFirst<T extends Injection>(injections: readonly T[]): T[] {
  const similar = Map.groupBy(injections, ({ point }) => `${point.during} ${point.side} ${point.command}`);
  return [...similar.values()]
    .flatMap((group) => group.map((one, repeats) => ({ one, delay: repeats + (hasEffect(one.point) ? 0 : 1) })))
    .sort((a, b) => a.delay - b.delay)
    .map(({ one }) => one);
}

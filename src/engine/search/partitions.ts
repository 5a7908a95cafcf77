/** Plans network partitions, which cut several links at once. */
import type { FaultEnd, PlannedFault } from './fault-schedule.ts';
import { hasEffect, type InjectionPoint } from './injection-points.ts';

export interface PartitionPlan {
  /** The links that a partition can cut, such as 'A>redis'. */
  readonly links: readonly string[];
  readonly until: FaultEnd;
}

/** The number of partitions that every search tests. The rest run among the random schedules. */
export const systematicPartitions = 4;

/**
 * Returns a fault for each subset of two or more links. Subsets that isolate a whole process or server come first. Each
 * partition begins just before a write on one of its links, and successive partitions use different writes.
 */
export function partitionsOf({ links, until }: PartitionPlan, points: readonly InjectionPoint[]): PlannedFault[] {
  const linkOf = ({ process, service }: InjectionPoint): string => `${process}>${service}`;
  const used = links.filter((link) => points.some((point) => linkOf(point) === link));
  const nodes = new Set(used.flatMap((link) => link.split('>')));
  const isolating = [...nodes].map((node) => used.filter((link) => link.split('>').includes(node)));
  const subsets = Array.from({ length: 2 ** used.length }, (_, bits) => used.filter((_, i) => bits & (1 << i)));
  const distinct = new Map([...isolating, ...subsets].map((cut) => [cut.join(), cut]));
  return [...distinct.values()].flatMap((cut, i): PlannedFault[] => {
    const writes = points.filter((point) => hasEffect(point) && cut.includes(linkOf(point)));
    const at = writes[(Math.floor(writes.length / 2) + i) % writes.length];
    if (!at || cut.length < 2) return [];
    const from = { when: 'crash-point', process: at.process, nth: 1, at: { ...at, side: 'before' } } as const;
    return [{ kind: 'cut', target: linkOf(at), also: cut.filter((link) => link !== linkOf(at)), from, until }];
  });
}

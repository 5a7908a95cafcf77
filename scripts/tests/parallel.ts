/** Schedules parallel test stages and keeps their output from interleaving. */
import { interrupted } from '../setup/cleanup-on-exit.ts';

export type Write = (text: string) => void;

export interface OutputSlot {
  readonly write: Write;
  readonly end: () => void;
}

/**
 * Returns a function that reserves an output slot. Text written to the oldest open slot is printed immediately. Text
 * written to any other slot is buffered until all earlier slots are closed.
 */
export function outputQueue(print: Write): () => OutputSlot {
  const queue: { readonly kept: string[]; ended: boolean }[] = [];
  return () => {
    const own = { kept: [] as string[], ended: false };
    queue.push(own);
    return {
      write: (text) => void (queue[0] === own ? print(text) : own.kept.push(text)),
      end: () => {
        own.ended = true;
        while (queue[0]?.ended) {
          queue.shift();
          for (const text of queue[0]?.kept.splice(0) ?? []) print(text);
        }
      },
    };
  };
}

/**
 * Runs a task as soon as enough lanes (concurrency slots) are free. `width` is the number of lanes required and
 * defaults to 1.
 * @throws the abort reason if the script is interrupted before the task starts.
 */
export type Lane = <T>(work: () => Promise<T>, width?: number) => Promise<T>;

interface Waiting {
  readonly rank: number;
  readonly width: number;
  begin(): void;
}

/**
 * Extra lanes for running more tests while the CPU is idle. Tests spend a fixed amount of time waiting for leases and
 * leader elections, so a fast CPU is often idle.
 */
export interface SpareLanes {
  readonly count: number;
  /** Samples CPU usage briefly and returns whether there is capacity for another task. */
  isIdle(): Promise<boolean>;
}

/** Creates a scheduler with `count` lanes. The waiting task with the lowest rank starts next. */
export function lanes(count: number, spare?: SpareLanes): (rank: number) => Lane {
  const waiting: Waiting[] = [];
  let free = count;
  let isWatching = false;
  // Start tasks strictly in rank order. A small task must not overtake a larger task that is waiting for capacity.
  const begin = (room: number): boolean => {
    const [next] = waiting.sort((a, b) => a.rank - b.rank);
    if (!next || next.width > room) return false;
    waiting.shift();
    free -= next.width;
    next.begin();
    return true;
  };
  const go = (): void => {
    while (begin(free));
    if (!spare || isWatching || (waiting[0]?.width ?? Number.POSITIVE_INFINITY) > free + spare.count) return;
    isWatching = true;
    void spare.isIdle().then((isIdle) => {
      isWatching = false;
      if (isIdle) begin(free + spare.count);
      go();
    });
  };
  return (rank) =>
    async (work, width = 1) => {
      const { promise, resolve } = Promise.withResolvers<void>();
      waiting.push({ rank, width, begin: resolve });
      go();
      await promise;
      try {
        interrupted.throwIfAborted();
        return await work();
      } finally {
        free += width;
        go();
      }
    };
}

/** What keeps order among stages that run side by side: who may work, and who may print. */
import { interrupted } from '../setup/cleanup-on-exit.ts';

export type Write = (text: string) => void;

export interface OutputSlot {
  readonly write: Write;
  readonly end: () => void;
}

/**
 * Gives the console to one after the other, in the order in which they asked for a turn: the first prints at once, what the
 * others print is kept until it is theirs.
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
 * Does a piece of work as soon as there is room for it: so many lanes, by default one.
 * @throws the reason when the script is interrupted before
 */
export type Lane = <T>(work: () => Promise<T>, width?: number) => Promise<T>;

interface Waiting {
  readonly rank: number;
  readonly width: number;
  begin(): void;
}

/** Lanes for a machine that has time left: tests wait for leases and elections as long on a fast one as on a slow one. */
export interface SpareLanes {
  readonly count: number;
  /** Watches the processors for a while, and tells whether one more piece of work would find them free. */
  isIdle(): Promise<boolean>;
}

/** Lets pieces of work run at once on so many lanes; of those that wait, the one with the lowest rank is next. */
export function lanes(count: number, spare?: SpareLanes): (rank: number) => Lane {
  const waiting: Waiting[] = [];
  let free = count;
  let isWatching = false;
  // Whoever is next waits for room, and others do not take it away.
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

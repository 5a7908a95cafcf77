import pLimit from 'p-limit';

/** Returns a function that runs tasks one at a time, in order. A failed task does not affect the next one. */
export const serialQueue = (): (<T>(task: () => T | PromiseLike<T>) => Promise<T>) => pLimit(1);

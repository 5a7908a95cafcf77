/** Returns a function that runs tasks one at a time, in order. A failed task does not affect the next one. */
export function serialQueue(): <T>(task: () => T | PromiseLike<T>) => Promise<T> {
  let last: Promise<unknown> = Promise.resolve();
  return (task) => {
    const result = last.then(task);
    last = result.catch(() => {});
    return result;
  };
}

/**
 * API composition: what a join does where the tables have several owners. One of them reads its own rows, asks each of the
 * others once for all that it needs to know, and puts the answers together in memory.
 * Source: Chris Richardson, Microservices Patterns (2018), chapter 7; https://microservices.io/patterns/data/api-composition.html
 *
 * Guarantees: a result within the time limit, even if an owner does not respond. A failed request leaves out only its own
 * data. "Not found" is kept distinct from "no response".
 *
 * Requirements: each owner accepts many IDs in one request, and the responses fit in memory. IDs are matched as text,
 * because drivers often return a bigint as a string.
 *
 * Limits: a request that times out is not cancelled. The responses reflect different moments; a consistent snapshot needs a
 * single owner, or a copy that messages keep up to date (CQRS).
 */

export type Id = number | string;

/** What can be told apart by an id. */
export interface Identified {
  readonly id: Id;
}

export interface LookUpOptions {
  /** An owner that does not answer within so many ms counts as one that cannot be asked. */
  readonly limit: number;
  /** So many ids are asked for at once; of more, several requests are made side by side. Absent: all at once. */
  readonly most?: number;
}

/** What an owner has said. */
export interface Answers<Answer> {
  /**
   * What is to be said of an id: what `told` makes of the owner's answer, which is undefined where the owner knows nothing of
   * it; null where the owner has said nothing.
   */
  tell<T>(id: Id, told: (answer: Answer | undefined) => T): T | null;
  /** Why some were not answered, one error for each request that was not; empty: all were. */
  readonly failures: readonly unknown[];
}

/**
 * Asks an owner for several things at once, each of them once. Failed requests are reported in the result.
 * @param ids may have some several times; of none, nobody is asked
 * @param ask sends one request; the owner answers in any order, and leaves out what it does not know
 * @throws RangeError when `most` is less than 1
 */
export async function lookUp<Answer extends Identified>(
  ids: readonly Id[],
  ask: (ids: readonly Id[]) => Promise<readonly Answer[]>,
  { limit, most = Number.POSITIVE_INFINITY }: LookUpOptions,
): Promise<Answers<Answer>> {
  if (!(most >= 1)) throw new RangeError(`The batch size 'most' must be at least 1, but is ${most}.`);
  const found = new Map<string, Answer>();
  const silent = new Set<string>();
  const failures: unknown[] = [];
  const requests = parted([...new Set(ids)], most).map(async (some) => {
    try {
      const answers = await within(limit, ask(some));
      if (!Array.isArray(answers) || answers.some((answer) => answer?.id === undefined)) {
        throw new TypeError('The response must be an array of objects with an id.');
      }
      for (const answer of answers) found.set(String(answer.id), answer);
    } catch (error) {
      failures.push(error);
      for (const id of some) silent.add(String(id));
    }
  });
  await Promise.all(requests);
  return { tell: (id, told) => (silent.has(String(id)) ? null : told(found.get(String(id)))), failures };
}

function parted(ids: readonly Id[], most: number): Id[][] {
  const parts: Id[][] = [];
  for (let from = 0; from < ids.length; from += most) parts.push(ids.slice(from, from + most));
  return parts;
}

/** @throws Error when it takes longer, ms; what comes later is not waited for */
async function within<T>(limit: number, work: Promise<T>): Promise<T> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<never>((_, reject) => {
    // Node treats a longer delay, including Infinity, as 1 ms.
    timer = setTimeout(() => reject(new Error(`No answer within ${limit} ms.`)), Math.min(limit, 2 ** 31 - 1));
  });
  return Promise.race([work, late]).finally(() => clearTimeout(timer));
}

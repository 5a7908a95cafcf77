/**
 * API composition, which replaces a SQL join when the tables belong to different services. One service reads its own
 * rows, sends a batch request to each of the other services, and joins the results in memory.
 *
 * Source: Chris Richardson, Microservices Patterns (2018), chapter 7;
 * https://microservices.io/patterns/data/api-composition.html
 *
 * Guarantees: a lookup finishes within the time limit, even if a service does not respond. When a request fails, only
 * that request's data is missing. The result distinguishes a record that does not exist from a failed request.
 *
 * Requirements: each service must accept many IDs in one request, and the responses must fit in memory. IDs are matched
 * as text, because drivers often return a bigint as a string.
 *
 * Limits: a request that times out is not canceled. The responses reflect different points in time. For a consistent
 * snapshot, keep the data in one service, or query a copy that is updated by messages (CQRS).
 */

/** A record ID. IDs are compared as text, so 1 matches '1'. */
export type Id = number | string;

/** A record that has an ID. */
export interface Identified {
  readonly id: Id;
}

/** Options for {@link lookUp}. */
export interface LookUpOptions {
  /** Request timeout in milliseconds. A request that takes longer counts as failed. */
  readonly limit: number;
  /** Maximum number of IDs per request (default: unlimited). Larger lookups are split into parallel requests. */
  readonly batchSize?: number;
}

/** The result of a batch lookup, including any failed requests. */
export interface Answers<Answer> {
  /**
   * Passes the record for `id` to a mapping function and returns the result.
   * @param mapper the mapping function. It receives undefined if the service has no such record.
   * @returns null if the request for this ID failed. The mapping function is not called in that case.
   */
  map<T>(id: Id, mapper: (answer: Answer | undefined) => T): T | null;
  /** One error per failed request. Empty if all requests succeeded. */
  readonly failures: readonly unknown[];
}

/**
 * Fetches records from another service in batches. Failed requests are reported in the result instead of being thrown.
 * @param ids the IDs to fetch. Duplicates are requested only once, and an empty list sends no request.
 * @param fetchBatch sends one request. The service may return records in any order and omit those that it does not have.
 * @throws RangeError if `batchSize` is less than 1.
 */
export async function lookUp<Answer extends Identified>(
  ids: readonly Id[],
  fetchBatch: (ids: readonly Id[]) => Promise<readonly Answer[]>,
  { limit, batchSize = Number.POSITIVE_INFINITY }: LookUpOptions,
): Promise<Answers<Answer>> {
  if (!(batchSize >= 1)) throw new RangeError(`The batch size must be at least 1, but is ${batchSize}.`);
  const found = new Map<string, Answer>();
  const failedIds = new Set<string>();
  const failures: unknown[] = [];
  const requests = batchesOf([...new Set(ids)], batchSize).map(async (some) => {
    try {
      const answers = await within(limit, fetchBatch(some));
      if (!Array.isArray(answers) || answers.some((answer) => answer?.id === undefined)) {
        throw new TypeError('The response must be an array of objects with an id.');
      }
      for (const answer of answers) found.set(String(answer.id), answer);
    } catch (error) {
      failures.push(error);
      for (const id of some) failedIds.add(String(id));
    }
  });
  await Promise.all(requests);
  const map: Answers<Answer>['map'] = (id, mapper) =>
    failedIds.has(String(id)) ? null : mapper(found.get(String(id)));
  return { map, failures };
}

function batchesOf(ids: readonly Id[], batchSize: number): Id[][] {
  const parts: Id[][] = [];
  for (let from = 0; from < ids.length; from += batchSize) parts.push(ids.slice(from, from + batchSize));
  return parts;
}

/**
 * Waits for `work` for at most `limit` milliseconds. A later result is ignored.
 * @throws Error if the wait times out.
 */
async function within<T>(limit: number, work: Promise<T>): Promise<T> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<never>((_, reject) => {
    // Cap the delay, because Node treats any delay above 2^31 - 1 ms, including Infinity, as 1 ms.
    timer = setTimeout(() => reject(new Error(`No response within ${limit} ms.`)), Math.min(limit, 2 ** 31 - 1));
  });
  return Promise.race([work, late]).finally(() => clearTimeout(timer));
}

import type { Answered, Effect, KeyedTable } from '../../../src/patterns/idempotency-key.ts';

/** Wraps an effect so that it also writes a row with a unique key. The `idempotency_key` table has suitable columns. */
export function keyed<Request>(effect: Effect<Request>): KeyedTable<Request> {
  return {
    async write(session, request, key, fingerprint) {
      const answer = await effect(session, request);
      await session.query('INSERT INTO idempotency_key VALUES ($1, $2, $3)', [
        key,
        fingerprint,
        JSON.stringify(answer),
      ]);
      return answer;
    },
    read: async (session, key) =>
      (await session.query<Answered>('SELECT * FROM idempotency_key WHERE key = $1', [key])).rows[0],
  };
}

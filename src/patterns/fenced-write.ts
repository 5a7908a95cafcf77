/**
 * A fenced write, which the store rejects if it comes from a stale lock holder. Each row stores the highest fencing
 * token that has been used to write it.
 *
 * Source: Martin Kleppmann, "How to do distributed locking",
 * https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html
 *
 * Guarantees: once a holder has written, the store rejects writes from all earlier holders, even after a long pause or
 * delay. The comparison and the write are one statement. PgBouncer's transaction mode is supported.
 *
 * Requirements: every writer must pass a fencing token. Tokens must increase with each acquisition, as in
 * `redis-fenced-lock.ts`, `store-issued-fence.ts` and `zookeeper-lock.ts`.
 *
 * Limits: until the new holder has written, the store still accepts an earlier holder's writes. A holder that reads
 * before it writes must also record its token when it reads. Writes with the same token are not ordered.
 */

/** The Postgres connection that a fenced write needs. Both `pg.Pool` and `pg.Client` implement this interface. */
export interface Sql {
  query(statement: string, values: readonly unknown[]): Promise<{ readonly rowCount: number | null }>;
}

/**
 * Sets an order's status, unless the order has already been written with a higher fencing token.
 * @param fence the fencing token that was issued with the lock.
 * @returns false if a later holder has written the order, or the order does not exist.
 * @throws the connection's error if no response arrives. The outcome is then unknown, and the write is safe to retry.
 */
export async function writeFenced(sql: Sql, id: string, status: string, fence: number | bigint): Promise<boolean> {
  const { rowCount } = await sql.query('UPDATE orders SET status = $2, fence = $3 WHERE id = $1 AND fence <= $3', [
    id,
    status,
    fence,
  ]);
  return rowCount === 1;
}

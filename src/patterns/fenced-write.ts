/**
 * A write that its store refuses when it comes late: the row keeps the highest fencing token that it was written with.
 *
 * Source: Martin Kleppmann, "How to do distributed locking",
 * https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html
 *
 * Guarantees: once a holder has written, no earlier holder can write, however long it was paused or its write was delayed.
 * The comparison and the write are one statement. Works behind PgBouncer in transaction mode.
 *
 * Requirements: every writer passes a token, and tokens increase from holder to holder, as in `redis-fenced-lock.ts`,
 * `store-issued-fence.ts` and `zookeeper-lock.ts`.
 *
 * Limits: until the new holder has written, the store still accepts an earlier holder's writes. A holder that reads before
 * it writes must also record its token when it reads. Writes with the same token are not ordered.
 */

/** The one method of a connection to Postgres that is needed; a `pg.Pool` and a `pg.Client` have it. */
export interface Sql {
  query(statement: string, values: readonly unknown[]): Promise<{ readonly rowCount: number | null }>;
}

/**
 * Gives the order `id` a new status, unless somebody with a higher token has written it before.
 * @param fence the token that came with the lock
 * @returns false when a later holder has written the order, or the order does not exist
 * @throws the connection's error; whether it was written is then unknown, and it may be sent again
 */
export async function writeFenced(sql: Sql, id: string, status: string, fence: number | bigint): Promise<boolean> {
  const { rowCount } = await sql.query('UPDATE orders SET status = $2, fence = $3 WHERE id = $1 AND fence <= $3', [
    id,
    status,
    fence,
  ]);
  return rowCount === 1;
}

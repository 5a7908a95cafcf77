/**
 * Best-effort notification, in which a sender retries a notification a limited number of times at increasing intervals.
 * Retries stop once the receiver sends an acknowledgment. A receiver that missed every attempt catches up by querying
 * the sender. As in a transactional outbox, the notification is stored in the same transaction as the change that it
 * reports.
 *
 * Sources: payment platforms use this pattern to notify merchants. See WeChat Pay's retry intervals,
 * https://pay.weixin.qq.com/wiki/doc/api/wxpay/en/pay/H5Payment/chapter8_7.shtml, and its advice on querying,
 * https://pay.weixin.qq.com/wiki/doc/api/wxpay/en/guide/pos/ReasonableQueryMechanism.shtml. Alipay's intervals are 4,
 * 10 and 10 minutes, then 1, 2, 6 and 15 hours.
 *
 * Guarantees: a notification is retried on schedule until it is acknowledged or reaches the retry limit, even if the
 * sender crashes.
 *
 * Requirements: a notification must carry a version and the full new state, not a delta, so that lost, late and
 * duplicate notifications are harmless. The receiver must commit before it acknowledges a notification. PgBouncer's
 * transaction mode is supported.
 *
 * Limits: delivery is not guaranteed, so receivers must catch up with `reconcile`. An attempt is counted before it is
 * made, so a crash or a lost database connection can use up an attempt without sending anything.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { inspect } from 'node:util';

/** A JSON value. */
export type Json = string | number | boolean | null | Json[] | { [key: string]: Json };

/** A Postgres session, which runs one query at a time. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** A service's own database. */
export interface Database extends Session {
  /** Runs `work` in a transaction, committing if it resolves and rolling back if it throws. */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** A notification that carries the new state of one entity, such as a payment. */
export interface Notice {
  readonly key: string;
  /** The version of this state. It must be higher than all earlier versions of `key`, and at most 2^53. */
  readonly version: number;
  readonly body: Json;
}

/** WeChat Pay's 15 retry intervals in milliseconds, which add up to 24 hours and 4 minutes. */
export const weChatPayIntervals: readonly number[] = [
  ...[15, 15, 30, 180, 600, 1200, 1800, 1800, 1800, 3600, 10_800, 10_800, 10_800, 21_600, 21_600],
].map((seconds) => seconds * 1000);

/** The transport, timeout and retry schedule for sending notifications. */
export interface Delivery {
  /**
   * Sends a notification and returns the HTTP status. Any 2xx status is an acknowledgment. The signal aborts when the
   * attempt times out, and a later response is ignored.
   */
  readonly send: (notice: Notice, signal: AbortSignal) => Promise<number>;
  /** Timeout for each attempt in milliseconds (default: 5000). */
  readonly limit?: number;
  /**
   * Delays between attempts in milliseconds (default: {@link weChatPayIntervals}). There is one retry for each delay in
   * the list. Each delay starts when the previous attempt's timeout period ends. Delays have ±10% jitter so that a
   * recovering receiver does not get all retries at once.
   */
  readonly intervals?: readonly number[];
}

/** SQL that creates the sender's `notification` table. */
export const notificationSchema = `
CREATE TABLE IF NOT EXISTS notification (
  key text NOT NULL,
  version bigint NOT NULL,
  body jsonb NOT NULL,
  state text NOT NULL DEFAULT 'pending' CHECK (state IN ('pending', 'acknowledged', 'given up')),
  tries int NOT NULL DEFAULT 0,
  next_try timestamptz NOT NULL DEFAULT now(),
  problem text,
  PRIMARY KEY (key, version)
);
CREATE INDEX IF NOT EXISTS notification_due ON notification (next_try) WHERE state = 'pending';`;

/**
 * Queues a notification for delivery. Call it in the same transaction as the change that it reports, so that both
 * commit or neither does.
 * @throws the database's error if a query fails.
 */
export async function notify(session: Session, { key, version, body }: Notice): Promise<void> {
  await session.query('INSERT INTO notification (key, version, body) VALUES ($1, $2, $3)', [
    key,
    version,
    JSON.stringify(body),
  ]);
}

/**
 * Sends up to 100 due notifications in parallel. The sender records each attempt and schedules a retry before sending,
 * so a crash does not stop the retries. Any number of senders can run concurrently.
 * @returns the milliseconds until the next notification is due, or undefined if none is pending.
 * @throws the database's error if a query fails.
 */
export async function sendDue(database: Database, delivery: Delivery): Promise<number | undefined> {
  const { send, limit = 5000, intervals = weChatPayIntervals } = delivery;
  const { rows } = await database.query<Notice & { readonly tries: number }>(
    `UPDATE notification SET tries = tries + 1,
       next_try = now() + ($1 + coalesce(($2::float8[])[tries + 1] * (0.9 + 0.2 * random()), 0)) * interval '1 ms'
     WHERE (key, version) IN (
       SELECT key, version FROM notification
       WHERE state = 'pending' AND next_try <= now() AND tries <= cardinality($2::float8[])
       ORDER BY next_try LIMIT 100 FOR UPDATE SKIP LOCKED)
     RETURNING key, version::float8 AS version, body, tries`,
    [limit, intervals],
  );
  const results = await Promise.allSettled(
    rows.map(async ({ key, version, body, tries }) => {
      const problem = await attempt(send, { key, version, body }, limit);
      if (problem === undefined) return acknowledged(database, key, version);
      return failed(database, key, version, problem, tries > intervals.length);
    }),
  );
  for (const result of results) if (result.status === 'rejected') throw result.reason;
  return untilNext(database, intervals.length);
}

/**
 * Sends notifications as they become due, until the signal aborts. After the abort, the function waits at most
 * `delivery.limit` milliseconds for work in progress, even if the database is unresponsive.
 * @param pollInterval the polling interval for new notifications in milliseconds (default: 1000).
 * @param failed receives database errors. Sending continues after an error.
 */
export async function sendUntil(
  signal: AbortSignal,
  database: Database,
  delivery: Delivery,
  pollInterval = 1000,
  failed: (error: unknown) => void = () => {},
): Promise<void> {
  const { limit = 5000 } = delivery;
  while (!signal.aborted) {
    const next = await untilAfter(signal, limit, sendDue(database, delivery)).catch((error: unknown) => {
      if (!signal.aborted) report(failed, error);
      return undefined;
    });
    await pause(Math.min(next ?? pollInterval, pollInterval), undefined, { signal }).catch(() => {});
  }
}

/**
 * Returns a `send` function that posts notifications to `url` as JSON. A redirect is not followed and does not count as
 * an acknowledgment.
 */
export function postTo(url: string): Delivery['send'] {
  return async (notice, signal) => {
    const response = await fetch(url, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(notice),
      redirect: 'manual',
      signal,
    });
    await response.body?.cancel();
    return response.status;
  };
}

/**
 * Returns the latest notification for `key`, or undefined if there is none. Use it to serve receivers' status queries.
 * It includes notifications that the sender has stopped retrying.
 * @throws the database's error if a query fails.
 */
export async function latestNotice(session: Session, key: string): Promise<Notice | undefined> {
  const { rows } = await session.query<Notice>(
    'SELECT key, version::float8 AS version, body FROM notification WHERE key = $1 ORDER BY version DESC LIMIT 1',
    [key],
  );
  return rows[0];
}

/** Makes one delivery attempt. Returns the reason for its failure, or undefined if it was acknowledged. */
async function attempt(send: Delivery['send'], notice: Notice, limit: number): Promise<string | undefined> {
  const signal = AbortSignal.timeout(limit);
  const late = new Promise<never>((_, reject) => {
    signal.addEventListener('abort', () => reject(new Error(`no answer within ${limit} ms`)));
  });
  // Prevent an unhandled rejection, which would crash the process if `send` threw synchronously.
  late.catch(() => {});
  try {
    const status = await Promise.race([send(notice, signal), late]);
    return status >= 200 && status < 300 ? undefined : `answered with ${status}`;
  } catch (error) {
    return errorText(error);
  }
}

/** Marks a notification as acknowledged, overriding any failure that was recorded in the meantime. */
async function acknowledged(database: Database, key: string, version: number): Promise<void> {
  await database.query(
    `UPDATE notification SET state = 'acknowledged', problem = NULL WHERE key = $1 AND version = $2`,
    [key, version],
  );
}

async function failed(database: Database, key: string, version: number, problem: string, last: boolean): Promise<void> {
  await database.query(
    `UPDATE notification SET state = $3, problem = $4 WHERE key = $1 AND version = $2 AND state = 'pending'`,
    [key, version, last ? 'given up' : 'pending', problem],
  );
}

/**
 * Returns the milliseconds until the next notification is due. Also marks a notification as 'given up' if its sender
 * crashed during the final attempt.
 */
async function untilNext(database: Database, intervals: number): Promise<number | undefined> {
  const { rows } = await database.query<{ ms: number | null }>(
    `WITH over AS (
       UPDATE notification SET state = 'given up', problem = coalesce(problem, 'the sender died')
       WHERE state = 'pending' AND next_try <= now() AND tries > $1)
     SELECT 1000 * extract(epoch FROM min(next_try) - now())::float8 AS ms FROM notification
     WHERE state = 'pending' AND NOT (next_try <= now() AND tries > $1)`,
    [intervals],
  );
  const ms = rows[0]?.ms ?? null;
  return ms === null ? undefined : Math.max(0, ms);
}

/** SQL that creates the receiver's `received` table, which stores the latest applied version of each key. */
export const receivedSchema = 'CREATE TABLE IF NOT EXISTS received (key text PRIMARY KEY, version bigint NOT NULL);';

/**
 * Applies a notification, unless the same or a newer version of its key has already been applied. Acknowledge the
 * notification if this function resolves, even with false. Do not acknowledge it if the function throws.
 * @param apply writes the new state, in the same transaction that records the version.
 * @returns true if the notification was applied, or false if it was a duplicate or out of date.
 * @throws the error from `apply` or from the database.
 */
export function receive(
  database: Database,
  notice: Notice,
  apply: (session: Session, notice: Notice) => Promise<void>,
): Promise<boolean> {
  return database.transaction(async (session) => {
    const { rowCount } = await session.query(
      `INSERT INTO received (key, version) VALUES ($1, $2)
       ON CONFLICT (key) DO UPDATE SET version = EXCLUDED.version WHERE received.version < EXCLUDED.version`,
      [notice.key, notice.version],
    );
    if (rowCount === 0) return false;
    await apply(session, notice);
    return true;
  });
}

/**
 * Catches up on missed notifications by querying the sender and applying the latest state of each key.
 * @param keys the keys whose notifications are overdue.
 * @param fetchNotice fetches the sender's latest notification for a key.
 * @returns the updated keys (`healed`) and the failed keys (`unknown`). Retry the failed keys on the next run.
 */
export async function reconcile(
  database: Database,
  keys: readonly string[],
  fetchNotice: (key: string) => Promise<Notice | undefined>,
  apply: (session: Session, notice: Notice) => Promise<void>,
): Promise<{ readonly healed: string[]; readonly unknown: string[] }> {
  const [healed, unknown]: [string[], string[]] = [[], []];
  for (const key of keys) {
    try {
      const notice = await fetchNotice(key);
      if (notice && (await receive(database, notice, apply))) healed.push(key);
    } catch {
      unknown.push(key);
    }
  }
  return { healed, unknown };
}

/**
 * Waits for `work`. If the signal aborts, `work` has `ms` milliseconds to finish. This guards against hung servers.
 * @throws the signal's reason if `work` does not finish within that grace period.
 */
function untilAfter<T>(signal: AbortSignal | undefined, ms: number, work: Promise<T>): Promise<T> {
  if (!signal) return work;
  return new Promise((resolve, reject) => {
    let timer: NodeJS.Timeout | undefined;
    const startGracePeriod = (): void => {
      timer = setTimeout(() => reject(signal.reason), ms);
    };
    if (signal.aborted) startGracePeriod();
    else signal.addEventListener('abort', startGracePeriod);
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', startGracePeriod);
    };
    work.finally(end).then(resolve, reject);
  });
}

/** Converts any thrown value to text, escaping NUL bytes because Postgres cannot store them. */
function errorText(error: unknown): string {
  const message = (error as { message?: unknown } | null)?.message ?? error;
  return (typeof message === 'string' ? message : inspect(error)).replaceAll('\0', '\\0');
}

/** Calls the error callback. Errors from the callback itself become process warnings, so recovery can continue. */
function report(failed: (error: unknown) => void, error: unknown): void {
  new Promise((resolve) => resolve(failed(error))).catch((thrown: unknown) =>
    process.emitWarning(`The 'failed' callback threw ${inspect(thrown)}`),
  );
}

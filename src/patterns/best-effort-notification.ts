/**
 * Best-effort notification: who has changed something tells whoever should know, a bounded number of times and ever more
 * rarely, until it is acknowledged; who was not reached asks for himself.
 *
 * Sources: payment platforms, whose merchants are told of a payment so. WeChat Pay's intervals,
 * https://pay.weixin.qq.com/wiki/doc/api/wxpay/en/pay/H5Payment/chapter8_7.shtml, and its advice to query,
 * https://pay.weixin.qq.com/wiki/doc/api/wxpay/en/guide/pos/ReasonableQueryMechanism.shtml; Alipay's are 4, 10, 10 minutes,
 * then 1, 2, 6, 15 hours. What is to be told is written with the change, in one transaction, as in an outbox.
 *
 * Guarantees: a notice is retried on schedule until it is acknowledged or has used all its tries, even if the sender crashes.
 *
 * Requirements: a notice carries a version and the new state, not a difference, so that lost, late and duplicate notices are
 * harmless. The receiver acknowledges only after its commit. PgBouncer's transaction mode is supported.
 *
 * Limits: delivery is not guaranteed; receivers catch up with `reconcile`. A try is counted before it is made, so a crash or a
 * broken database connection can use one up without sending anything.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { inspect } from 'node:util';

export type Json = string | number | boolean | null | Json[] | { [key: string]: Json };

/** One session at a Postgres. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** A service's own database. */
export interface Database extends Session {
  /** BEGIN, `work`, COMMIT; ROLLBACK when it throws. */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** What something has become. */
export interface Notice {
  readonly key: string;
  /** Counts the states of `key`: higher than that of all before, at most 2^53. */
  readonly version: number;
  readonly body: Json;
}

/** WeChat Pay's pauses between its tries, ms: 15 of them, a day and four minutes in all. */
export const weChatPayIntervals: readonly number[] = [
  ...[15, 15, 30, 180, 600, 1200, 1800, 1800, 1800, 3600, 10_800, 10_800, 10_800, 21_600, 21_600],
].map((seconds) => seconds * 1000);

export interface Delivery {
  /**
   * Sends a notice and resolves with the status of HTTP that came back; 2xx acknowledges it. The signal aborts when the
   * time limit is over, and what comes after that does not count.
   */
  readonly send: (notice: Notice, signal: AbortSignal) => Promise<number>;
  /** How long the receiver may take to acknowledge, ms (default: 5000). */
  readonly limit?: number;
  /**
   * Pauses between the tries, ms, each counted from the end of the time limit and random by a tenth of it more or less, so
   * that a receiver that comes back is not met by all at once; one more try than pauses (default: {@link weChatPayIntervals}).
   */
  readonly intervals?: readonly number[];
}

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
 * Sees to it that a notice is sent: in the transaction of the change that it tells of, so that there is neither without the
 * other.
 * @throws the database's error
 */
export async function notify(session: Session, { key, version, body }: Notice): Promise<void> {
  await session.query('INSERT INTO notification (key, version, body) VALUES ($1, $2, $3)', [
    key,
    version,
    JSON.stringify(body),
  ]);
}

/**
 * Sends all notices that are due, up to 100 side by side. A try is counted, and the next one set, before it is made: when
 * the sender dies over it, whoever comes after makes the next one in its time. Any number of senders may do it at once.
 * @returns in how many ms the next notice is due; undefined when none is pending
 * @throws the database's error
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
 * Sends whatever is due until the signal aborts; it looks for new notices every `look` ms (default: 1000). What is being sent
 * then has its time limit, and a database that is silent gets no more.
 * @param failed told of the database's errors, after which it goes on
 */
export async function sendUntil(
  signal: AbortSignal,
  database: Database,
  delivery: Delivery,
  look = 1000,
  failed: (error: unknown) => void = () => {},
): Promise<void> {
  const { limit = 5000 } = delivery;
  while (!signal.aborted) {
    const next = await untilAfter(signal, limit, sendDue(database, delivery)).catch((error: unknown) => {
      if (!signal.aborted) report(failed, error);
      return undefined;
    });
    await pause(Math.min(next ?? look, look), undefined, { signal }).catch(() => {});
  }
}

/** Sends by POST to `url`, as JSON; a redirect is not followed, and is no acknowledgement. */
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
 * What `key` is by now, for a receiver that asks. A sender answers with this whether or not the notice was given up.
 * @returns undefined when it was never told of
 * @throws the database's error
 */
export async function latestNotice(session: Session, key: string): Promise<Notice | undefined> {
  const { rows } = await session.query<Notice>(
    'SELECT key, version::float8 AS version, body FROM notification WHERE key = $1 ORDER BY version DESC LIMIT 1',
    [key],
  );
  return rows[0];
}

/** One try. @returns why it was not acknowledged, or undefined */
async function attempt(send: Delivery['send'], notice: Notice, limit: number): Promise<string | undefined> {
  const signal = AbortSignal.timeout(limit);
  const late = new Promise<never>((_, reject) => {
    signal.addEventListener('abort', () => reject(new Error(`no answer within ${limit} ms`)));
  });
  // If `send` throws synchronously, nothing else handles this rejection, and it would end the process.
  late.catch(() => {});
  try {
    const status = await Promise.race([send(notice, signal), late]);
    return status >= 200 && status < 300 ? undefined : `answered with ${status}`;
  } catch (error) {
    return errorText(error);
  }
}

/** Whatever has been noted of this notice in the meantime: it has arrived. */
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

/** Also gives up what a sender had tried for the last time when it died. */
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

/** What a receiver keeps beside its own tables: the version that it has of each key. */
export const receivedSchema = 'CREATE TABLE IF NOT EXISTS received (key text PRIMARY KEY, version bigint NOT NULL);';

/**
 * Takes a notice in, unless that version of `key` or a newer one was taken in before. Acknowledge it once this resolves,
 * with whatever; when it throws, do not.
 * @param apply writes what the thing has become, in the same transaction
 * @returns whether it was news
 * @throws the database's error, or that of `apply`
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
 * Asks for each of `keys` what it has become, and takes that in as if it had been told: for those of which a receiver
 * should have heard by now. One that cannot be asked for is left for the next time.
 * @param ask what the sender answers with its latest notice
 * @returns the keys of which there was news, and those of which nothing could be learned
 */
export async function reconcile(
  database: Database,
  keys: readonly string[],
  ask: (key: string) => Promise<Notice | undefined>,
  apply: (session: Session, notice: Notice) => Promise<void>,
): Promise<{ readonly healed: string[]; readonly unknown: string[] }> {
  const [healed, unknown]: [string[], string[]] = [[], []];
  for (const key of keys) {
    try {
      const notice = await ask(key);
      if (notice && (await receive(database, notice, apply))) healed.push(key);
    } catch {
      unknown.push(key);
    }
  }
  return { healed, unknown };
}

/** Resolves as `work` does; but after the signal only for `ms` more, since a server may be silent. @throws the signal's reason */
function untilAfter<T>(signal: AbortSignal | undefined, ms: number, work: Promise<T>): Promise<T> {
  if (!signal) return work;
  return new Promise((resolve, reject) => {
    let timer: NodeJS.Timeout | undefined;
    const soon = (): void => {
      timer = setTimeout(() => reject(signal.reason), ms);
    };
    if (signal.aborted) soon();
    else signal.addEventListener('abort', soon);
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', soon);
    };
    work.finally(end).then(resolve, reject);
  });
}

/** Converts any thrown value to text that Postgres can store, which excludes NUL bytes. */
function errorText(error: unknown): string {
  const message = (error as { message?: unknown } | null)?.message ?? error;
  return (typeof message === 'string' ? message : inspect(error)).replaceAll('\0', '\\0');
}

/** Calls the error callback. If it throws or rejects, that becomes a process warning and does not interrupt recovery. */
function report(failed: (error: unknown) => void, error: unknown): void {
  new Promise((resolve) => resolve(failed(error))).catch((thrown: unknown) =>
    process.emitWarning(`The 'failed' callback threw ${inspect(thrown)}`),
  );
}

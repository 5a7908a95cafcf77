/** The scratch database that labs use on an external Postgres server. Labs never work in an existing database. */
import type { Client, QueryConfig } from 'pg';
import { hostAndPort } from '../../../common/inspector/server-url.ts';
import { closeOnError } from '../../../common/platform/close-resource.ts';
import { retryUntilReady } from '../../../common/platform/timeouts.ts';
import { errorMessage, HumanError } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';
import type { ClaimedRun, Endpoint } from '../../core/admin.ts';
import { claimMark, notEmpty } from '../../core/external-claim.ts';
import { openRelay } from '../../core/ownership-relay.ts';
import { withPostgres } from '../connection.ts';
import { digestRows, type ListedObject, listObjects, scratchPrefix } from '../stored-data.ts';
import { RunTraffic } from './run-traffic.ts';

/**
 * Prefix of the SQL comment that records which objects the lab owns. Each object is listed as `id` or `id=digest`. The
 * comment is stored on the scratch database, so the list is not lost if Distributed Lab crashes.
 */
const signature = 'Created by Distributed Lab. Objects:';

/** Gives a statement a longer timeout. Creating or dropping a database may have to wait for a checkpoint. */
function slow(sql: string): QueryConfig {
  return { text: sql, query_timeout: 60_000 } as QueryConfig;
}

function isLockTimeout(error: unknown): boolean {
  return (error as { code?: unknown }).code === '55P03';
}

/**
 * The lab's database objects, keyed by ID. For a table, the value is a digest of its rows at the end of the last run.
 * The value is undefined if no digest was recorded.
 */
type Owned = ReadonlyMap<string, string | undefined>;

function parseEntries(entries: readonly string[]): Owned {
  return new Map(entries.map((entry) => entry.split('=') as [string, string | undefined]));
}

/**
 * Returns an object's ledger entry. A table's entry includes a digest of its rows, unless a prepared transaction has
 * locked the table.
 */
async function entryWithDigest(client: Client, { id, kind, identity }: ListedObject): Promise<string> {
  try {
    return kind === 'table' ? `${id}=${await digestRows(client, identity)}` : id;
  } catch (error) {
    if (isLockTimeout(error)) return id;
    throw error;
  }
}

export class LabDatabase {
  readonly endpoint: Endpoint;
  readonly #admin: Client;
  #owned: Owned;

  private constructor(admin: Client, server: Endpoint, name: string, comment: string) {
    this.endpoint = { ...server, database: name };
    this.#admin = admin;
    if (!comment.startsWith(signature)) throw notEmpty('Postgres', server, [this.#ledger]);
    this.#owned = parseEntries(comment.slice(signature.length).split(' '));
  }

  get #ledger(): string {
    return `DATABASE ${this.endpoint.database}`;
  }

  /**
   * Creates the scratch database, or reuses one that another editor window left behind.
   * @param admin The connection that holds the claim. It is connected to the configured database.
   * @throws HumanError 'not-empty' if the configured database has objects, which suggests a server that is in use.
   * @throws HumanError 'server-refused' if the account cannot create the scratch database or connect to it.
   */
  static async open(admin: Client, server: Endpoint): Promise<LabDatabase> {
    const existing = (await listObjects(admin)).map(({ kind, name }) => `${kind} ${name}`);
    if (existing.length > 0) throw notEmpty('Postgres', server, existing);
    const { rows } = await admin.query<{ name: string; comment: string | null }>(
      `SELECT $1::text || d.oid AS name,
         (SELECT coalesce(shobj_description(oid, 'pg_database'), '') FROM pg_database WHERE datname = $1::text || d.oid) AS comment
       FROM pg_database d WHERE datname = current_database()`,
      [scratchPrefix],
    );
    const { name = '', comment } = rows[0] ?? {};
    const database = new LabDatabase(admin, server, name, comment ?? signature);
    if (comment) await database.reset();
    else await database.#create().catch((error: unknown) => Promise.reject(noScratch(database.endpoint, error)));
    return database;
  }

  /**
   * Lists the lab's objects.
   * @throws HumanError 'not-empty' if the database also contains other objects.
   */
  async #labObjects(client: Client): Promise<ListedObject[]> {
    const objects = await listObjects(client);
    const foreign = objects.filter(({ id }) => !this.#owned.has(id)).map(({ kind, name }) => `${kind} ${name}`);
    if (foreign.length > 0) throw notEmpty('Postgres', this.endpoint, foreign);
    return objects;
  }

  /**
   * Drops the lab's objects.
   * @throws HumanError 'not-empty' if the database contains foreign data.
   * @throws HumanError 'locked' if another client has uncommitted writes or holds a lock on one of the lab's objects.
   */
  reset(): Promise<void> {
    return withPostgres(this.endpoint, async (client) => {
      const objects = await this.#labObjects(client);
      // An open transaction may contain objects that are not visible yet.
      if ((await this.#sessions('backend_xid IS NOT NULL')).length > 0) throw locked(this.endpoint);
      const drops: string[] = [];
      for (const { kind, name, identity } of objects) {
        if (kind === 'prepared transaction') await client.query(`ROLLBACK PREPARED ${client.escapeLiteral(name)}`);
        else drops.push(`DROP ${kind} IF EXISTS ${identity} CASCADE`);
      }
      await client.query(`BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL lock_timeout = '2s'`);
      await this.#refuseModifiedTables(client, objects);
      await client.query([...drops, 'COMMIT'].join(';'));
    }).catch((error: unknown) => {
      throw isLockTimeout(error) ? locked(this.endpoint) : error;
    });
  }

  /** Locks the tables until the transaction ends, so that no row is added between this check and DROP. */
  async #refuseModifiedTables(client: Client, objects: readonly ListedObject[]): Promise<void> {
    const modified: string[] = [];
    for (const { id, identity } of objects) {
      const recorded = this.#owned.get(id);
      if (recorded === undefined) continue;
      await client.query(`LOCK ${identity}`);
      const digest = await digestRows(client, identity);
      if (digest !== '' && digest !== recorded) modified.push(`modified table ${identity}`);
    }
    if (modified.length > 0) throw notEmpty('Postgres', this.endpoint, modified);
  }

  /**
   * Updates the ledger. Row digests are recorded only after a run. If they were recorded before the run, a crash would
   * leave outdated digests in the ledger. The lab's own writes would then look like changes made by another client.
   */
  #record(traffic: RunTraffic, detail: 'objects' | 'rows'): Promise<void> {
    return withPostgres(this.endpoint, async (client) => {
      await client.query(`SET lock_timeout = '100ms'`);
      const entries: string[] = [];
      for (const object of await listObjects(client)) {
        if (traffic.created(object))
          entries.push(detail === 'rows' ? await entryWithDigest(client, object) : object.id);
      }
      await this.#own(entries);
    });
  }

  async beginRun(setup: string): Promise<ClaimedRun> {
    await this.reset();
    const traffic = new RunTraffic(setup);
    await withPostgres(this.endpoint, (client) => client.query(setup)).finally(() => this.#record(traffic, 'objects'));
    const relay = await openRelay(this.endpoint, () => traffic.tap());
    const end = async (): Promise<void> => {
      await relay.close(0);
      // A backend that is waiting for a lock does not detect that its client has disconnected.
      await this.#terminate([...traffic.backends]).finally(() => this.#record(traffic, 'rows'));
      const gids = [...traffic.protectedGids].map((gid) => `prepared transaction ${gid}`);
      if (gids.length > 0) throw notEmpty('Postgres', this.endpoint, gids);
    };
    return { address: relay.address, end };
  }

  /**
   * Removes the lab's data. The scratch database is kept if another client is connected to it or has created objects in
   * it.
   */
  async drop(): Promise<void> {
    await this.reset();
    // Close the observer's idle connections.
    await this.#terminate(await this.#sessions(`application_name = '${claimMark}'`));
    if ((await this.#sessions()).length === 0) await this.#admin.query(slow(`DROP ${this.#ledger}`));
  }

  async #create(): Promise<void> {
    await this.#admin.query(slow(`CREATE ${this.#ledger} TEMPLATE template0`));
    await this.#own([]);
    // pg_hba.conf or a connection pooler may reject the new database.
    await closeOnError(this.reset(), () => this.#admin.query(slow(`DROP ${this.#ledger}`)));
  }

  async #own(entries: readonly string[]): Promise<void> {
    this.#owned = parseEntries(entries);
    await this.#admin.query(
      `COMMENT ON ${this.#ledger} IS ${this.#admin.escapeLiteral([signature, ...entries].join(' '))}`,
    );
  }

  /** Returns the process IDs of the database's client sessions. Excludes autovacuum workers, which have no user. */
  async #sessions(condition = 'true'): Promise<number[]> {
    const { rows } = await this.#admin.query<{ pid: number }>(
      `SELECT pid FROM pg_stat_activity WHERE datname = $1 AND usesysid IS NOT NULL
         AND coalesce(backend_type, 'client backend') = 'client backend' AND ${condition}`,
      [this.endpoint.database],
    );
    return rows.map(({ pid }) => pid);
  }

  #terminate(pids: readonly number[]): Promise<void> {
    return retryUntilReady(AbortSignal.timeout(5000), 10, async () => {
      const { rowCount } = await this.#admin.query(
        'SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = $1 AND pid = ANY ($2)',
        [this.endpoint.database, pids],
      );
      if (rowCount) throw new Error('Some backends are still running.');
    });
  }
}

function noScratch(endpoint: Endpoint, cause: unknown): HumanError {
  const [at, detail] = [`${hostAndPort(endpoint)}/${endpoint.database}`, errorMessage(cause)];
  return new HumanError(
    'server-refused',
    text(`The lab cannot set up its own database ${at}: ${detail}.`, `实验无法准备专用的数据库 ${at}：${detail}。`),
    text(
      'Give the account CREATEDB, and let it reach that database in pg_hba.conf and any connection pooler. Or choose another runtime.',
      '请为账号授予 CREATEDB 权限，并在 pg_hba.conf 和连接池代理中允许它连接该数据库；也可以换一种运行方式。',
    ),
  );
}

function locked(endpoint: Endpoint): HumanError {
  const at = `${hostAndPort(endpoint)}/${endpoint.database}`;
  return new HumanError(
    'locked',
    text(
      `The lab cannot reset its database ${at}, because another client has an open transaction there.`,
      `实验无法重置数据库 ${at}，因为其他客户端在其中有未结束的事务。`,
    ),
    text('Commit or roll back that transaction, then try again.', '请提交或回滚该事务后重试。'),
  );
}

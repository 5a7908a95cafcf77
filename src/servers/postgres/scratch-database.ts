/**
 * The database that labs create on an external Postgres. A schema would not be enough: the labs' recovery code resolves every
 * prepared transaction in its database.
 */
import type { Client, QueryConfig } from 'pg';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';
import { addressOf, claimMark, notEmpty } from '../claims.ts';
import { untilAnswered } from '../limit.ts';
import { openRelay } from '../relay.ts';
import type { ClaimedRun, Endpoint } from '../service.ts';
import { withPostgres } from './connection.ts';
import { emptyDatabase, listObjects, scratchPrefix } from './content.ts';
import { RunTraffic } from './run-traffic.ts';

/** Starts the database's comment. The IDs of the lab's objects follow, so that ownership survives a crash. */
const signature = 'Distributed Lab scratch database. Objects:';

/** Creating or dropping a database can wait for a checkpoint. */
function slow(sql: string): QueryConfig {
  return { text: sql, query_timeout: 60_000 } as QueryConfig;
}

function hasCode(error: unknown, sqlState: string): boolean {
  return (error as { code?: unknown }).code === sqlState;
}

export class ScratchDatabase {
  readonly endpoint: Endpoint;
  readonly #admin: Client;
  readonly #name: string;
  #owned: ReadonlySet<string> = new Set();

  private constructor(admin: Client, server: Endpoint, name: string) {
    this.endpoint = { ...server, database: name };
    this.#admin = admin;
    this.#name = name;
  }

  /**
   * Creates the database, or takes over the one that an earlier window left.
   * @param admin is connected to the configured database, and holds the claim
   */
  static async open(admin: Client, server: Endpoint): Promise<ScratchDatabase> {
    const { rows } = await admin.query<{ name: string; present: boolean; comment: string | null }>(
      `SELECT $1::text || d.oid AS name, s.oid IS NOT NULL AS present, shobj_description(s.oid, 'pg_database') AS comment
       FROM pg_database d LEFT JOIN pg_database s ON s.datname = $1::text || d.oid WHERE d.datname = current_database()`,
      [scratchPrefix],
    );
    const { name = '', present, comment } = rows[0] ?? {};
    const scratch = new ScratchDatabase(admin, server, name);
    if (present) {
      if (!comment?.startsWith(signature)) throw notEmpty('Postgres', server, [`database ${name}`]);
      scratch.#owned = new Set(comment.slice(signature.length).split(' '));
      await scratch.reset();
    } else {
      await scratch.#create();
    }
    return scratch;
  }

  /** @throws HumanError 'not-empty' or 'locked' */
  reset(): Promise<void> {
    return withPostgres(this.endpoint, async (client) => {
      const objects = await listObjects(client);
      const foreign = objects.filter(({ id }) => !this.#owned.has(id)).map(({ kind, name }) => `${kind} ${name}`);
      if (foreign.length > 0) throw notEmpty('Postgres', this.endpoint, foreign);
      // An open transaction may contain objects that are not visible yet.
      if ((await this.#sessions('backend_xid IS NOT NULL')).length > 0) throw locked(this.endpoint);
      for (const { kind, name } of objects) {
        if (kind === 'prepared transaction') await client.query(`ROLLBACK PREPARED ${client.escapeLiteral(name)}`);
      }
      await client.query(`SET lock_timeout = '2s'`);
      await emptyDatabase(client).catch((error: unknown) => {
        throw hasCode(error, '55P03') ? locked(this.endpoint) : error;
      });
    });
  }

  async beginRun(setup: string): Promise<ClaimedRun> {
    await this.reset();
    const traffic = new RunTraffic(setup);
    const record = async (): Promise<void> => {
      const objects = await withPostgres(this.endpoint, listObjects);
      await this.#own(objects.filter(({ name }) => traffic.mentions(name)).map(({ id }) => id));
    };
    await withPostgres(this.endpoint, (client) => client.query(setup)).finally(record);
    const relay = await openRelay(this.endpoint, () => traffic.tap());
    const end = async (): Promise<void> => {
      await relay.close(0);
      // A backend that waits for a lock does not notice that its client is gone.
      await this.#terminate([...traffic.backends]).finally(record);
    };
    return { address: relay.address, end };
  }

  /** The database stays if it contains foreign objects, or if another client is connected to it. */
  async drop(): Promise<void> {
    await this.reset();
    // The observer's idle connections.
    await this.#terminate(await this.#sessions(`application_name = '${claimMark}'`));
    if ((await this.#sessions()).length === 0) await this.#admin.query(slow(`DROP DATABASE ${this.#name}`));
  }

  async #create(): Promise<void> {
    await this.#admin.query(slow(`CREATE DATABASE ${this.#name} TEMPLATE template0`)).catch((error: unknown) => {
      throw hasCode(error, '42501') ? cannotCreate(this.endpoint) : error;
    });
    await this.#own([]);
    // pg_hba.conf or a connection pooler may reject the new database.
    await this.reset().catch(async (error: unknown) => {
      await this.#admin.query(slow(`DROP DATABASE ${this.#name}`));
      throw error;
    });
  }

  async #own(ids: readonly string[]): Promise<void> {
    this.#owned = new Set(ids);
    await this.#admin.query(
      `COMMENT ON DATABASE ${this.#name} IS ${this.#admin.escapeLiteral([signature, ...ids].join(' '))}`,
    );
  }

  /** Process IDs of the database's client sessions. Autovacuum workers have no user. */
  async #sessions(condition = 'true'): Promise<number[]> {
    const { rows } = await this.#admin.query<{ pid: number }>(
      `SELECT pid FROM pg_stat_activity WHERE datname = $1 AND usesysid IS NOT NULL
         AND coalesce(backend_type, 'client backend') = 'client backend' AND ${condition}`,
      [this.#name],
    );
    return rows.map(({ pid }) => pid);
  }

  #terminate(pids: readonly number[]): Promise<void> {
    return untilAnswered(AbortSignal.timeout(5000), 10, async () => {
      const { rowCount } = await this.#admin.query(
        'SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = $1 AND pid = ANY ($2)',
        [this.#name, pids],
      );
      if (rowCount) throw new Error('Some backends are still running.');
    });
  }
}

function locked(endpoint: Endpoint): HumanError {
  const at = `${addressOf(endpoint)}/${endpoint.database}`;
  return new HumanError(
    'locked',
    text(
      `The lab cannot reset its database ${at}, because another client has an open transaction there.`,
      `实验无法重置数据库 ${at}，因为其他客户端在其中有未结束的事务。`,
    ),
    text('Commit or roll back that transaction, then try again.', '请提交或回滚该事务后重试。'),
  );
}

function cannotCreate(endpoint: Endpoint): HumanError {
  const at = addressOf(endpoint);
  return new HumanError(
    'server-refused',
    text(
      `Labs run in a separate database to protect your data, but the Postgres user at ${at} cannot create databases.`,
      `为保护你的数据，实验在单独的数据库中运行，但 ${at} 上的 Postgres 用户无权创建数据库。`,
    ),
    text(
      'Grant the permission with ALTER ROLE … CREATEDB, or choose another runtime.',
      '请用 ALTER ROLE … CREATEDB 授权，或换一种运行方式。',
    ),
  );
}

/**
 * Breaks a client's connection while Postgres is still running its COMMIT. A deferred trigger pauses the commit until the test
 * lets it finish, so nothing depends on timing. Autocommit statements and PREPARE TRANSACTION are paused in the same way.
 *
 *     const lost = await LostCommit.arm(postgres.endpoint, 'effect');
 *     const first = assert.rejects(operation(lost.endpoint));
 *     await lost.sever();
 *     const retry = operation(lost.endpoint);
 *     await lost.untilBlockedOr(retry);
 *     await lost.finish('commit');
 *     await lost.close();
 */
import pg from 'pg';
import type { Endpoint } from '../../../../../src/servers/core/admin.ts';
import { Link } from '../../../../../src/servers/network/link.ts';
import { until } from './until.ts';

/**
 * The possible outcomes of an interrupted commit. The client cannot determine the outcome, so a pattern must handle
 * both.
 */
export const commitOutcomes = ['commit', 'rollback'] as const;
export type CommitOutcome = (typeof commitOutcomes)[number];

/** The key of the advisory lock that the paused commit waits for. */
const gate = '20486, 1';

export class LostCommit {
  /**
   * The endpoint for the client under test. The client can reconnect to this endpoint after {@link sever} is called.
   */
  readonly endpoint: Endpoint;
  readonly #control: pg.Client;
  readonly #link: Link;
  #pid: number | undefined;

  private constructor(postgres: Endpoint, control: pg.Client, link: Link) {
    this.endpoint = { ...postgres, host: '127.0.0.1', port: link.port };
    this.#control = control;
    this.#link = link;
  }

  /** Pauses the commit of the `nth` transaction that changes a row of `table`. All other transactions commit normally. */
  static async arm(postgres: Endpoint, table: string, nth = 1): Promise<LostCommit> {
    const control = new pg.Client({ ...postgres });
    control.on('error', () => {});
    await control.connect();
    const lost = new LostCommit(postgres, control, await Link.open('client>postgres', () => postgres));
    try {
      await control.query(`
        CREATE SCHEMA lost_commit;
        CREATE SEQUENCE lost_commit.commits;
        CREATE FUNCTION lost_commit.pause() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
          IF current_setting('lost_commit.counted', true) = 'yes' THEN RETURN NULL; END IF;
          SET LOCAL lost_commit.counted = 'yes';
          IF nextval('lost_commit.commits') = ${nth} THEN
            SET LOCAL lock_timeout = 0;
            PERFORM pg_advisory_lock_shared(${gate});
            PERFORM pg_advisory_unlock_shared(${gate});
          END IF;
          RETURN NULL;
        END $$;
        CREATE CONSTRAINT TRIGGER lost_commit AFTER INSERT OR UPDATE OR DELETE ON ${table}
          DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION lost_commit.pause();
        SELECT pg_advisory_lock(${gate})`);
    } catch (error) {
      await lost.close();
      throw error;
    }
    return lost;
  }

  /** Waits until the commit is running, then resets every connection to {@link endpoint}. The commit stays paused. */
  async sever(): Promise<void> {
    this.#pid = await until('the commit is running', () => this.#find('pg_backend_pid() = ANY(pg_blocking_pids(pid))'));
    this.#link.sever();
  }

  /** Waits until the paused commit blocks another session or the `retry` promise settles, whichever happens first. */
  async untilBlockedOr(retry: Promise<unknown>): Promise<void> {
    let settled = false;
    void Promise.allSettled([retry]).then(() => {
      settled = true;
    });
    await until(
      'the retry is blocked or has settled',
      async () => settled || (await this.#find(`${this.#pid} = ANY(pg_blocking_pids(pid))`)),
    );
  }

  /** Commits or aborts the paused transaction, depending on `outcome`, and waits for its Postgres backend to exit. */
  async finish(outcome: CommitOutcome = 'commit'): Promise<void> {
    await this.#control.query(
      outcome === 'commit' ? `SELECT pg_advisory_unlock(${gate})` : `SELECT pg_terminate_backend(${this.#pid})`,
    );
    await until('the commit has ended', async () => !(await this.#find(`pid = ${this.#pid}`)));
  }

  /** Closes the connections to {@link endpoint} and removes the trigger. */
  async close(): Promise<void> {
    await this.#link.close();
    try {
      await this.#control.query('SELECT pg_advisory_unlock_all()');
      await this.#control.query("SET lock_timeout = '20s'; DROP SCHEMA IF EXISTS lost_commit CASCADE");
    } finally {
      await this.#control.end();
    }
  }

  async #find(condition: string): Promise<number | undefined> {
    const { rows } = await this.#control.query<{ pid: number }>(`SELECT pid FROM pg_stat_activity WHERE ${condition}`);
    return rows[0]?.pid;
  }
}

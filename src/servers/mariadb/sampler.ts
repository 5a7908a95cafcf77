/** Samples a MariaDB or MySQL server's transactions, locks, prepared XA branches and latest deadlock. */
import type { Connection } from 'mysql2/promise';
import { fallbackNotices } from '../../common/servers/server-kinds.ts';
import type { SampledSession, SqlSample } from '../core/sample-types.ts';
import type { Limitation, OpenSampler, Sampler, SamplerOptions } from '../core/sampler.ts';
import { connectMariaDb, disconnect, recordedVersion } from './connection.ts';
import { BranchMatcher } from './sampler/branch-matcher.ts';
import { probeDataLocks } from './sampler/data-locks.ts';
import { LatestDeadlock } from './sampler/deadlocks.ts';
import { InnoDbReader } from './sampler/innodb-reader.ts';
import { isUnsupported, limitationsOf, publicKeyError, unsupportedServer } from './sampler/limitations.ts';
import { MetadataLockReader } from './sampler/metadata-locks.ts';
import { sampleOf } from './sampler/sessions.ts';
import { Source } from './sampler/source.ts';
import { keepsHistory, Programs, readHistories, readThreads, statementsSince } from './sampler/threads.ts';
import { branchesOf, type Recovered } from './xa-branches.ts';

type Kind = 'mariadb' | 'mysql';

class MariaDbSampler implements Sampler {
  version = '';
  /** Undefined in attach mode. */
  readonly #sandboxKind: Kind | undefined;
  readonly #client: Connection;
  readonly #source: Source;
  readonly #innoDb: InnoDbReader;
  readonly #metadata: MetadataLockReader;
  readonly #matcher = new BranchMatcher();
  readonly #programs = new Programs();
  readonly #deadlock = new LatestDeadlock();
  #account = '';
  #hasPerformanceSchema = false;
  #isTruncated = false;

  constructor(kind: Kind, client: Connection, { guard, mode }: SamplerOptions) {
    this.#sandboxKind = mode === 'sandbox' ? kind : undefined;
    this.#client = client;
    this.#source = new Source(client, guard);
    this.#innoDb = new InnoDbReader(this.#source);
    this.#metadata = new MetadataLockReader(this.#source);
  }

  get kind(): Kind {
    return this.#sandboxKind ?? (this.#source.isMySql ? 'mysql' : 'mariadb');
  }

  async prepare(): Promise<void> {
    if (!this.version) await this.#identify();
    await this.#innoDb.untilFresh();
  }

  async read(): Promise<SqlSample> {
    const [source, matcher, programs] = [this.#source, this.#matcher, this.#programs];
    const innoDb = await this.#innoDb.read();
    if (source.missing.get('innodb') === 'absent') throw unsupportedServer(this.version);
    const threads = await readThreads(source);
    const metadata = await this.#metadata.read(threads, innoDb.transactions);
    const branches = branchesOf((await source.optional<Recovered>('xa', 'XA RECOVER')) ?? []).map(({ id }) => id);
    const status = branches.length > 0 && !source.missing.has('innodb') ? await this.#innoDb.status() : undefined;
    this.#isTruncated = Boolean(innoDb.isTruncated || status?.isTruncated);
    matcher.update(branches, status?.transactions.flatMap(({ id, isPrepared }) => (isPrepared ? id : [])) ?? []);
    await programs.update(source, threads);
    if (innoDb.deadlock) {
      await this.#deadlock.update(source, innoDb.deadlock, (pid) => {
        const thread = threads.find((one) => one.pid === pid);
        return thread && programs.nameOf(thread);
      });
    }
    const sample = sampleOf({ threads, innoDb, metadata, branches, matcher, programs });
    return {
      ...sample,
      sessions: await this.#withHistories(sample.sessions),
      deadlock: this.#deadlock.current(),
      listsNamedLocks: this.#metadata.origin !== 'statements',
    };
  }

  limitations(): Limitation[] {
    return [
      ...fallbackNotices([this]).map((text) => ({ code: 'fallback', text })),
      ...limitationsOf(this.#source, {
        account: this.#account,
        hasPerformanceSchema: this.#hasPerformanceSchema,
        metadata: this.#metadata.origin,
        lacksStatements: !this.#sandboxKind && this.#source.missing.has('history'),
        isTruncated: this.#isTruncated,
      }),
    ];
  }

  close(): Promise<void> {
    return disconnect(this.#client);
  }

  async #identify(): Promise<void> {
    const source = this.#source;
    const [row] = await source.query<{ version: string; account: string; pid: number }>(
      'SELECT VERSION() AS version, CURRENT_USER() AS account, CONNECTION_ID() AS pid',
    );
    const { version = '', account = '', pid = 0 } = row ?? {};
    if (isUnsupported(version)) throw unsupportedServer(version);
    source.isMySql = !/mariadb/i.test(version);
    this.#account = account
      .split(/@(?=[^@]*$)/)
      .map((part) => this.#client.escape(part))
      .join('@');
    const [setting] =
      (await source.optional<{ isOn: number }>('metadata', 'SELECT @@performance_schema AS isOn')) ?? [];
    this.#hasPerformanceSchema = Boolean(setting?.isOn);
    if (!this.#hasPerformanceSchema) source.skip('row-locks', 'metadata', 'timers', 'history', 'programs');
    // The sandbox's proxy knows the programs and their statements.
    if (this.#sandboxKind) source.skip('history', 'programs');
    if (!(await keepsHistory(source, pid))) source.skip('history');
    if (source.isMySql) await probeDataLocks(source);
    this.version = recordedVersion(this.kind, version);
  }

  /** Adds the finished statements of blockers and of transactions that have been idle for a second. */
  async #withHistories(sessions: readonly SampledSession[]): Promise<SampledSession[]> {
    const blockers = sessions
      .flatMap(({ wait }) => wait?.blockers ?? [])
      .flatMap((one) => ('gid' in one ? [] : one.session));
    const idle = sessions.flatMap(({ id, state, stateAge = 0 }) =>
      state === 'idle-in-transaction' && stateAge >= 1e9 ? id : [],
    );
    const histories = await readHistories(this.#source, [...blockers, ...idle].map(Number));
    return sessions.map((session) => {
      const statements = histories.get(Number(session.id)) ?? [];
      const last = statements.at(-1);
      if (!last || (session.state === 'active' && last.open === null)) return session;
      // Outside a transaction, any earlier statement may have taken the lock.
      const history = statementsSince(statements, session.state === 'idle' ? 0 : (last.open ?? last.lastEvent));
      return { ...session, history, statement: session.state === 'active' ? session.statement : last.sql };
    });
  }
}

export function innoDbSampler(kind: Kind): OpenSampler {
  return async (endpoint, options) => {
    const trustsKey = options.mode === 'sandbox' || endpoint.allowPublicKeyRetrieval === true;
    const client = await connectMariaDb(endpoint, trustsKey).catch((error: Error) => {
      throw error.message.includes('allowPublicKeyRetrieval') ? publicKeyError() : error;
    });
    return new MariaDbSampler(kind, client, options);
  };
}

/** Builds lock waits among named sessions of a real SQL server, and outlines what attach mode reports. */
import assert from 'node:assert/strict';
import { type WaitNode, waitTrees } from '../../../src/common/inspector/wait-graph.ts';
import { retryUntilReady } from '../../../src/common/platform/timeouts.ts';
import type { Snapshot } from '../../../src/common/protocol/inspector/records.ts';
import { inspectOnce, reader, readerPassword } from './attached-server.ts';
import { type HotRow, type SqlKind, type SqlSession, startHotRow } from './hot-row.ts';

export const eventually = <T>(attempt: () => Promise<T>): Promise<T> =>
  retryUntilReady(AbortSignal.timeout(45_000), 50, attempt);

/**
 * Starts one server for the enclosing suite. Each test's transactions are rolled back after it.
 * @param grants the Inspector's only privileges on MariaDB or MySQL
 */
export function withServer(kind: SqlKind, settings: readonly string[] = [], grants?: readonly string[]) {
  let url: string;
  let server: HotRow;
  const names = new Map<string | undefined, string>();
  const sessions: SqlSession[] = [];
  before(async () => {
    server = await startHotRow(kind, 0, settings);
    url = grants ? `mysql://${reader}@${new URL(server.url).host}?allowPublicKeyRetrieval=true` : server.url;
    if (grants) await server.admin.query(`CREATE USER reader IDENTIFIED BY '${readerPassword}'`);
    for (const grant of grants ?? []) await server.admin.query(`GRANT ${grant} TO reader`);
  });
  afterEach(async () => {
    const kill = (id: string): string => (kind === 'postgres' ? `SELECT pg_terminate_backend(${id})` : `KILL ${id}`);
    for (const { id } of sessions.splice(0).reverse()) await server.admin.query(kill(id));
    await eventually(async () => assert.deepEqual((await inspectOnce(server.url)).transactions, []));
  });
  after(() => server?.close());

  async function run(name: string, sql: string): Promise<SqlSession> {
    const session = await server.connect();
    names.set(session.id, name);
    sessions.push(session);
    await session.query(sql);
    return session;
  }

  /** Starts a statement, and returns the first snapshot in which it is blocked. */
  function block(session: SqlSession, sql: string): Promise<Snapshot> {
    session.query(sql).catch(() => {});
    return eventually(async () => {
      const snapshot = await inspectOnce(url);
      assert.ok(snapshot.transactions.some((one) => one.session === session.id && one.state === 'blocked'));
      return snapshot;
    });
  }

  /** '~' marks an inference, and '?' an unknown blocker. */
  const draw = ({ party, inferred, isBlockerUnknown, children }: WaitNode): string =>
    `${inferred ? '~' : ''}${('gid' in party.actor && party.actor.gid) || names.get(party.actor.session)}${isBlockerUnknown ? '?' : ''}${children.length > 0 ? `(${children.map(draw)})` : ''}`;
  return {
    run,
    block,
    server: () => server,
    url: () => url,
    outline: (snapshot: Snapshot) => waitTrees(snapshot).map(draw).sort(),
  };
}

/** Sandbox tests that run on every runtime. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { InspectedKind } from '../../../src/common/protocol/inspector/records.ts';
import { ZooKeeperSession } from '../../../src/servers/zookeeper/connection.ts';
import { type TestSandbox, untilSnapshot } from './sandbox.ts';

/** Runs a server's command-line client, configured only by the sandbox's variables. */
export async function query(
  sandbox: TestSandbox,
  kind: Exclude<InspectedKind, 'zookeeper'>,
  statement: string,
): Promise<string> {
  const env = { ...process.env, ...sandbox.environment(process.env) };
  const mySqlClient = [
    'mariadb',
    '--no-defaults',
    // From version 11.4, the client requires TLS by default.
    '--skip-ssl',
    `-u${env['MYSQL_USER']}`,
    `${env['MYSQL_DATABASE']}`,
    '-Ne',
    statement,
  ];
  // If a sandbox has both servers, the MYSQL_ variables belong to MySQL.
  const mariaDb = URL.parse(`${env['MARIADB_URL']}`);
  const [program = '', ...args] = {
    redis: ['redis-cli', '-u', `${env['REDIS_URL']}`, ...statement.split(' ')],
    postgres: ['psql', '-XAtqc', statement],
    mariadb: [
      ...mySqlClient,
      ...(mariaDb && sandbox.variables['MYSQL_URL'] !== mariaDb.href
        ? [`-P${mariaDb.port}`, `-p${mariaDb.password}`]
        : []),
    ],
    mysql: mySqlClient,
  }[kind];
  return (await promisify(execFile)(program, args, { env })).stdout.trim();
}

export async function withZooKeeper<T>(
  sandbox: TestSandbox,
  use: (session: ZooKeeperSession) => Promise<T>,
): Promise<T> {
  const [host = '', port] = `${sandbox.variables['ZOOKEEPER_HOSTS']}`.split(':');
  const session = await ZooKeeperSession.open({ host, port: Number(port) }, 30_000);
  return use(session).finally(() => session.close());
}

/** Returns the kind and phase of each fault event recorded for a target, such as 'cut begin'. */
export function faultsOf({ inspector }: TestSandbox, target: string): string[] {
  inspector.flush();
  return inspector
    .history()
    .events.flatMap((event) =>
      event.type === 'fault' && event.target === target ? `${event.fault} ${event.phase}` : [],
    );
}

function write(sandbox: TestSandbox, kind: InspectedKind): Promise<string> {
  if (kind === 'zookeeper') return withZooKeeper(sandbox, (session) => session.create('/kept', '42', 'persistent'));
  return query(sandbox, kind, kind === 'redis' ? 'SET kept 42' : 'CREATE TABLE kept AS SELECT 42 AS n');
}

function read(sandbox: TestSandbox, kind: InspectedKind): Promise<string> {
  if (kind === 'zookeeper') return withZooKeeper(sandbox, async (session) => (await session.data('/kept')).data);
  return query(sandbox, kind, kind === 'redis' ? 'GET kept' : 'SELECT n FROM kept');
}

export function sandboxContract(kinds: readonly InspectedKind[], current: () => TestSandbox): void {
  it('configures Postgres for applications, and does not mark it as a lab server', async () => {
    const names = ['max_connections', 'max_prepared_transactions', 'statement_timeout', 'distributed_lab.own'];
    const sql = `SELECT ${names.map((name) => `current_setting('${name}')`)}`;
    assert.equal(await query(current(), 'postgres', sql), '200|200|0|off');
  });

  for (const kind of kinds) {
    it(`keeps the URL and data of ${kind} across a restart`, async () => {
      const sandbox = current();
      await write(sandbox, kind);
      const restart = { kind: 'restart', server: kind } as const;
      await Promise.all([sandbox.inject(restart), sandbox.inject(restart)]);
      assert.equal(await read(sandbox, kind), '42');
      assert.deepEqual(faultsOf(sandbox, kind), ['restart begin', 'restart end']);
      await untilSnapshot(sandbox, ({ servers }) => servers.every(({ state }) => state === 'connected'));
    });
  }
}

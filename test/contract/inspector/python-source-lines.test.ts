/**
 * Tests source line attribution by running unmodified Python programs in a real sandbox. A command that contains a
 * marker such as '@name' must be attributed to the line with that marker, or to no line if the marker starts with
 * '@none'. The lines that send BEGIN and ROLLBACK end with a comment that says so.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { root } from '../../../scripts/setup/project-paths.ts';
import type { Command } from '../../../src/inspector/traffic.ts';
import { isFullSuite, itInFullSuite } from '../../support/full-suite.ts';
import { type TestSandbox, testSandbox, untilSnapshot } from '../../support/inspector/sandbox.ts';
import { pythonPackages } from '../../support/servers/python-packages.ts';

const fixture = (name: string): string => join(root, 'test', 'fixtures', 'source-lines', 'python', name);
const marker = /@[a-z-]+/;
const markerOf = ({ args }: Command): string | undefined => marker.exec(JSON.stringify(args))?.[0];
const linesOf = (name: string): string[] => readFileSync(fixture(name), 'utf8').split('\n');

describe('source lines of Python programs', function () {
  this.timeout(600_000);
  let sandbox: TestSandbox;
  let drivers: string;
  let commands: Command[] = [];

  before(async () => {
    drivers = await pythonPackages(fixture('requirements.txt'));
    sandbox = await testSandbox(['redis', 'postgres', 'zookeeper', ...(isFullSuite ? (['mariadb'] as const) : [])]);
    const { traffic } = sandbox.inspector;
    const forward = traffic.command;
    traffic.command = (command) => {
      commands.push(command);
      forward(command);
    };
  });
  after(() => sandbox?.close());

  /** Runs a program, which must exit on its own and print nothing. */
  async function run(name: string, variables: NodeJS.ProcessEnv = {}, python = 'python3'): Promise<void> {
    commands = [];
    const inherited = { ...process.env, PYTHONPATH: drivers, ...variables };
    const env = { ...inherited, ...sandbox.environment(inherited) };
    const output = await promisify(execFile)(python, [fixture(name)], { env, timeout: 120_000 });
    assert.deepEqual({ ...output }, { stdout: '', stderr: '' });
    await untilSnapshot(sandbox, ({ clients }) => clients.every(({ connections }) => connections === 0));
  }

  function assertLines(name: string): void {
    const lines = linesOf(name);
    const at = (index: number): object => ({ file: fixture(name), line: index + 1 });
    const markers = lines.map((line) => marker.exec(line)?.[0]);
    const marked = commands.filter(markerOf);
    assert.deepEqual(new Set(marked.map(markerOf)), new Set(markers.filter(Boolean)));
    assert.deepEqual(
      marked.map((command) => [markerOf(command), command.origin?.line]),
      marked.map(markerOf).map((each) => [each, each?.startsWith('@none') ? undefined : at(markers.indexOf(each))]),
    );
    for (const keyword of ['BEGIN', 'ROLLBACK']) {
      assert.deepEqual(
        commands.filter(({ args }) => String(args[0]).startsWith(keyword)).map(({ origin }) => origin?.line),
        lines.flatMap((line, index) => (line.endsWith(`# ${keyword}`) ? at(index) : [])),
      );
    }
  }

  /** Asserts that each of the concurrent threads and tasks has its own ID in all of its commands. */
  function assertTasks(): void {
    const concurrent = commands.filter((command) => /^@(thread|task)-/.test(markerOf(command) ?? ''));
    const tasks = [...Map.groupBy(concurrent, markerOf)].map(([name, sent]) => {
      const [task = '', ...others] = new Set(sent.map(({ origin }) => origin?.task));
      assert.deepEqual(others, []);
      assert.match(task, name?.startsWith('@thread') ? /^pythread:/ : /^asyncio:/);
      return task;
    });
    assert.equal(new Set(tasks).size, tasks.length);
  }

  async function check(...args: Parameters<typeof run>): Promise<void> {
    await run(...args);
    assertLines(args[0]);
    assertTasks();
  }

  const programs = ['use_redis.py', 'use_psycopg.py', 'use_kazoo.py', 'use_asyncpg.py'];
  for (const name of programs) it(`locates the commands of ${name}`, () => check(name));

  it('prints nothing when a connection outlives the hooks', () => run('left_open.py'));

  itInFullSuite('shows no line on a connection that a forked process shares', () => check('use_fork.py'));

  itInFullSuite('blames the line that releases a lock before the commit', async () => {
    await run('early_release.py');
    const { warnings } = await untilSnapshot(sandbox, (snapshot) =>
      snapshot.warnings.some(({ name }) => name === 'released-before-commit'),
    );
    assert.deepEqual(warnings.find(({ name }) => name === 'released-before-commit')?.line, {
      file: fixture('early_release.py'),
      line: linesOf('early_release.py').indexOf('    lock.release()') + 1,
    });
  });

  for (const name of ['use_psycopg2.py', 'use_pymysql.py', 'use_pools.py'])
    itInFullSuite(`locates the commands of ${name}`, () => check(name));

  itInFullSuite('supports the pure Python implementation of psycopg', () =>
    check('use_psycopg.py', { PSYCOPG_IMPL: 'python' }),
  );

  for (const name of ['use_redis.py', 'use_psycopg.py', 'use_kazoo.py']) {
    itInFullSuite(`locates the commands of ${name} with the system's drivers`, () =>
      check(name, { PYTHONPATH: '' }, existsSync('/etc/debian_version') ? '/usr/bin/python3' : 'python3'),
    );
  }

  for (const name of [...programs, 'use_psycopg2.py', 'use_gevent.py', 'use_uvloop.py']) {
    itInFullSuite(`locates the commands of ${name} with the newest drivers`, async () =>
      check(name, { PYTHONPATH: await pythonPackages(fixture('requirements-newest.txt')) }),
    );
  }
});

/** Runs programs that hang, and similar correct ones. Markers such as '@held' name the lines of the evidence. */

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { findJdk } from '../../../src/common/platform/executables/find-java.ts';
import type { Evidence, Snapshot, WarningRecord } from '../../../src/common/protocol/inspector/records.ts';
import { isFullSuite, itInFullSuite } from '../../support/full-suite.ts';
import { type TestSandbox, testSandbox, untilSnapshot } from '../../support/inspector/sandbox.ts';
import { currentDrivers, jarFiles } from '../../support/servers/java-drivers.ts';
import { pythonPackages } from '../../support/servers/python-packages.ts';

const fixtures = join(root, 'test', 'fixtures');

const markerOf = ({ line }: Evidence): string[] =>
  (line && readFileSync(line.file, 'utf8').split('\n')[line.line - 1]?.match(/@\w+/g)) ?? [];

describe('the causes of incidents in real programs', function () {
  this.timeout(300_000);
  let sandbox: TestSandbox;
  let drivers: string;

  before(async () => {
    drivers = await pythonPackages(join(fixtures, 'source-lines', 'python', 'requirements.txt'));
    sandbox = await testSandbox(isFullSuite ? ['postgres', 'redis', 'mariadb'] : ['postgres']);
  });
  after(() => sandbox?.close());

  /** Runs a program until the expected warning appears or, if none is expected, until it exits. */
  async function check([program = '', ...args]: string[], expected?: string): Promise<void> {
    const start = sandbox.inspector.now();
    const recent = ({ warnings }: Snapshot): WarningRecord[] => warnings.filter(({ time }) => time > start);
    const inherited = { ...process.env, PYTHONPATH: drivers };
    const env = { ...inherited, ...sandbox.environment(inherited) };
    const child = spawn(program, args, { env, cwd: join(fixtures, 'causes'), stdio: ['ignore', 'ignore', 'inherit'] });
    const exited = once(child, 'exit');
    try {
      if (expected) await untilSnapshot(sandbox, (snapshot) => recent(snapshot).length > 0);
      else assert.deepEqual(await exited, [0, null]);
    } finally {
      child.kill();
      await exited;
    }
    const last = await untilSnapshot(
      sandbox,
      ({ clients, warnings }) => !clients.some((one) => one.connections) && !warnings.some((one) => one.ongoing),
    );
    assert.deepEqual(
      recent(last).map(({ name, cause, evidence }) => [cause ?? name, ...evidence.flatMap(markerOf)].join(' ')),
      expected ? [expected] : [],
    );
  }

  for (const [test, name, expected] of [
    [it, 'nested_transaction', 'self-wait @outer @inner'],
    [it, 'leaked', 'pool-exhausted @leaked @getconn'],
    [itInFullSuite, 'schema_queue', 'schema-change @reader @change @queued'],
    [itInFullSuite, 'handed_over', undefined],
    [itInFullSuite, 'locked_twice', 'self-wait @first @second'],
    [itInFullSuite, 'nested_tasks', 'pool-exhausted @held @wanted'],
  ] as const) {
    test(`${expected ? 'explains' : 'accepts'} ${name} in Python`, () =>
      check(['python3', 'waits.py', name], expected));
  }

  for (const library of ['knex', 'pg', 'mysql2']) {
    const command = [process.execPath, 'pools.mjs', library];
    itInFullSuite(`explains an exhausted ${library} pool`, () =>
      check([...command, 'nested'], `pool-exhausted ${library === 'knex' ? '@knex' : '@held @wanted'}`),
    );
    itInFullSuite(`accepts slow transactions that take turns in a ${library} pool`, () =>
      check([...command, 'queued']),
    );
  }

  itInFullSuite('explains connections that are held outside a transaction, unless they take turns', async () => {
    await check([process.execPath, 'pools.mjs', 'pg', 'nested', 'autocommit'], 'pool-exhausted @held @wanted');
    await check([process.execPath, 'pools.mjs', 'pg', 'queued', 'autocommit']);
  });

  itInFullSuite('finds the sources of classes that javac -d wrote to any folder', async () => {
    const [{ path }, jars] = await Promise.all([findJdk('The test'), jarFiles(currentDrivers), sandbox.prepareJava()]);
    const folder = mkdtempSync(join(tmpdir(), 'flat-'));
    try {
      const [source, output] = [join(folder, 'NestedPool.java'), join(folder, 'out')];
      writeFileSync(source, `package shop;\n${readFileSync(join(fixtures, 'causes', 'NestedPool.java'))}`);
      const classPath = [output, ...jars].join(delimiter);
      execFileSync(path, ['com.sun.tools.javac.Main', '-cp', classPath, '-d', output, source]);
      await check([path, '-cp', classPath, 'shop.NestedPool'], 'pool-exhausted @held @wanted');
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  itInFullSuite('explains an exhausted JDBC pool', async () => {
    const [{ path }, jars] = await Promise.all([findJdk('The test'), jarFiles(currentDrivers), sandbox.prepareJava()]);
    await check([path, '-cp', jars.join(delimiter), 'NestedPool.java'], 'pool-exhausted @held @wanted');
  });
});

/** Tests `dlab up` and `dlab inspect` in the built CLI. DLAB_TEST_NODE selects another Node executable. */
import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ReportLine } from '../../../src/cli/inspector/json-report.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { stillRunning, treeOf } from '../../support/processes.ts';

const entry = join(import.meta.dirname, '../../../bin/dlab.mjs');
const node = process.env['DLAB_TEST_NODE'] ?? process.execPath;
const up = ['up', 'redis', '--runtime', 'processes'];

/**
 * A program that acquires and releases one lock. On line 5, it acquires a second lock that never expires. The program
 * then exits immediately.
 */
const program = `const Redis = require(${JSON.stringify(join(import.meta.dirname, '../../../node_modules/ioredis'))});
const redis = new Redis(process.env.REDIS_URL);
(async () => {
  await redis.set('lock:brief', 'private-token', 'PX', 600000, 'NX'); await redis.del('lock:brief');
  await redis.set('lock:\\x1b[2J', 'private-token', 'NX');
  process.exit(3);
})();`;

class Call {
  readonly child: ChildProcessWithoutNullStreams;
  readonly code: Promise<number | null>;
  out = '';
  err = '';

  constructor(cwd: string, args: readonly string[]) {
    const env = { ...process.env, LC_ALL: 'C', DISTRIBUTED_LAB_CACHE: join(cwd, 'cache') };
    this.child = spawn(node, [entry, ...args], { cwd, env });
    this.child.stdout.setEncoding('utf8').on('data', (chunk) => {
      this.out += chunk;
    });
    this.child.stderr.setEncoding('utf8').on('data', (chunk) => {
      this.err += chunk;
    });
    this.code = once(this.child, 'close').then(([code]) => code);
  }

  get lines(): ReportLine[] {
    return this.out
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  }

  async printed(pattern: RegExp): Promise<void> {
    while (!pattern.test(this.out)) {
      const received = await Promise.race([once(this.child.stdout, 'data'), this.code]);
      assert.ok(Array.isArray(received), `Exited without printing ${pattern}: ${this.out}${this.err}`);
    }
  }
}

describe('dlab up and dlab inspect', function () {
  this.timeout(120_000);
  const calls: Call[] = [];
  let folder: string;

  function dlab(...args: string[]): Call {
    const call = new Call(folder, args);
    calls.push(call);
    return call;
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-up-'));
    await writeFile(join(folder, 'app.cjs'), program);
  });
  afterEach(async () => {
    for (const { child, code } of calls.splice(0)) {
      child.kill();
      await code;
    }
  });
  after(() => rm(folder, { recursive: true }));

  it("reports a command's brief lock and last warning as JSON, and exits with its code", async () => {
    const call = dlab(...up, '--json', '--html', 'page.html', '--', node, 'app.cjs');
    assert.equal(await call.code, 3, call.err);
    const { lines } = call;
    for (const { locks, transactions, warnings } of lines)
      assert.ok([locks, transactions, warnings].every(Array.isArray));
    assert.ok(lines.some(({ locks }) => locks.some(({ name }) => name === 'lock:brief')));
    assert.deepEqual(
      lines.flatMap(({ released }) => released.map(({ name, client }) => [name, client])),
      [['lock:brief', 'app.cjs']],
    );
    const last = lines.at(-1);
    assert.deepEqual([last?.type, last?.exitCode], ['end', 3]);
    assert.deepEqual(
      last?.warnings.map(({ name, lab, line }) => [name, lab, line?.line]),
      [['lock-without-expiry', 'redis-lock', 5]],
    );
    const page = await readFile(join(folder, 'page.html'), 'utf8');
    assert.deepEqual([page.includes('lock:brief'), page.includes('private-token')], [true, false]);
    const echo = dlab(...up, '--', 'printenv', 'REDIS_PASSWORD');
    assert.equal(await echo.code, 0);
    assert.ok(![call.out, call.err, echo.err, page].join().includes(echo.out.trim()));
  });

  it('writes its own text to stderr, translated and escaped, and includes values on request', async () => {
    const call = dlab(...up, '--locale', 'zh-cn', '--html', 'values.html', '--include-values', '--', node, 'app.cjs');
    assert.deepEqual([await call.code, call.out], [3, '']);
    assert.match(
      call.err,
      /最终报告.*lock:\\u001b\[2J.*lock-without-expiry.*app\.cjs:5.*dlab run redis-lock.*lock:brief/s,
    );
    assert.ok(!call.err.includes('\x1b'));
    assert.ok((await readFile(join(folder, 'values.html'), 'utf8')).includes('private-token'));
  });

  it('passes standard input and everything after -- to the command unchanged', async () => {
    const call = dlab(...up, '--', 'sh', '-c', 'cat; echo "$@"', 'sh', '--help', '--locale', 'zh-cn', '--', '$HOME');
    call.child.stdin.end('input ');
    assert.deepEqual([await call.code, call.out], [0, 'input --help --locale zh-cn -- $HOME\n']);
    assert.match(call.err, /Stopping discards its data/);
  });

  it('exits with 127 for a missing command and 126 for one that is not executable', async () => {
    const missing = dlab(...up, '--', 'no-such-program');
    assert.equal(await missing.code, 127);
    assert.match(missing.err, /Command not found: no-such-program/);
    assert.equal(await dlab(...up, '--', './app.cjs').code, 126);
  });

  async function assertStops(call: Call, how: NodeJS.Signals | 'closed stdout', code: number): Promise<void> {
    await call.printed(/REDIS_URL/);
    const processes = treeOf(call.child.pid ?? -1);
    assert.ok(processes.some(({ command }) => command.includes('redis-server')));
    if (how === 'closed stdout') call.child.stdout.destroy();
    else call.child.kill(how);
    assert.equal(await call.code, code, call.err);
    assert.deepEqual(stillRunning(processes), []);
  }

  for (const how of ['SIGINT', 'SIGTERM', 'SIGHUP', 'closed stdout'] as const) {
    it(`leaves nothing running after ${how}`, () => assertStops(dlab(...up), how, 0));
  }

  it('forwards a signal to the command and to the children that it leaves behind', () =>
    assertStops(dlab(...up, '--', 'sh', '-c', 'sleep 300 & echo REDIS_URL; wait'), 'SIGTERM', 143));

  itInFullSuite('kills a command that ignores the signal', () =>
    assertStops(dlab(...up, '--', 'sh', '-c', 'trap "" TERM; echo REDIS_URL; sleep 300'), 'SIGTERM', 137),
  );

  it('inspects a server once or continuously, with key patterns', async () => {
    const server = dlab(...up, '--json');
    await server.printed(/\n/);
    const { REDIS_URL: url = '', REDIS_PASSWORD: password = '' } = server.lines[0]?.environment ?? {};
    const set = (key: string): Promise<unknown> =>
      promisify(execFile)('redis-cli', ['-u', url, 'SET', key, 't', 'EX', '600']);
    await Promise.all(['job:1', 'job:2'].map(set));
    const single = dlab('inspect', url, '--once', '--json', '--lock-key', 'job:*', '--ignore-key', '*:2');
    assert.equal(await single.code, 0, single.err);
    assert.deepEqual(
      single.lines.map(({ locks }) => locks.map(({ name }) => name)),
      [['job:1']],
    );
    const live = dlab('inspect', url, '--lock-key', 'job:*');
    await live.printed(/Limitations/);
    await set('job:3');
    await live.printed(/job:3/);
    live.child.kill('SIGINT');
    assert.equal(await live.code, 0);
    const denied = dlab('inspect', url.replace(password, `${password}x`), '--once');
    assert.equal(await denied.code, 1);
    for (const { out, err } of [single, live, denied]) assert.ok(!(out + err).includes(password));
  });

  it('exits with 2 on a usage error, without echoing a password', async () => {
    const url = 'redis://user:hunter2@127.0.0.1:port';
    const cases = [
      [url],
      ['up', url],
      ['up', '--'],
      ['up', '--include-values'],
      ['up', '--html', 'missing/page.html'],
      ['up', `--runtime=${url}`],
      ['inspect'],
      ['inspect', url],
    ];
    for (const args of cases) {
      const call = dlab(...args);
      assert.deepEqual([await call.code, call.out, call.err.includes('hunter2')], [2, '', false], args.join(' '));
    }
  });
});

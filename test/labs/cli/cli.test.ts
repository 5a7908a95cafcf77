import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { itInFullSuite } from '../../support/full-suite.ts';

const entry = join(import.meta.dirname, '../../../bin/dlab.mjs');

interface CliResult {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

function dlab(...args: string[]): Promise<CliResult> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [entry, ...args], { env: { ...process.env, LC_ALL: 'C' } });
    let [out, err] = ['', ''];
    child.stdout.on('data', (chunk) => {
      out += chunk;
    });
    child.stderr.on('data', (chunk) => {
      err += chunk;
    });
    child.once('error', reject);
    child.once('close', (code) => resolve({ code, out, err }));
  });
}

/** A lock that deletes the key without checking its owner. The DEL is on line 10. */
const naive = `import type { LockFactory } from 'distributed-lab';

const lock: LockFactory = ({ redis, name, pause }) => ({
  async acquire(key, ttl) {
    while ((await redis.set(key, name, 'PX', ttl, 'NX')) !== 'OK') await pause(20);
    return undefined;
  },

  async release(key) {
    await redis.del(key);
    return true;
  },
});

export default lock;
`;

describe('dlab', function () {
  this.timeout(60_000);
  let folder: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-test-'));
  });

  after(() => rm(folder, { recursive: true }));

  it('lists labs and scenes', async () => {
    const { code, out } = await dlab('list');
    assert.equal(code, 0);
    assert.match(out, /^redis-lock {2}Redis lock \(redis\)$/m);
    assert.match(out, /^ {2}wrong-release {2}Releasing another client's lock$/m);
  });

  it('prints help with or without a command', async () => {
    for (const args of [['--help'], ['run', '--help'], ['break', 'redis-lock', '-h']]) {
      const { code, out, err } = await dlab(...args);
      assert.deepEqual([code, err], [0, ''], args.join(' '));
      assert.match(out, new RegExp(`^Usage: dlab ${args.length > 1 ? args[0] : '<command>'} `));
    }
  });

  it('prints the interview questions as Markdown or JSON in the requested language', async () => {
    const page = await dlab('questions', '--locale', 'zh-cn');
    assert.equal(page.code, 0);
    assert.match(page.out, /^# 面试题$/m);
    assert.match(page.out, /^### Redis 主从切换时，锁会丢吗？$/m);
    const data = await dlab('--locale=en', 'questions', 'redis-failover', '--json');
    const card = JSON.parse(data.out) as { lab: string; question: { en: string }; next: { scene: string }[] };
    assert.deepEqual([card.lab, card.question.en], ['redis-failover', 'Can a Redis failover lose a lock?']);
    assert.deepEqual(
      card.next.map(({ scene }) => scene),
      ['lost-lock', 'acknowledged', 'acknowledged'],
    );
    const unknown = await dlab('questions', 'redis-luck');
    assert.equal(unknown.code, 2);
    assert.match(unknown.err, /There is no lab 'redis-luck'/);
  });

  it('exits cleanly when stdout is closed', async () => {
    const child = spawn(process.execPath, [entry, 'list'], { stdio: ['ignore', 'pipe', 'pipe'] });
    child.stdout.destroy();
    let err = '';
    child.stderr.on('data', (chunk) => {
      err += chunk;
    });
    const code = await new Promise((resolve) => child.once('close', resolve));
    assert.deepEqual([code, err], [0, '']);
  });

  it("prints Chinese when the terminal's locale is Chinese", async () => {
    const child = spawn(process.execPath, [entry, 'list'], { env: { ...process.env, LC_ALL: 'zh_CN.UTF-8' } });
    let out = '';
    for await (const chunk of child.stdout) out += chunk;
    assert.match(out, /误删别人的锁/);
  });

  it("runs a user's file, reports the lines that caused the violation and writes an HTML page", async () => {
    const file = join(folder, 'lock.ts');
    const page = join(folder, 'run.html');
    await writeFile(file, naive);
    const args = ['--scene', 'wrong-release', '--client', file, '--runtime', 'processes', '--html', page];
    const { code, out } = await dlab('run', 'redis-lock', ...args);
    assert.equal(code, 1);
    assert.match(out, /^✗ wrong-release/);
    assert.ok(out.includes(`${file}:10\n`), out);
    assert.ok(out.includes(`${file}:5\n`), out);
    assert.ok(out.includes(page), out);
    const again = await dlab('check', page);
    assert.deepEqual([again.code, again.out.split('\n')[1]], [1, out.split('\n')[1]]);
  });

  it('rejects --html for more than one run', async () => {
    const { code, err } = await dlab('run', 'redis-lock', '--html', join(folder, 'all.html'));
    assert.equal(code, 2);
    assert.match(err, /^--html can save only one run\. Select it with --scene and --client/);
  });

  itInFullSuite('passes a correct file that imports a package from its workspace', async () => {
    const solution = await readFile(join(import.meta.dirname, '../../../src/labs/redis-lock/solution.ts'), 'utf8');
    const file = join(folder, 'right.ts');
    await mkdir(join(folder, 'node_modules', 'tokens'), { recursive: true });
    await writeFile(join(folder, 'node_modules', 'tokens', 'package.json'), '{"name":"tokens","main":"index.js"}');
    const tokens = "exports.token = () => require('node:crypto').randomBytes(20).toString('hex');";
    await writeFile(join(folder, 'node_modules', 'tokens', 'index.js'), tokens);
    const imported = solution
      .replace("import { randomBytes } from 'node:crypto';", "import { token as makeToken } from 'tokens';")
      .replace("randomBytes(20).toString('hex')", 'makeToken()');
    assert.notEqual(imported, solution);
    // PowerShell saves files as UTF-16 with a byte order mark.
    await writeFile(file, `\ufeff${imported}`, 'utf16le');
    const args = ['--scene', 'wrong-release', '--client', file, '--runtime', 'processes', '--json'];
    const { code, out } = await dlab('run', 'redis-lock', ...args);
    assert.equal(code, 0, out);
    assert.deepEqual([JSON.parse(out).verdict, JSON.parse(out).client], ['holds', file]);
  });

  itInFullSuite('explains why a file cannot run', async () => {
    const file = join(folder, 'broken.ts');
    await writeFile(file, `${naive}\nconst = 1;\n`);
    const args = ['--scene', 'crash', '--client', file, '--runtime', 'processes', '--json'];
    const { code, out } = await dlab('run', 'redis-lock', ...args);
    assert.equal(code, 1);
    assert.equal(JSON.parse(out).reason, 'does-not-compile');
    assert.match(JSON.parse(out).sentence, /broken\.ts:17/);
    const missing = await dlab('run', 'redis-lock', '--client', join(folder, 'nowhere.ts'));
    assert.equal(missing.code, 2);
    assert.match(missing.err, /The file .*nowhere\.ts does not exist/);
  });

  it('prints one line of JSON per run and saves a history that can be rechecked', async () => {
    const ran = await dlab('run', 'redis-lock', '--scene', 'wrong-release', '--runtime', 'processes', '--json');
    assert.equal(ran.code, 0, ran.err);
    const lines = ran.out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Record<string, unknown>);
    assert.deepEqual(
      lines.map(({ lab, scene, client, runtime, verdict, name }) => [lab, scene, client, runtime, verdict, name]),
      [
        ['redis-lock', 'wrong-release', 'naive', 'processes', 'violated', 'held-by-two'],
        ['redis-lock', 'wrong-release', 'reference', 'processes', 'holds', 'held-by-one'],
      ],
    );
    for (const { sentence, duration, history } of lines) {
      assert.ok(typeof sentence === 'string' && typeof duration === 'number' && duration > 0);
      const checked = await dlab('check', history as string);
      assert.equal(checked.code, 0, checked.err);
      assert.ok(checked.out.includes(sentence), 'the saved history should give the same verdict');
    }

    // Relabel the naive client's history as a run of the reference client. The reference client is expected to pass, so
    // `dlab check` must fail.
    const text = await readFile(lines[0]?.['history'] as string, 'utf8');
    const forged = join(folder, 'forged.jsonl');
    await writeFile(forged, text.replace('"client":"naive"', '"client":"reference"'));
    assert.equal((await dlab('check', forged)).code, 1);

    // A killed run leaves a truncated history. The missing events must not count as a violation.
    const right = await readFile(lines[1]?.['history'] as string, 'utf8');
    const killed = join(folder, 'killed.jsonl');
    await writeFile(killed, right.slice(0, right.length / 2));
    const unfinished = await dlab('check', killed);
    assert.deepEqual([unfinished.code, unfinished.err], [1, '']);
    assert.match(unfinished.out, /^\? redis-lock .*\n.*killed before it finished/);

    // If a history file is corrupt, the error must include the line and column.
    const damaged = join(folder, 'damaged.jsonl');
    await writeFile(damaged, text.replace('"type":"invoke"', '"type":"invkoe"'));
    const refused = await dlab('check', damaged);
    assert.equal(refused.code, 2);
    assert.match(refused.err, /damaged\.jsonl/);
    assert.match(refused.err, /line 2\b.*column \d+|:2:\d+/);
  });

  it('prints a human-readable verdict by default', async () => {
    const { code, out } = await dlab(
      'run',
      'redis-lock',
      '--scene',
      'crash',
      '--client',
      'naive',
      '--runtime',
      'processes',
    );
    assert.equal(code, 0);
    assert.match(out, /^✓ crash · naive · [\d.]+ s\n {4}A crashed while holding the lock.*\n {4}A .*lock:order-42/);
  });

  for (const [what, args, message] of [
    ['no command', [], /Missing command/],
    ['an unknown command', ['fly'], /Unknown command 'fly'/],
    ['a command named like an object property', ['constructor'], /Unknown command 'constructor'/],
    ['an unknown option', ['run', 'redis-lock', '--fast'], /--fast/],
    ['no lab', ['run'], /Missing argument <lab>/],
    [
      'an unknown lab',
      ['run', 'redis-luck', '--runtime', 'processes'],
      /There is no lab 'redis-luck'\.\nDid you mean 'redis-lock'/,
    ],
    ['an unknown scene', ['run', 'redis-lock', '--scene', 'x'], /There is no scene 'x'\.\nChoose from: one-at-a-time/],
    ['an unknown client', ['run', 'redis-lock', '--client', 'x'], /There is no client 'x'/],
    ['a mistyped scene', ['run', 'redis-lock', '--scene', 'crahs'], /Did you mean 'crash'/],
    ['a mistyped library', ['run', 'redis-lock', '--client', 'redison'], /Did you mean 'redisson'/],
    ['a mistyped server', ['up', 'postgers'], /Did you mean 'postgres'/],
    ['an unknown locale', ['list', '--locale', 'cn'], /--locale zh-cn/],
    ['an unknown runtime', ['run', 'redis-lock', '--runtime', 'moon'], /Invalid value 'moon' for --runtime/],
    ['a missing settings file', ['run', 'redis-lock', '--settings', '/nowhere.json'], /\/nowhere\.json/],
    ['a missing history', ['check', '/nowhere.jsonl'], /\/nowhere\.jsonl/],
  ] as const) {
    it(`reports a usage error for ${what}`, async () => {
      const { code, out, err } = await dlab(...args);
      assert.equal(code, 2, err);
      assert.equal(out, '');
      assert.match(err, message);
    });
  }

  it('names a setting of the wrong type', async () => {
    const file = join(folder, 'settings.json');
    await writeFile(file, JSON.stringify({ containers: { memory: 'much' } }));
    const { code, err } = await dlab('run', 'redis-lock', '--settings', file);
    assert.equal(code, 2);
    assert.match(err, /distributedLab\.containers\.memory is invalid: expected number, but got "much"/);
  });

  it('lists redis-server in dlab doctor', async () => {
    const { code, out } = await dlab('doctor');
    assert.equal(code, 0);
    assert.match(out, /redis-server/);
  });
});

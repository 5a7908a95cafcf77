/** Passwords, home paths and control characters from a user's code must not reach files or the terminal. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '../../../src/common/platform/files/cache-folder.ts';
import { temporaryFolder } from '../../../src/common/platform/processes/owned-resources.ts';
import { releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';
import { ProcessRuntime } from '../../../src/servers/runtimes/processes/process-runtime.ts';
import { startOptions, uniqueId } from '../../contract/support/runtimes.ts';
import { itInFullSuite } from '../../support/full-suite.ts';

const root = join(import.meta.dirname, '../../..');
const pythonLock = `
import json, os, sys, time, redis
url = os.environ["REDIS_URL"]
client = redis.Redis.from_url(url)
secret = client.connection_pool.connection_kwargs["password"]
for line in sys.stdin:
    request = json.loads(line)
    if request["op"] == "acquire":
        print(url, "[" + secret + "]", json.dumps(os.getcwd()), file=sys.stderr)
        print("x" * 1992 + secret + "tail" * 9, file=sys.stderr)
        client.set("copy", secret)
        client.set("note", "y" * 493 + secret + "tail")
        while not client.set(request["key"], os.environ["CLIENT_NAME"], nx=True, px=request["ttl"]):
            time.sleep(0.05)
    if request["op"] == "release":
        client.delete(request["key"])
    print(json.dumps({"id": request["id"], "ok": True}), flush=True)
`;
const controlText = String.raw`'\x1b[31mRED\x1b]0;title\x07\x9b\r\n✓ holds '`;
const throwingLock = String.raw`
// 中文注释 Mirror/pass7
export default () => ({
  async acquire() {
    console.error(new Error('retry'), process.env.DISTRIBUTED_LAB_MAVEN);
    const secret = new URL(process.env.HTTPS_PROXY).password;
    process.stdout.write('split ' + secret.slice(0, 5));
    await new Promise((resolve) => setTimeout(resolve, 20));
    process.stdout.write(secret.slice(5) + '\n');
    await new Promise((resolve) => setTimeout(resolve, 20));
    throw new Error(${controlText} + secret + ' ' + import.meta.url);
  },
  async release() {},
});
`;

describe('secrets and untrusted text', function () {
  this.timeout(180_000);
  const runtime = new ProcessRuntime();
  const run = ['run', 'redis-lock', '--scene', 'one-at-a-time', '--html', 'page.html'];
  const python = ['--command', '/usr/bin/python3 lock.py'];
  let folder: string;
  let home: string;

  before(async () => {
    folder = await temporaryFolder('secrets');
    home = join(folder, '张三 x');
    await mkdir(home);
    await symlink(home, join(folder, 'link'));
    await writeFile(join(home, 'lock.py'), pythonLock);
    await writeFile(join(home, 'lock.ts'), `\ufeff${throwingLock}`, 'utf16le');
  });
  after(() => runtime.close().finally(releaseAll));

  function dlab(...args: string[]): Promise<{ stdout: string; stderr: string }> {
    const env = {
      ...process.env,
      HOME: join(folder, 'link'),
      DISTRIBUTED_LAB_CACHE: cacheFolder(),
      // Nothing is downloaded, so neither address is contacted.
      DISTRIBUTED_LAB_MAVEN: 'https://ann:Mirror%2Fpass7@mirror.invalid',
      HTTPS_PROXY: 'http://ann:ProxyPass8@proxy.invalid',
    };
    const command = [join(root, 'src/cli/main.ts'), ...args, '--locale', 'en'];
    return new Promise((resolve) => {
      execFile(process.execPath, command, { cwd: home, env }, (_, stdout, stderr) => resolve({ stdout, stderr }));
    });
  }

  async function record(...args: string[]): Promise<{ result: Record<string, unknown>; files: [string, string] }> {
    const { stdout, stderr } = await dlab(...run, ...args, '--json');
    assert.match(stdout, /"history"/, stderr);
    const result = JSON.parse(stdout);
    return { result, files: [await readFile(result.history, 'utf8'), await readFile(result.page, 'utf8')] };
  }

  async function external(password: string): Promise<string[]> {
    const { endpoint } = await runtime.start(uniqueId('redis'), 'redis', { ...startOptions(), password });
    const settings = { external: { redis: `redis://:${password}@127.0.0.1:${endpoint.port}` } };
    await writeFile(join(home, 'settings.json'), JSON.stringify(settings));
    return ['--runtime', 'external', '--settings', 'settings.json'];
  }

  function assertNoSecrets(content: string): void {
    for (const secret of [folder, `${root}/`, 'madeup', 'pass7', 'ProxyPass8']) {
      const at = content.indexOf(secret);
      assert.equal(at, -1, content.slice(Math.max(0, at - 80), at + 120));
    }
  }

  for (const kind of ['configured', 'generated']) {
    it(`masks a ${kind} password that a program prints or stores, even when it is truncated`, async () => {
      const server = kind === 'configured' ? await external('madeup123') : ['--runtime', 'processes'];
      for (const content of (await record(...python, ...server)).files) {
        assertNoSecrets(content);
        for (const masked of ['redis://:***@', '[***]', 'x***…', 'y***…']) assert.ok(content.includes(masked), masked);
      }
    });
  }

  itInFullSuite('masks a dictionary-word password in the HTML page without changing the verdict', async () => {
    const { result, files } = await record(...python, ...(await external('sunshine')));
    assert.equal(files[1].match(/.{0,80}\bsunshine/), null);
    assert.ok(files[1].includes('["copy","***"]'));
    assert.ok((await dlab('check', 'page.html')).stdout.includes(String(result.sentence)));
  });

  it('gives the same verdict, live and from the page, with the password 1', async () => {
    const { result, files } = await record(...python, ...(await external('1')));
    assert.equal(result.verdict, 'holds');
    assert.ok(files[0].includes('redis://:***@127.0.0.1:'));
    assert.ok((await dlab('check', 'page.html')).stdout.includes(String(result.sentence)));
  });

  it('removes paths and proxy passwords, keeps source locations usable, and decodes the source', async () => {
    const { result, files } = await record('--client', 'lock.ts', '--runtime', 'processes');
    const [history, page] = files;
    const file = join(home, 'lock.ts');
    assert.deepEqual(result.line, { file, line: 11 });
    assert.deepEqual(JSON.parse((await dlab('check', String(result.history), '--json')).stdout).line, result.line);
    assertNoSecrets(history + page + result.sentence);
    for (const kept of ['split ***', '~/lock.ts', '<distributed-lab>/']) assert.ok(history.includes(kept), kept);
    assert.ok(page.includes('// 中文注释 ***'));
  });

  itInFullSuite('escapes control characters in dlab run, check and break', async () => {
    await writeFile(join(home, 'unloadable.ts'), `throw new Error(${controlText});`);
    const code = ['--client', 'lock.ts', '--runtime', 'processes'];
    for (const args of [
      [...run, ...code],
      ['check', 'page.html'],
      ['break', 'redis-lock', '--client', 'unloadable.ts', '--runtime', 'processes'],
    ]) {
      const { stdout, stderr } = await dlab(...args);
      assert.ok((stdout + stderr).includes('\\u001b[31mRED'), JSON.stringify(stdout + stderr));
      assert.doesNotMatch(stdout + stderr, /[^\P{Cc}\n]|^\s*✓ holds|ProxyPass8|%E5|connection breaks/mu);
    }
  });

  itInFullSuite('keeps passwords and the home folder out of error messages', async () => {
    await writeFile(join(home, 'bad.json'), JSON.stringify({ external: { redis: 'ftp://:madeup,/@:%pass7@' } }));
    for (const [args, expected] of [
      [['run', 'redis-lock', '--runtime', 'external', '--settings', 'bad.json'], 'ftp://:***@'],
      [['run', 'redis://:madeup/ pass7@host'], 'redis://:***@host'],
      [['check', join(home, 'missing.jsonl')], '~/missing.jsonl'],
    ] as const) {
      const { stderr } = await dlab(...args);
      assertNoSecrets(stderr);
      assert.ok(stderr.includes(expected), stderr);
    }
  });
});

/** Tests the Go and Java exercises from a new user's point of view. Also tests starting a program with --command. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { withDebiansPython } from '../../support/labs/starters.ts';

const compareAndDelete = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";

describe('the exercise in another language', function () {
  this.timeout(600_000);
  withDebiansPython();
  let cwd: string;

  before(async () => {
    cwd = await mkdtemp(join(tmpdir(), 'dlab 语言-'));
  });
  after(() => rm(cwd, { recursive: true }));

  /** Runs dlab and returns its stdout followed by its stderr. */
  const dlab = (...args: string[]): Promise<string> =>
    new Promise((done) => {
      const all = [join(root, 'bin', 'dlab.mjs'), '--locale', 'en', ...args];
      execFile(process.execPath, all, { cwd }, (_, out, errors) => done(out + errors));
    });
  /** Creates the exercise project and returns the path of the learner's file. */
  const create = async (language: string): Promise<string> =>
    resolve(cwd, JSON.parse(await dlab('exercise', 'redis-lock', '--language', language, '--json')).file);
  const run = (...clientFlags: string[]): Promise<string> =>
    dlab('run', 'redis-lock', '--scene', 'wrong-release', '--runtime', 'processes', '--json', ...clientFlags);

  for (const [language, wrong, right] of [
    [
      'go',
      'client.Del(ctx, key).Val() == 1',
      `client.Eval(ctx, "${compareAndDelete}", []string{key}, name).Val() == int64(1)`,
    ],
    ['java', 'client.del(key) == 1', `client.eval("${compareAndDelete}", 1, key, name).equals(1L)`],
  ] as const) {
    it(`${language}: fails initially at the right line, passes when fixed, and reports the line of a compile error`, async () => {
      const file = await create(language);
      const given = await readFile(file, 'utf8');
      const line = given.split('\n').findIndex((one) => one.includes(wrong)) + 1;
      const failed = await run('--client', file);
      assert.match(failed, /"name":"held-by-two"/);
      assert.ok(failed.includes(`${basename(file)}","line":${line}}`), failed);
      assert.doesNotMatch(failed, /Lines are inferred|Picked up/);
      await writeFile(file, given.replace(wrong, right));
      assert.match(await run('--client', file), /"verdict":"holds"/);
      await writeFile(file, given.replace(wrong, 'nothing'));
      assert.match(await run('--client', file), new RegExp(`does not compile: ${basename(file)}:${line}:`));
    });
  }

  it('runs with --command, which accepts quoted arguments', async () => {
    const file = await create('python');
    const failed = await run('--command', `/usr/bin/python3 -B "${file}"`);
    assert.match(failed, /"name":"held-by-two"/);
    assert.match(failed, /exercise\.py","line":\d+/);
    assert.match(await run('--command', 'no-such-program'), /no-such-program, which is not on the PATH/);
    assert.match(await run('--command', 'python3 "lock.py'), /no unmatched quotes/);
    assert.match(await run('--command', 'python3', '--client', 'naive'), /not both/);
  });
});

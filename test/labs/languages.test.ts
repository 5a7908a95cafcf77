/** The exercise in Go and in Java, as a new user gets it; and a program that is named by a command. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../../scripts/setup/project-paths.ts';

const own = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";

describe('the exercise in another language', function () {
  this.timeout(600_000);
  let cwd: string;

  before(async () => {
    cwd = await mkdtemp(join(tmpdir(), 'dlab 语言-'));
  });
  after(() => rm(cwd, { recursive: true }));

  /** All that it prints. */
  const dlab = (...words: string[]): Promise<string> =>
    new Promise((resolve) => {
      const all = [join(root, 'bin', 'dlab.mjs'), '--locale', 'en', ...words];
      execFile(process.execPath, all, { cwd }, (_, out, errors) => resolve(out + errors));
    });
  const run = (...whose: string[]): Promise<string> =>
    dlab('run', 'redis-lock', '--scene', 'wrong-release', '--runtime', 'processes', '--json', ...whose);

  for (const [language, wrong, right] of [
    ['go', 'client.Del(ctx, key).Val() == 1', `client.Eval(ctx, "${own}", []string{key}, name).Val() == int64(1)`],
    ['java', 'client.del(key) == 1', `client.eval("${own}", 1, key, name).equals(1L)`],
  ] as const) {
    it(`in ${language} breaks as it is given, holds when it is mended, and says which line does not compile`, async () => {
      await dlab('exercise', 'redis-lock', '--language', language);
      const file = join(cwd, '.distributed-lab', `redis-lock.${language}`);
      const given = await readFile(file, 'utf8');
      assert.match(await run('--client', file), /"name":"held-by-two"/);
      await writeFile(file, given.replace(wrong, right));
      assert.match(await run('--client', file), /"verdict":"holds"/);
      await writeFile(file, given.replace(wrong, 'nothing'));
      const line = given.split('\n').findIndex((one) => one.includes(wrong)) + 1;
      assert.match(await run('--client', file), new RegExp(`does not compile: redis-lock\\.${language}:${line}:`));
    });
  }

  it('is run by a command, whose words may be in quotes', async () => {
    await dlab('exercise', 'redis-lock', '--language', 'python');
    const file = join(cwd, '.distributed-lab', 'redis-lock.py');
    assert.match(await run('--command', `/usr/bin/python3 -B "${file}"`), /"name":"held-by-two"/);
    assert.match(await run('--command', 'no-such-program'), /no-such-program, which is not on the PATH/);
    assert.match(await run('--command', 'python3 "lock.py'), /each quote closed/);
    assert.match(await run('--command', 'python3', '--client', 'naive'), /not both/);
  });
});

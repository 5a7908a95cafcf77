import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const entry = join(import.meta.dirname, '../../../bin/dlab.mjs');

describe('dlab exercise', function () {
  this.timeout(60_000);
  let folder: string;

  function dlab(args: readonly string[], language = 'C'): { code: number | null; out: string; err: string } {
    const env = { ...process.env, LC_ALL: language };
    const { status, stdout, stderr } = spawnSync(process.execPath, [entry, ...args], {
      cwd: folder,
      env,
      encoding: 'utf8',
    });
    return { code: status, out: stdout, err: stderr };
  }

  beforeEach(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'dlab-exercise-')));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('creates the exercise in the current folder and prints a working command to run it', () => {
    const { code, out, err } = dlab(['exercise', 'redis-lock']);
    assert.deepEqual([code, err], [0, '']);
    const file = join('.distributed-lab', 'redis-lock.ts');
    assert.match(out, /^- Only one client may hold it at a time/m, 'The output includes the complete task.');
    const command = /^ {2}dlab (.+)$/m.exec(out)?.[1] ?? '';
    assert.equal(command, `run redis-lock --client ${file}`);
    const ran = dlab([...command.split(' '), '--scene', 'one-at-a-time', '--runtime', 'processes']);
    assert.equal(ran.code, 0, ran.out + ran.err);
    assert.match(ran.out, /^✓ one-at-a-time/);
  });

  it("keeps an existing file and reports that in the terminal's language", () => {
    dlab(['exercise', 'redis-lock']);
    const file = join(folder, '.distributed-lab', 'redis-lock.ts');
    writeFileSync(file, '// mine\n');
    const { code, out } = dlab(['exercise', 'redis-lock'], 'zh_CN.UTF-8');
    assert.equal(code, 0);
    assert.match(out, /已经存在，内容没有改动/);
    assert.equal(readFileSync(file, 'utf8'), '// mine\n');
  });

  it('moves the old folder before it looks for the exercise', () => {
    dlab(['exercise', 'redis-lock']);
    renameSync(join(folder, '.distributed-lab'), join(folder, 'distributed-lab'));
    const { code, out, err } = dlab(['exercise', 'redis-lock']);
    assert.deepEqual([code, readdirSync(folder)], [0, ['.distributed-lab']]);
    assert.match(err + out, /Your exercises moved from.*already exists/s);
  });

  it("writes the task in the terminal's language without changing the code", () => {
    assert.equal(dlab(['exercise', 'redis-lock'], 'zh_CN.UTF-8').code, 0);
    const file = readFileSync(join(folder, '.distributed-lab', 'redis-lock.ts'), 'utf8');
    assert.match(file, /^\/\/ 在一台 Redis 上写一把锁/m);
    assert.doesNotMatch(file, /Write a lock|zh-cn/);
    assert.match(file, /^const lock: LockFactory/m);
  });

  it('rejects a missing lab argument, an unknown lab and a symbolic link that points outside the workspace', () => {
    assert.match(dlab(['exercise']).err, /Missing argument <lab>/);
    const unknown = dlab(['exercise', 'redis-luck']);
    assert.equal(unknown.code, 2);
    assert.match(unknown.err, /There is no lab 'redis-luck'\.\nDid you mean 'redis-lock'/);
    symlinkSync(tmpdir(), join(folder, '.distributed-lab'));
    const { code, out, err } = dlab(['exercise', 'redis-lock']);
    assert.deepEqual([code, out], [2, '']);
    assert.match(err, /is a symbolic link that points outside the workspace/);
  });
});

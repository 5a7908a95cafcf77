import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { readShared } from '../../../src/course/sharing/read-run-page.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const root = join(import.meta.dirname, '../../..');
const challenge = ['redis-lock', '--challenge', 'two-holders'];

describe('dlab step', function () {
  this.timeout(180_000);
  const folder = scratchFolder();

  function dlab(command: string, ...args: string[]) {
    const runtime = command === 'check' ? [] : ['--runtime', 'processes'];
    const all = [join(root, 'bin/dlab.mjs'), command, ...args, ...runtime, '--json', '--locale', 'en'];
    const { status, stdout, stderr } = spawnSync(process.execPath, all, { cwd: folder.path(''), encoding: 'utf8' });
    return { ...JSON.parse((stdout || stderr).split('\n')[0] ?? ''), status };
  }

  it('continues a shared position, and saves a schedule and a history that can be checked', () => {
    const begun = dlab('step', ...challenge, '--moves', 'run A>redis', '--html', 'begun.html');
    assert.deepEqual([begun.status, begun.finished, begun.verdict], [1, false, undefined]);
    assert.ok(begun.possible.includes('expire lock:order-42'));
    const rest = 'expire lock:order-42, run B>redis,run A, run A>redis, run C>redis';
    const ended = dlab('step', 'begun.html', '--moves', rest, '--save', 's.json');
    assert.deepEqual([ended.status, ended.reached, ended.name], [0, true, 'held-by-two']);
    assert.equal(JSON.parse(readFileSync(ended.file, 'utf8')).moves.length, 6);
    const checked = dlab('check', ended.history);
    assert.deepEqual([checked.status, checked.headline], [0, ended.headline]);
  });

  itInFullSuite('never passes or saves a schedule with an impossible move', async () => {
    dlab('step', ...challenge, '--solution', '--save', 's.json');
    const saved = readFileSync(folder.path('s.json'), 'utf8');
    const late = dlab('step', 's.json', '--moves', 'crash A', '--save', 's.json');
    assert.deepEqual([late.status, late.expected, late.file, late.skipped], [1, false, undefined, ['crash A']]);
    assert.equal(readFileSync(folder.path('s.json'), 'utf8'), saved);
    const fixed = dlab('step', 's.json', '--client', 'solution', '--adapt');
    assert.deepEqual([fixed.status, fixed.verdict], [0, 'holds']);
    assert.equal(dlab('step', 's.json', '--save', await folder.write('lock.ts', '// mine')).status, 2);
    assert.equal(dlab('step', 's.json', '--moves', 'jump A').status, 2);
  });

  itInFullSuite("shares the learner's position without paths or passwords, and runs it only on request", async () => {
    const naive = readFileSync(join(root, 'src/labs/redis-lock/naive.ts'), 'utf8');
    const code = naive.replace(/\.set\(key, \w+/, ".set(key, 'redis://:madeup123@localhost'");
    assert.notEqual(code, naive);
    const file = await folder.write('lock.ts', code);
    const { page } = dlab('step', ...challenge, '--client', file, '--html', 'p.html');
    const html = readFileSync(page, 'utf8');
    assert.ok(!html.includes(folder.path('')) && !html.includes('madeup123'));
    const shared = await readShared(page);
    assert.deepEqual([shared?.step?.actors[0]?.steps[0]?.line?.file, shared?.files[0]?.file], ['lock.ts', 'lock.ts']);
    assert.equal(dlab('step', page).code, 'wrong-use');
    assert.equal(dlab('check', page).verdict, 'unknown');
    const failed = dlab('step', ...challenge, '--client', file, '--solution', '--html', 'p.html');
    assert.deepEqual([failed.status, failed.verdict], [1, 'violated']);
    assert.doesNotMatch((await readShared(page))?.step?.end?.file ?? '/', /[/\\]/);
  });

  const failures = [
    ['idempotency', 'naive'],
    ['two-phase-commit', 'logged'],
    ['tcc', 'naive'],
    ['local-message-table', 'outbox'],
  ] as const;
  for (const [lab, client] of failures) {
    itInFullSuite(`converts a failure of ${lab} to a schedule that the solution passes`, () => {
      const found = dlab('break', lab, '--client', client, '--seed', '1');
      const converted = dlab('step', found.history, '--save', 's.json');
      assert.deepEqual([converted.status, converted.name], [1, found.name], converted.message);
      assert.equal(dlab('check', converted.history).name, found.name);
      assert.equal(dlab('step', 's.json', '--client', 'solution', '--adapt').verdict, 'holds');
    });
  }
});

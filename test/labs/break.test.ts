/** "Break my code" as it is reached: from a terminal, and from the editor's side of the lab process. */
import assert from 'node:assert/strict';
import { fork, spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LabProcess } from '../../src/host/processes/lab-process.ts';
import { readSearchResult } from '../../src/host/processes/message-validation.ts';
import { redisLock } from '../../src/labs/redis-lock/lab.ts';
import { clientEntry, labsFolder } from '../../src/platform/package-paths.ts';
import { mine } from '../../src/protocol/catalogue.ts';
import type { HumanError } from '../../src/protocol/errors.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { stillRunning, treeOf, untilNone } from '../support/processes.ts';

const built = join(import.meta.dirname, '../../dist');
const solution = join(labsFolder, redisLock.exercise.solution);

/** Everybody gets in. */
const open = `export default () => ({
  async acquire() { return undefined; },
  async release() { return true; },
});
`;

/** It takes the key whoever has it, which is right as long as nobody else comes. */
const lonely = `export default ({ redis, name }) => ({
  async acquire(key, ttl) { while (!(await redis.set(key, name, 'PX', ttl).catch(() => false))); },
  async release(key) { return (await redis.del(key)) === 1; },
});
`;

function dlab(language: string, ...args: string[]): Promise<{ code: number | null; out: string; err: string }> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [join(built, 'dlab.mjs'), ...args], {
      env: { ...process.env, LC_ALL: language },
    });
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

describe('dlab break', function () {
  this.timeout(180_000);
  let folder: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-break-'));
  });

  after(() => rm(folder, { recursive: true }));

  /** What is told of a search of the naive lock, in a line of JSON. Its history is judged alike again. */
  async function assertFound(out: string): Promise<void> {
    const line = JSON.parse(out);
    assert.deepEqual([line.lab, line.client, line.runtime, line.found], ['redis-lock', 'naive', 'processes', true]);
    assert.deepEqual([line.verdict, line.words.length], ['violated', line.faults.length]);
    assert.ok(['held-by-two', 'waited-for-itself'].includes(line.name), out);
    assert.ok([1, 2].includes(line.faults.length), out);
    // No line is blamed where the history does not prove which command it was.
    if (line.line) assert.equal(line.line.file, 'redis-lock/naive.ts');
    const again = await dlab('C', 'check', line.history);
    assert.equal(again.code, 1, again.err);
    assert.ok(again.out.includes(line.sentence), again.out);
  }

  /** Its first run breaks it, and no time is left for others. */
  async function breakOpen(language: string, ...more: string[]): ReturnType<typeof dlab> {
    const file = join(folder, 'open.ts');
    await writeFile(file, open);
    const flags = ['--client', file, '--seed', '7', '--seconds', '1', '--runtime', 'processes', ...more];
    return dlab(language, 'break', 'redis-lock', ...flags);
  }

  it('tells in one line of JSON what it has found', async () => {
    const { code, out, err } = await breakOpen('C', '--json');
    assert.equal(code, 1, err);
    const { found, seed, verdict, faults } = JSON.parse(out);
    assert.deepEqual([found, seed, verdict, faults], [true, 7, 'violated', []]);
  });

  it('says to people what happened, in their language', async () => {
    const { code, out, err } = await breakOpen('zh_CN.UTF-8');
    assert.equal(code, 1, err);
    assert.match(out, /^✗ .+。试了 \d+ 种故障组合后找到。不加任何故障就会出错。\n/);
    assert.match(out, /\n {4}--seed 7\n {4}\/.+\.jsonl\n$/);
  });

  it('finds nothing in a right lock, and says how much of it was tried', async () => {
    const { code, out, err } = await dlab(
      ...(['C', 'break', 'redis-lock', '--client', solution, '--seconds', '3', '--runtime', 'processes'] as const),
    );
    assert.equal(code, 0, err);
    assert.match(
      out,
      /^\? Nothing broke it so far: \d+ of \d+ trials at 6 places between two commands were over after/,
    );
    assert.match(out, /\n {4}A release, before EVAL: .*dies.*\n {4}--seed \d+\n$/s);
  });

  /** The exit code of `run --places`, and its lines of JSON. */
  async function played(scene: string, client: string): Promise<[number | null, ...Record<string, unknown>[]]> {
    const flags = ['--scene', scene, '--client', client, '--places', '--json', '--runtime', 'processes'];
    const { code, out } = await dlab('C', 'run', 'redis-lock', ...flags);
    const lines = out.trim().split('\n');
    return [code, ...lines.map((line) => JSON.parse(line))];
  }

  it('goes on from scenes that hold to a search with run --places, and not from one that breaks', async () => {
    const file = join(folder, 'lonely.ts');
    await writeFile(file, lonely);
    const [code, held, searched] = await played('lost-reply', file);
    assert.deepEqual([code, held?.verdict, searched?.found, searched?.verdict], [1, 'holds', true, 'violated']);
    const [expected, ...lines] = await played('lost-reply', 'naive');
    assert.deepEqual([expected, lines.map(({ verdict }) => verdict)], [0, ['violated']]);
  });

  // The whole map is searched in `e2e/break.test.ts`, too.
  itInFullSuite('tries every place with run --places, and tells which faults broke the code', async () => {
    const [code, held, searched] = await played('one-at-a-time', 'naive');
    assert.deepEqual([code, held?.verdict, searched?.found, searched?.client], [1, 'holds', true, 'naive']);
    assert.match(JSON.stringify(searched?.places), /"outcome":"broke"/);
    await assertFound(JSON.stringify(searched));
  });

  for (const [what, args, message] of [
    ['no client', ['redis-lock'], /requires --client or --command/],
    ['a missing file', ['redis-lock', '--client', './nowhere.ts'], /There is no file/],
    ['an unknown lab', ['redis-luck', '--client', 'naive', '--runtime', 'processes'], /There is no lab 'redis-luck'/],
    ['no time', ['redis-lock', '--client', 'naive', '--seconds', '0'], /--seconds\.\nUse an integer from 1 to 3600/],
    ['a seed that is no number', ['redis-lock', '--client', 'naive', '--seed', 'x'], /--seed\.\nUse an integer/],
  ] as const) {
    it(`wrong use: ${what}`, async () => {
      const { code, out, err } = await dlab('C', 'break', ...args);
      assert.deepEqual([code, out], [2, ''], err);
      assert.match(err, message);
    });
  }
});

describe('a search over the lab process', function () {
  this.timeout(120_000);
  let lab: LabProcess;

  beforeEach(async () => {
    lab = new LabProcess(() => fork(join(built, 'lab-process.mjs'), [], { stdio: ['ignore', 'pipe', 'pipe', 'ipc'] }), {
      view: () => {},
      log: () => {},
      up: () => {},
      down: () => {},
    });
    await lab.request({ method: 'configure', settings: { runtime: 'processes' } });
    await lab.request({ method: 'open', lab: 'redis-lock' });
  });

  afterEach(() => lab.dispose());

  it('answers with what was found, and tells of its progress until then', async () => {
    const told: [string, number | undefined][] = [];
    const answer = await lab.request(
      { method: 'search', client: mine, mine: solution, seconds: 3, seed: 4 },
      { progress: ({ en }, fraction) => told.push([en, fraction]) },
    );
    const result = readSearchResult(answer);
    assert.deepEqual([result.found, result.seed, result.tries], [false, 4, told.length]);
    assert.equal(told[0]?.[0], '0 schedules tried, none broke it. Now: No fault at all.');
    assert.ok(told.every(([, fraction]) => fraction !== undefined && fraction >= 0 && fraction <= 1));
  });

  it('can be cancelled, and leaves no client', async () => {
    const cancel = new AbortController();
    const clients = () => treeOf(process.pid).filter(({ command }) => command.includes(clientEntry));
    const request = { method: 'search', client: 'reference', seconds: 60 } as const;
    const searching = lab.request(request, { signal: cancel.signal });
    searching.catch(() => {});
    await untilNone('no client is at work', 10_000, () => (clients().length >= 3 ? [] : ['fewer than three']));
    const atWork = clients();
    cancel.abort();
    await assert.rejects(searching, (error: HumanError) => error.code === 'cancelled');
    assert.deepEqual(stillRunning(atWork), []);
  });
});

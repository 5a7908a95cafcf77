/** Tests both entry points of Break My Code: the CLI, and the editor's requests to the lab process. */
import assert from 'node:assert/strict';
import { fork, spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { clientEntry, labsFolder } from '../../../src/common/platform/package-paths.ts';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import type { HumanError } from '../../../src/common/text/errors.ts';
import { LabProcess } from '../../../src/extension/processes/lab-process.ts';
import { readSearchResult } from '../../../src/extension/processes/message-validation.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { stillRunning, treeOf, untilNone } from '../../support/processes.ts';

const built = join(import.meta.dirname, '../../../dist');
const solution = join(labsFolder, redisLock.exercise.solution);

/** A lock that every client acquires immediately. */
const noOpLock = `export default () => ({
  async acquire() { return undefined; },
  async release() { return true; },
});
`;

/** A lock that overwrites the current holder's key, so it works only without contention. */
const overwritingLock = `export default ({ redis, name }) => ({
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

  /**
   * Checks the JSON output from a fault search on the naive lock. Also verifies that `dlab check` gives the same
   * verdict for the saved history.
   */
  async function assertFound(out: string): Promise<void> {
    const line = JSON.parse(out);
    assert.deepEqual([line.lab, line.client, line.runtime, line.found], ['redis-lock', 'naive', 'processes', true]);
    assert.deepEqual([line.verdict, line.words.length], ['violated', line.faults.length]);
    assert.ok(['held-by-two', 'waited-for-itself'].includes(line.name), out);
    assert.ok([1, 2].includes(line.faults.length), out);
    // The result has a source line only if the history proves which command caused the violation.
    if (line.line) assert.equal(line.line.file, 'redis-lock/naive.ts');
    const again = await dlab('C', 'check', line.history);
    assert.equal(again.code, 1, again.err);
    assert.ok(again.out.includes(line.sentence), again.out);
  }

  /**
   * Runs the fault search on the no-op lock. The lock fails in the first run, and the time limit prevents further runs.
   */
  async function searchNoOpLock(language: string, ...more: string[]): ReturnType<typeof dlab> {
    const file = join(folder, 'open.ts');
    await writeFile(file, noOpLock);
    const flags = ['--client', file, '--seed', '7', '--seconds', '1', '--runtime', 'processes', ...more];
    return dlab(language, 'break', 'redis-lock', ...flags);
  }

  it('reports a failure as one line of JSON', async () => {
    const { code, out, err } = await searchNoOpLock('C', '--json');
    assert.equal(code, 1, err);
    const { found, seed, verdict, faults } = JSON.parse(out);
    assert.deepEqual([found, seed, verdict, faults], [true, 7, 'violated', []]);
  });

  itInFullSuite("describes a failure in the terminal's language", async () => {
    const { code, out, err } = await searchNoOpLock('zh_CN.UTF-8');
    assert.equal(code, 1, err);
    assert.match(out, /^✗ .+。运行 \d+ 次后找到。不注入任何故障也会出错。\n/);
    assert.match(out, /\n {4}--seed 7\n {4}\/.+\.jsonl\n$/);
  });

  it('finds no failure in a correct lock and reports the coverage', async () => {
    const { code, out, err } = await dlab(
      ...(['C', 'break', 'redis-lock', '--client', solution, '--seconds', '1', '--runtime', 'processes'] as const),
    );
    assert.equal(code, 1, err);
    // Each client has one more injection point, which is discovered only if its lost response is tested in time.
    assert.match(
      out,
      /^\? Undecided\. No failure found so far: ran \d+ of \d+ fault cases at [6-8] injection points in \d+ s/,
    );
    assert.match(out, /\n {4}A release, before EVAL: .*crashes.*\n {4}--seed \d+\n$/s);
  });

  /** Returns the exit code of `run --places`, followed by its JSON records. */
  async function runWithSearch(scene: string, client: string): Promise<[number | null, ...Record<string, unknown>[]]> {
    const flags = ['--scene', scene, '--client', client, '--places', '--json', '--runtime', 'processes'];
    const { code, out } = await dlab('C', 'run', 'redis-lock', ...flags);
    const lines = out.trim().split('\n');
    return [code, ...lines.map((line) => JSON.parse(line))];
  }

  itInFullSuite('starts a search with run --places unless a scene fails', async () => {
    const file = join(folder, 'lonely.ts');
    await writeFile(file, overwritingLock);
    const [code, sceneResult, searched] = await runWithSearch('lost-reply', file);
    assert.deepEqual([code, sceneResult?.verdict, searched?.found, searched?.verdict], [1, 'holds', true, 'violated']);
    const [failed, , skipped] = await runWithSearch('one-at-a-time', file);
    assert.deepEqual([failed, skipped?.skipped, skipped?.complete], [1, true, false]);
  });

  it('skips the search after an expected failure of a built-in client, which is no pass', async () => {
    const [code, scene, search] = await runWithSearch('lost-reply', 'naive');
    assert.deepEqual([code, scene?.verdict, search?.skipped, search?.complete], [1, 'violated', true, false]);
  });

  // In the default suite, `e2e/break.test.ts` covers a search that fails at an injection point.
  itInFullSuite('reports the failing fault cases with run --places', async () => {
    const [code, sceneResult, searched] = await runWithSearch('one-at-a-time', 'naive');
    assert.deepEqual([code, sceneResult?.verdict, searched?.found, searched?.client], [1, 'holds', true, 'naive']);
    assert.match(JSON.stringify(searched?.places), /"outcome":"broke"/);
    await assertFound(JSON.stringify(searched));
  });

  for (const [what, args, message] of [
    ['no client', ['redis-lock'], /requires --client or --command/],
    ['a missing file', ['redis-lock', '--client', './nowhere.ts'], /The file .*nowhere\.ts does not exist/],
    ['an unknown lab', ['redis-luck', '--client', 'naive', '--runtime', 'processes'], /There is no lab 'redis-luck'/],
    [
      'a time limit of zero',
      ['redis-lock', '--client', 'naive', '--seconds', '0'],
      /--seconds\.\nUse an integer from 1 to 3600/,
    ],
    ['a non-numeric seed', ['redis-lock', '--client', 'naive', '--seed', 'x'], /--seed\.\nUse an integer/],
  ] as const) {
    it(`reports a usage error for ${what}`, async () => {
      const { code, out, err } = await dlab('C', 'break', ...args);
      assert.deepEqual([code, out], [2, ''], err);
      assert.match(err, message);
    });
  }
});

describe('a search through the lab process', function () {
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

  it('reports progress and then returns the result', async () => {
    const progress: [string, number | undefined][] = [];
    const response = await lab.request(
      { method: 'search', client: mine, mine: solution, seconds: 1, seed: 4 },
      { progress: ({ en }, fraction) => progress.push([en, fraction]) },
    );
    const result = readSearchResult(response);
    assert.deepEqual([result.found, result.seed, result.tries], [false, 4, progress.length]);
    assert.equal(progress[0]?.[0], 'Testing: Run without faults.');
    assert.ok(progress.every(([, fraction]) => fraction !== undefined && fraction >= 0 && fraction <= 1));
  });

  it('stops all clients when it is canceled', async () => {
    const cancel = new AbortController();
    const clients = () => treeOf(process.pid).filter(({ command }) => command.includes(clientEntry));
    const request = { method: 'search', client: 'reference', seconds: 60 } as const;
    const searching = lab.request(request, { signal: cancel.signal });
    searching.catch(() => {});
    await untilNone('the clients have not started', 10_000, () => (clients().length >= 3 ? [] : ['fewer than three']));
    const activeClients = clients();
    cancel.abort();
    await assert.rejects(searching, (error: HumanError) => error.code === 'cancelled');
    assert.deepEqual(stillRunning(activeClients), []);
  });
});

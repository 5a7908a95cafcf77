import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import manifest from '../../../package.json' with { type: 'json' };
import { labs } from '../../../src/labs/index.ts';
import { fakeEngine } from '../../contract/support/fake-engine.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { junitCases } from '../../support/junit.ts';
import { fixtureFile, writeLab } from '../../support/labs/workspace-lab.ts';
import { withEnvironment } from '../../support/with-environment.ts';

const entry = join(import.meta.dirname, '../../../bin/dlab.mjs');
const reported = '--runtime processes --junit reports/junit.xml';
const forgingLock = String.raw`export default () => ({
  async acquire() { throw new Error('\x1b[31mRED\x07\r✓ holds\n✓ holds ]]> redis://:madeup123@db'); },
  async release() { return true; },
});`;

const records = (output: string): Record<string, unknown>[] =>
  output
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));

describe('dlab in scripts and CI', function () {
  this.timeout(400_000);
  let folder: string;

  /** Runs dlab. When its output matches `interruptAt`, signals the whole process group, as Ctrl+C does. */
  async function dlab(
    line: string,
    {
      interruptAt,
      signal = 'SIGINT',
      cwd = folder,
    }: { interruptAt?: RegExp; signal?: NodeJS.Signals; cwd?: string } = {},
  ): Promise<{ code: number | null; out: string; err: string }> {
    const child = spawn(process.execPath, [entry, ...line.split(' ')], {
      cwd,
      env: { ...process.env, LC_ALL: 'C' },
      detached: true,
      timeout: 360_000,
    });
    const output = { out: '', err: '' };
    let interrupted = false;
    for (const name of ['out', 'err'] as const) {
      child[`std${name}`].setEncoding('utf8').on('data', (chunk) => {
        output[name] += chunk;
        if (!interrupted && child.pid && interruptAt?.test(output[name]))
          interrupted = process.kill(-child.pid, signal);
      });
    }
    const [code] = await once(child, 'close');
    return { code, ...output };
  }

  async function statuses(): Promise<string[]> {
    return junitCases(await readFile(join(folder, 'reports/junit.xml'), 'utf8')).map(({ status }) => status);
  }

  beforeEach(async () => {
    folder = await realpath(await mkdtemp(join(tmpdir(), 'dlab-ci-')));
    await writeFile(join(folder, 'forge.ts'), forgingLock);
  });
  afterEach(() => rm(folder, { recursive: true }));

  it('prints its version, labs, diagnostics and help as JSON', async () => {
    assert.deepEqual(await dlab('--version'), { code: 0, out: `${manifest.version}\n`, err: '' });
    assert.partialDeepStrictEqual(records((await dlab('list --json')).out)[0], {
      lab: 'redis-lock',
      services: ['redis'],
    });
    assert.partialDeepStrictEqual(records((await dlab('doctor --json --runtime processes')).out), [
      { id: 'redis', status: 'ok' },
    ]);
    assert.partialDeepStrictEqual(JSON.parse((await dlab('run --help --json')).out), {
      commands: [{ command: 'run' }],
    });
  });

  it('reports a usage error in two lines, or as JSON on stderr', async () => {
    assert.deepEqual(await dlab('rnu'), { code: 2, out: '', err: "Unknown command 'rnu'.\nDid you mean 'run'?\n" });
    assert.doesNotMatch((await dlab('x\n✓\x1b[2K')).err, /^✓|(?!\n)\p{Cc}/mu);
    const { code, out, err } = await dlab(`run redis-luck --json ${reported}`);
    assert.deepEqual([code, out, await statuses()], [2, '', ['error']]);
    assert.partialDeepStrictEqual(JSON.parse(err), { type: 'error', code: 'unknown-lab', exitCode: 2 });
  });

  it("masks a URL's password in an error, even if it contains special characters", async () => {
    const { code, err } = await dlab('redis://:qq\\zz/qq@zz:qq\rzz@host');
    assert.equal(code, 2);
    assert.doesNotMatch(err, /qq|zz/);
  });

  itInFullSuite('rejects a report path that is unusable or points to an unrelated file', async () => {
    for (const path of ['forge.ts', 'forge.ts/report.xml', '.']) {
      assert.partialDeepStrictEqual(await dlab(`run redis-lock ${reported} --junit ${path}`), { code: 2, out: '' });
    }
    assert.equal(await readFile(join(folder, 'forge.ts'), 'utf8'), forgingLock);
  });

  it('rejects a folder as the client', async () => {
    const { code, err } = await dlab(`run redis-lock --client ./ --json ${reported}`);
    assert.deepEqual([code, JSON.parse(err).code], [2, 'not-a-file']);
  });

  it('runs the exercise as --client mine from a subfolder, and checks its history', async () => {
    assert.match((await dlab(`run redis-lock --client mine ${reported}`)).err, /dlab exercise redis-lock/);
    const { file } = JSON.parse((await dlab('exercise redis-lock --json')).out);
    const ran = await dlab('run redis-lock --client mine --scene wrong-release --runtime processes --json', {
      cwd: join(folder, 'reports'),
    });
    assert.deepEqual([ran.code, ran.err], [1, '']);
    const { line, history, verdict } = JSON.parse(ran.out);
    assert.equal(line.file, file);
    await writeFile(join(folder, 'run.jsonl'), await readFile(history));
    const checked = await dlab('check run.jsonl --json --junit reports/junit.xml');
    assert.partialDeepStrictEqual(JSON.parse(checked.out), { verdict, expected: false, truncated: false });
    assert.deepEqual([checked.code, await statuses()], [1, ['failure']]);
  });

  it('does not pass a history that was cut off before its verdict', async () => {
    const { out } = await dlab(`run redis-lock --client reference --scene one-at-a-time --json ${reported}`);
    const history = await readFile(JSON.parse(out).history, 'utf8');
    const lastLine = history.trimEnd().lastIndexOf('\n') + 1;
    for (const truncated of [true, false]) {
      await writeFile(join(folder, 'cut.jsonl'), history.slice(0, lastLine + (truncated ? 10 : 0)));
      const checked = await dlab('check cut.jsonl --json --junit reports/junit.xml');
      assert.partialDeepStrictEqual(JSON.parse(checked.out), { verdict: 'unknown', name: 'broken-off', truncated });
      assert.deepEqual([checked.code, await statuses()], [1, ['error']]);
    }
  });

  itInFullSuite('fails the search of a lock whose acquire always throws, and names the line', async () => {
    const { code, out } = await dlab(`break redis-lock --client forge.ts --seconds 1 --json ${reported}`);
    const line = { file: join(folder, 'forge.ts'), line: 2 };
    assert.partialDeepStrictEqual(JSON.parse(out), { found: true, reason: 'threw', faults: [], line });
    assert.deepEqual([code, await statuses()], [1, ['failure']]);
  });

  it('does not let an error message forge a verdict or reveal a password', async () => {
    const ran = await dlab(`run redis-lock --client forge.ts --scene one-at-a-time --html pages/run.html ${reported}`);
    for (const { out, err } of [ran, await dlab('check pages/run.html')]) {
      assert.match(out, /RED/);
      assert.doesNotMatch(out + err, /^\s*✓|(?!\n)\p{Cc}|madeup123/mu);
    }
    assert.deepEqual(await statuses(), ['failure']);
  });

  itInFullSuite('reports the verdict even if the HTML page cannot be written', async () => {
    const { code, out, err } = await dlab(
      `run redis-lock --client forge.ts --scene one-at-a-time --html forge.ts/run.html --json ${reported}`,
    );
    const { reason, page } = JSON.parse(out);
    assert.deepEqual([code, reason, page], [1, 'threw', undefined]);
    assert.match(JSON.parse(err).message, /run\.html/);
  });

  it('does not pass an unfinished search', async () => {
    const search = `redis-lock --client reference --seconds 1 --seed 7 --json ${reported}`;
    const alone = await dlab(`break ${search} --progress`);
    assert.deepEqual([alone.code, await statuses()], [1, ['error']]);
    assert.partialDeepStrictEqual(records(alone.err), [{ type: 'progress' }]);
    const afterScene = await dlab(`run ${search} --scene one-at-a-time --places`);
    assert.deepEqual([afterScene.code, await statuses()], [1, ['passed', 'error']]);
    for (const { out } of [alone, afterScene])
      assert.partialDeepStrictEqual(records(out).at(-1), {
        result: 'undecided',
        found: false,
        complete: false,
        seed: 7,
      });
  });

  itInFullSuite('searches after a scene that is expected to fail', async () => {
    const { code, out } = await dlab(
      `run redlock --client reference --scene restarted-empty --places --seconds 1 --json ${reported}`,
    );
    assert.partialDeepStrictEqual(records(out), [
      { verdict: 'violated', expected: true },
      { found: false, complete: false },
    ]);
    assert.deepEqual([code, await statuses()], [1, ['passed', 'error']]);
  });

  itInFullSuite('finishes a search that outlasts the time limit of the settings', async () => {
    await writeFile(join(folder, 'short.json'), JSON.stringify({ 'distributedLab.search.seconds': 1 }));
    const { code, out } = await dlab(`break redis-lock --client reference --settings short.json ${reported}`);
    assert.deepEqual([code, await statuses()], [0, ['passed']], out);
  });

  itInFullSuite('leaves a scene whose fault the code avoids to the search', async function () {
    this.timeout(900_000);
    const file = join(
      import.meta.dirname,
      '../../fixtures/labs/local-message-table/answers/right/one-statement-each.ts',
    );
    const command = `run local-message-table --client ${file} --scene dies-before-committing ${reported}`;
    assert.deepEqual([(await dlab(command)).code, await statuses()], [1, ['error']]);
    assert.deepEqual([(await dlab(`${command} --places`)).code, await statuses()], [0, ['passed', 'passed']]);
  });

  itInFullSuite('passes the seed to the searches in dlab verify, and does not pass unfinished ones', async () => {
    await writeLab(folder, 'my-lock', await fixtureFile());
    const { code, out } = await dlab(`verify my-lock --seconds 1 --seed 7 --json ${reported}`);
    const claims = records(out);
    assert.partialDeepStrictEqual(claims, [{ claim: 'places', proven: true, complete: false, seed: 7 }]);
    assert.deepEqual(
      [code, await statuses()],
      [1, claims.map(({ claim }) => (claim === 'places' ? 'error' : 'passed'))],
    );
  });

  itInFullSuite('prints the seed and the results so far after Ctrl+C', async () => {
    const { code, out } = await dlab(`break redis-lock --client reference --seed 7 --seconds 300 ${reported}`, {
      interruptAt: /^No failure after [1-9]\d* runs?/m,
    });
    assert.match(out, /^\? .*\n.*interrupted.*\n(.*\n)* {4}--seed 7\n$/);
    assert.deepEqual([code, await statuses()], [130, ['error', 'error']]);
  });

  itInFullSuite('keeps a failure that was found before Ctrl+C', async () => {
    // Loading outlasts the interval between progress messages, so the failure is announced before its replay ends.
    await writeFile(
      join(folder, 'no-lock.ts'),
      `await new Promise((resolve) => process.getBuiltinModule('child_process').execFile('sleep', ['4'], resolve));
export default () => ({ acquire: async () => {}, release: async () => true });`,
    );
    const { code, out } = await dlab(
      `break redis-lock --client no-lock.ts --seed 1 --seconds 300 --json --progress ${reported}`,
      { interruptAt: /"A run failed/ },
    );
    const { found, interrupted, history } = JSON.parse(out);
    assert.deepEqual([code, found, interrupted, await statuses()], [130, true, true, ['failure', 'error']]);
    assert.match(await readFile(history, 'utf8'), /"outcome":"violated"/);
  });

  for (const [test, signal, exitCode, interruptAt] of [
    [it, 'SIGTERM', 143, /"scene":/],
    [itInFullSuite, 'SIGINT', 130, /No failure after \d+ runs?/],
  ] as const) {
    test(`stops verify on ${signal} without reporting unfinished checks as failures`, async () => {
      await writeLab(folder, 'my-lock', await fixtureFile());
      const { code, out, err } = await dlab(`verify my-lock --seed 7 --json --progress ${reported}`, {
        interruptAt,
        signal,
      });
      assert.equal(code, exitCode, err);
      assert.partialDeepStrictEqual(records(err).at(-1), { type: 'error', code: 'cancelled', exitCode });
      assert.match((await statuses()).join(), /^(passed,)+error$/, out);
      if (signal === 'SIGINT') assert.match(err, /--seed 7/);
    });
  }

  it('goes on to verify the next lab when a server cannot be downloaded', async () => {
    const engine = await fakeEngine((response) => response.writeHead(404).end('{"message":"manifest unknown"}'));
    const { code, err } = await withEnvironment({ DOCKER_HOST: engine.address }, () =>
      dlab('verify --json --runtime containers --junit reports/junit.xml'),
    ).finally(() => engine.close());
    assert.deepEqual(
      records(err).map(({ lab, code }) => [lab, code]),
      labs.map(({ id }) => [id, 'image-refused']),
    );
    assert.deepEqual([code, (await statuses()).filter((status) => status === 'error').length], [1, labs.length]);
  });

  itInFullSuite('reports only the finished scenes after Ctrl+C', async () => {
    const { code, out, err } = await dlab(`run redis-lock --quiet ${reported}`, { interruptAt: /^✓/ });
    assert.deepEqual([code, err], [130, 'Interrupted.\n']);
    assert.match((await statuses()).join(), /^(passed,)+error$/, out);
  });
});

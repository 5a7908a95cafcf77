/** Runs and checks the Python lock from docs/reference/programs.md in the same way as a built-in client. */

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import type { SourceLine, Verdict } from '../../../src/common/protocol/history.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { programOfCommand } from '../../../src/engine/toolchains/build.ts';
import { resultsByLine } from '../../../src/extension/search/line-results.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { alone } from '../../support/labs/hostile-files.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { withDebiansPython, writeStarter } from '../../support/labs/starters.ts';
import { narrowSearch, onlyAt } from '../../support/search/narrow-search.ts';

const never = new AbortController().signal;
const page = join(import.meta.dirname, '../../../docs/reference/programs.md');

describe('a lock implemented as a standalone program', function () {
  this.timeout(480_000);
  let session: LabSession;
  let folder: string;
  let right: string;

  withDebiansPython();

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-程序 '));
    [, right = ''] = /^```python file=\S+\n(.*?)^```$/ms.exec(await readFile(page, 'utf8')) ?? [];
    const lab = onlyAt(narrowSearch(redisLock, 'answer-lost', 'clock-ahead'), { process: 'A', during: ['acquire'] });
    session = await testLabSession([lab], { runtime: 'processes', historyFolder: folder });
    await session.open(redisLock.id, never, () => {});
  });

  after(async () => {
    await session.close();
    await rm(folder, { recursive: true });
  });

  async function run(scene: string, code: string, name = 'lock.py'): Promise<Verdict> {
    const file = join(folder, name);
    await writeFile(file, code);
    return (await session.runInBackground({ scene, client: mine, mine: file }, never)).verdict;
  }

  function lineOf(code: string, text: string, name = 'lock.py'): SourceLine {
    return { file: join(folder, name), line: code.split('\n').findIndex((line) => line.includes(text)) + 1 };
  }

  for (const { id } of redisLock.scenes) {
    it(`passes when it is correct: ${id}`, async () => {
      const verdict = await run(id, right);
      assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
    });
  }

  it('has starter code that fails a scene', async () => {
    const choice = { client: mine, mine: writeStarter(folder, redisLock.id, '.py') };
    const outcomeOf = async (scene: string): Promise<string> =>
      (await session.runInBackground({ scene, ...choice }, never)).verdict.outcome;
    assert.equal(await outcomeOf('one-at-a-time'), 'holds');
    assert.equal(await outcomeOf('wrong-release'), 'violated');
  });

  it('gets a verdict that names the command that caused the violation', async () => {
    const wrong = right.replace('client.eval(release_own, 1, key, token)', 'client.delete(key)');
    assert.notEqual(wrong, right);
    const verdict = await run('wrong-release', wrong);
    assert.equal(verdict.outcome, 'violated', verdict.sentence.en);
    assert.match(verdict.cause?.en ?? '', /^A's DEL at .* deleted B's lock/);
    assert.deepEqual(verdict.line, lineOf(wrong, 'client.delete(key)'));
    assert.doesNotMatch(verdict.diagnosis?.reaction.en ?? '', /inferred/);
  });

  it('gets a line inferred from its source text if it reports no lines', async () => {
    // The -I option makes Python ignore PYTHONPATH, and therefore the hooks.
    const wrong = right.replace('client.eval(release_own, 1, key, token)', 'client.delete(key)');
    const file = join(folder, 'lock.py');
    await writeFile(file, wrong);
    const program = await programOfCommand(['python3', '-I', file], never);
    const { verdict } = await session.runInBackground(
      { scene: 'wrong-release', client: mine, mine: file, program },
      never,
    );
    assert.deepEqual(verdict.line, lineOf(wrong, 'client.delete(key)'));
    assert.match(verdict.diagnosis?.reaction.en ?? '', /Lines are inferred/);
  });

  itInFullSuite('is searched at every injection point', async () => {
    const file = join(folder, 'forgetful.py');
    await writeFile(file, right.replace(' or client.get(key) == token', ''));
    const found = await session.search(
      { client: mine, mine: file },
      { seconds: 3600, seed: 1, extent: 'brief' },
      never,
      () => {},
    );
    assert.ok(found.found, `no failure in ${found.tries} runs`);
    const places = found.places ?? [];
    const afterSet = places.filter(
      ({ during, side, command }) => `${during} ${side} ${command}` === 'acquire after SET',
    );
    const broke = afterSet.flatMap(({ trials }) => trials.filter(({ outcome }) => outcome === 'broke'));
    assert.ok(broke.length > 0, JSON.stringify(places));
    assert.deepEqual(
      resultsByLine(file, places).map(({ line, state }) => [line + 1, state]),
      [[lineOf(right, 'client.set(').line, 'broke']],
    );
    // Clock skew cannot be injected into an external program, so the result must not include any clock skew fault
    // cases.
    assert.ok(places.every(({ trials }) => trials.every(({ name }) => !name.startsWith('clock'))));
  });

  itInFullSuite('gets an explanation when it cannot run', async () => {
    const errorFor = async (code: string, name?: string): Promise<string> => {
      const verdict = await run(alone, code, name).catch((error: Error) => error);
      return verdict instanceof Error ? verdict.message : `${verdict.sentence.en} ${verdict.cause?.en}`;
    };
    assert.match(
      await errorFor('import no_such_thing\n'),
      /No module named 'no_such_thing'.* pip install no_such_thing/,
    );
    assert.match(await errorFor('print("hello")\n'), /The program exited/);
    assert.match(await errorFor(right.replace('"ttl"', '"tll"')), /KeyError: 'tll'/);
    assert.match(await errorFor('#!/bin/sh\n', 'lock'), /not executable\. Run chmod \+x/);
    assert.match(await errorFor(right.replace('json.dumps(', 'str(')), /responded with \{'id': 0.*not valid JSON/);
    assert.match(await errorFor(right.replace('"id": asked["id"], ', '')), /is missing "id"/);
    assert.match(await errorFor(right.replace('asked["id"]', '0')), /no pending request has that id/);
    assert.match(await errorFor(right.replace('{"token": token}', '{"token": 7}')), /"token" must be of type string/);
    assert.match(await errorFor('while True: print("x" * 9999, end="")'), /more than 1 MB on one line/);
    assert.match(await errorFor('import sys\nall = b"x" * 700 * 2**20\nsys.stdin.read()'), /more than 640 MB/);
    assert.equal((await run(alone, 'while True: print("x" * 999)')).reason, 'flooded');
    assert.equal((await run(alone, right.replace('global token', 'time.sleep(99)'))).reason, 'hung');
  });
});

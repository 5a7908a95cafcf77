/** Processes that go from one unwatched run to the next: ours do, and a learner's within one search. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Lab } from '../../src/course/lab.ts';
import type { LabSession, RunChoice } from '../../src/course/session/lab-session.ts';
import { labs } from '../../src/labs/index.ts';
import { redisLock } from '../../src/labs/redis-lock/lab.ts';
import { clientEntry, labsFolder } from '../../src/platform/package-paths.ts';
import { mine } from '../../src/protocol/catalogue.ts';
import type { PublishedCaseName } from '../../src/protocol/published-faults.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { testLabSession } from '../support/lab-session.ts';
import { narrowSearch, onlyAt } from '../support/narrow-search.ts';
import { treeOf } from '../support/processes.ts';

const never = new AbortController().signal;
/** A process that has left a run may not be at rest yet when the next begins; it is by one of so many. */
const runs = 8;

const clients = (): number[] =>
  treeOf(process.pid).flatMap(({ pid, command }) => (command.includes(clientEntry) ? [pid] : []));

describe('a client process between two runs', function () {
  this.timeout(120_000);
  let session: LabSession | undefined;
  afterEach(() => session?.close());

  /** Opens a lab whose first scene notes the client processes that there are. What it returns plays that, and resolves with them. */
  async function opened(id: string): Promise<{ lab: Lab; run(whose: Omit<RunChoice, 'scene'>): Promise<number[]> }> {
    const lab = labs.find((known) => known.id === id);
    const first = lab?.scenes[0];
    assert.ok(lab && first);
    let alive: number[] = [];
    const noting: typeof first = {
      ...first,
      run(stage) {
        alive = clients();
        return first.run(stage);
      },
    };
    const own = await testLabSession([{ ...lab, scenes: lab.scenes.with(0, noting) }], { runtime: 'processes' });
    session = own;
    await own.open(id, never, () => {});
    return {
      lab,
      async run(whose) {
        const { verdict } = await own.runInBackground({ scene: first.id, ...whose }, never);
        assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
        return alive;
      },
    };
  }

  for (const id of ['redis-lock', 'saga', ...(isFullSuite ? ['zk-lock'] : [])]) {
    it(`is used again where it has run only code of ours, and ends with the laboratory: ${id}`, async () => {
      const { run: workload } = await opened(id);
      let known = await workload({ client: 'reference' });
      let isAnyNew = true;
      for (let run = 1; run < runs && isAnyNew; run++) {
        const now = await workload({ client: 'reference' });
        isAnyNew = now.some((pid) => !known.includes(pid));
        known = [...known, ...now];
      }
      assert.equal(isAnyNew, false);
      await session?.close();
      assert.deepEqual(clients(), []);
    });
  }

  it('is gone where it has run a learner’s code, even one of our files', async () => {
    const { lab, run } = await opened('redis-lock');
    assert.equal((await run({ client: mine, mine: join(labsFolder, lab.exercise.solution) })).length, 3);
    assert.deepEqual(clients(), []);
  });

  /** Searches the solution of `redis-lock` with a check before each lock is made. Resolves with the processes started for each run. */
  async function startsEach(check: string, ...trials: readonly PublishedCaseName[]): Promise<number> {
    const lab = onlyAt(narrowSearch(redisLock, ...trials), { process: 'A' });
    const { search } = lab;
    assert.ok(search);
    const seen = new Set<number>();
    const run: typeof search.run = (...given) => {
      for (const pid of clients()) seen.add(pid);
      return search.run(...given);
    };
    const folder = await mkdtemp(join(tmpdir(), 'dlab-kept-'));
    try {
      const file = join(folder, 'lock.ts');
      const solution = await readFile(join(labsFolder, lab.exercise.solution), 'utf8');
      const checked = `export default (tools) => { ${check}; return lock(tools); }; let locks = 0;`;
      await writeFile(file, solution.replace('export default lock;', checked));
      session = await testLabSession([{ ...lab, search: { ...search, run } }], {
        runtime: 'processes',
        historyFolder: folder,
      });
      await session.open(lab.id, never, () => {});
      const result = await session.search(
        { client: mine, mine: file },
        { seconds: 100, seed: 1, extent: 'brief' },
        never,
        () => {},
      );
      assert.equal(result.found && result.verdict.sentence.en, false);
      assert.deepEqual(clients(), []);
      return seen.size / result.tries;
    } finally {
      await rm(folder, { recursive: true });
    }
  }

  it('goes on within a search of a learner’s file, with the right time again', async () => {
    const check = `if (Math.abs(Date.now() - performance.timeOrigin - performance.now()) > 60_000) throw new Error('The clock is wrong.');`;
    assert.ok((await startsEach(check, 'clock-ahead', 'clock-behind')) < 3);
  });

  it('has that file anew for each run, so that a death takes all that it has remembered', async () => {
    const check = `if (locks++ > 0) throw new Error('It remembers another run.')`;
    assert.ok((await startsEach(check, 'dies')) < 3);
  });

  it('is new for each run of a search where that file leaves something in it', async () => {
    const check = `if (globalThis.loaded) throw new Error('It remembers another run.'); globalThis.loaded = true;`;
    assert.ok((await startsEach(check, 'clock-ahead')) >= 3);
  });
});

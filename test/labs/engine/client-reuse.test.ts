/**
 * Tests the reuse of client processes. Background runs may reuse a process that ran built-in code. A process that ran a
 * learner's code may be reused only within the same fault search.
 */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PublishedCaseName } from '../../../src/common/faults/published-faults.ts';
import { clientEntry, labsFolder } from '../../../src/common/platform/package-paths.ts';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import type { Lab } from '../../../src/course/lab.ts';
import type { RunChoice } from '../../../src/course/session/choices.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { labs } from '../../../src/labs/index.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { isFullSuite, itInFullSuite } from '../../support/full-suite.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { writeStarter } from '../../support/labs/starters.ts';
import { treeOf } from '../../support/processes.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';
import { narrowSearch, onlyAt } from '../../support/search/narrow-search.ts';
import { runSearch } from '../../support/search/search-runs.ts';

const never = new AbortController().signal;
/**
 * A process must be reused within this many runs. The test allows several runs, because a process can still be busy
 * when the next run starts.
 */
const runs = 8;

const clients = (): number[] =>
  treeOf(process.pid).flatMap(({ pid, command }) => (command.includes(clientEntry) ? [pid] : []));

describe('a client process between runs', function () {
  this.timeout(120_000);
  let session: LabSession | undefined;
  const scratch = scratchFolder();
  afterEach(() => session?.close());

  /**
   * Opens a lab and returns it with a `run` function. That function runs the lab's first scene, and returns the PIDs of
   * the client processes that were alive when the scene started.
   */
  async function openLab(id: string): Promise<{ lab: Lab; run(choice: Omit<RunChoice, 'scene'>): Promise<number[]> }> {
    const lab = labs.find((known) => known.id === id);
    const first = lab?.scenes[0];
    assert.ok(lab && first);
    let alive: number[] = [];
    const recordingScene: typeof first = {
      ...first,
      run(stage) {
        alive = clients();
        return first.run(stage);
      },
    };
    const own = await testLabSession([{ ...lab, scenes: lab.scenes.with(0, recordingScene) }], {
      runtime: 'processes',
    });
    session = own;
    await own.open(id, never, () => {});
    return {
      lab,
      async run(choice) {
        const { verdict } = await own.runInBackground({ scene: first.id, ...choice }, never);
        assert.equal(verdict.outcome, 'holds', verdict.sentence.en);
        return alive;
      },
    };
  }

  for (const id of ['redis-lock', 'saga', ...(isFullSuite ? ['zk-lock'] : [])]) {
    it(`is reused if it ran only built-in code, and exits with the session: ${id}`, async () => {
      const { run: workload } = await openLab(id);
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

  it("exits after running a learner's code, even if that code is a built-in file", async () => {
    const { lab, run } = await openLab('redis-lock');
    assert.equal((await run({ client: mine, mine: join(labsFolder, lab.exercise.solution) })).length, 3);
    assert.deepEqual(clients(), []);
  });

  /**
   * Runs the fault search on the `redis-lock` solution. The code in `check` runs before each lock is created. Returns
   * the average number of processes started per run.
   */
  async function startsPerRun(check: string, ...faultCases: readonly PublishedCaseName[]): Promise<number> {
    const lab = onlyAt(narrowSearch(redisLock, ...faultCases), { process: 'A' });
    const { search } = lab;
    assert.ok(search?.workload);
    const { workload } = search;
    const seen = new Set<number>();
    const start: typeof workload.start = (context) => {
      for (const pid of clients()) seen.add(pid);
      return workload.start(context);
    };
    const folder = await mkdtemp(join(tmpdir(), 'dlab-kept-'));
    try {
      const file = join(folder, 'lock.ts');
      const solution = await readFile(join(labsFolder, lab.exercise.solution), 'utf8');
      const checked = `export default (tools) => { ${check}; return lock(tools); }; let locks = 0;`;
      await writeFile(file, solution.replace('export default lock;', checked));
      session = await testLabSession([{ ...lab, search: { ...search, workload: { ...workload, start } } }], {
        runtime: 'processes',
        historyFolder: folder,
      });
      await session.open(lab.id, never, () => {});
      const result = await session.search(
        { client: mine, mine: file },
        { seconds: 3600, seed: 1, extent: 'brief' },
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

  itInFullSuite("is reused within a search of a learner's file, with its clock restored", async () => {
    const check = `if (Math.abs(Date.now() - performance.timeOrigin - performance.now()) > 60_000) throw new Error('The clock is wrong.');`;
    assert.ok((await startsPerRun(check, 'clock-ahead', 'clock-behind')) < 3);
  });

  itInFullSuite("reloads the learner's file for each run, so that a crash discards its module state", async () => {
    const check = `if (locks++ > 0) throw new Error('State leaked from another run.')`;
    assert.ok((await startsPerRun(check, 'dies')) < 3);
  });

  itInFullSuite("is reused as a program's adapter, but the program and its descendants end with each run", async () => {
    const [file, log] = [writeStarter(scratch.path('.'), redisLock.id, '.py'), scratch.path('starts.txt')];
    // The channels of a run share a folder, which is removed after the run's processes have been killed.
    const prelude = `import json, os, subprocess
with open(${JSON.stringify(log)}, "a+") as log:
    log.seek(0)
    ended = [pid for _, run, *pids in map(json.loads, log) if not os.path.exists(run) for pid in pids]
    states = subprocess.run(["ps", "-o", "state=", "-p", ",".join(map(str, ended))], capture_output=True).stdout
    assert not states.replace(b"Z", b"").strip(), "A process outlived its run."
    child = subprocess.Popen(["sleep", "120"], start_new_session=True)
    log.write(json.dumps([os.getppid(), os.environ["DISTRIBUTED_LAB_SOURCE_LINES"], os.getpid(), child.pid]) + "\\n")
`;
    await writeFile(file, prelude + (await readFile(join(labsFolder, redisLock.id, 'solution.py'), 'utf8')));
    const lab = onlyAt(narrowSearch(redisLock, 'dies'), { process: 'A' });
    session = await testLabSession([lab], { runtime: 'processes', historyFolder: scratch.path('histories') });
    await session.open(lab.id, never, () => {});
    const limits = { seconds: 3600, seed: 1, extent: 'brief' } as const;
    const code = { id: 'python', kind: 'right', file } as const;
    const { result, lines } = await runSearch({ session, signal: never }, lab, code, limits);
    assert.ok(!result.found && !result.unconfirmed, lines.join('\n'));
    const starts = (await readFile(log, 'utf8')).trim().split('\n');
    assert.ok(starts.length >= 3 * result.tries);
    assert.ok(new Set(starts.map((line) => JSON.parse(line)[0])).size < starts.length);
    assert.deepEqual(clients(), []);
  });

  it("is replaced for each run of a search if the learner's file leaves global state behind", async () => {
    const check = `if (globalThis.loaded) throw new Error('State leaked from another run.'); globalThis.loaded = true;`;
    assert.ok((await startsPerRun(check, 'clock-ahead')) >= 3);
  });
});

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readHistory } from '../../../src/common/history/read.ts';
import { clientEntry, labsFolder } from '../../../src/common/platform/package-paths.ts';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import type { Verdict } from '../../../src/common/protocol/history.ts';
import type { PointResult } from '../../../src/common/protocol/injection-results.ts';
import { applyChange, emptyView, type View, type ViewMessage } from '../../../src/common/protocol/panel-state.ts';
import { type SearchResult, solvesExercise } from '../../../src/common/protocol/search-result.ts';
import type { HumanError } from '../../../src/common/text/errors.ts';
import type { CodeChoice } from '../../../src/course/session/choices.ts';
import type { LabSession } from '../../../src/course/session/lab-session.ts';
import { isDisruptive } from '../../../src/engine/search/injection-points.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';
import { isFullSuite, itInFullSuite } from '../../support/full-suite.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { rightLock, wrongLock } from '../../support/labs/learner-code.ts';
import { stillRunning, treeOf, untilNone } from '../../support/processes.ts';
import { narrowSearch, onlyAt } from '../../support/search/narrow-search.ts';

const never = new AbortController().signal;
const solution = join(labsFolder, redisLock.exercise.solution);
/** The search is limited to client A's pauses and lost responses. `break.test.ts` runs the complete search. */
const searched = onlyAt(narrowSearch(redisLock, 'answer-lost', 'stands-still'), { process: 'A' });
const exercise = join(labsFolder, redisLock.exercise.file);

/**
 * Asserts that the verdict either blames an operation in `file` or blames no operation. No operation is blamed if the
 * history is ambiguous. For example, two different commands might have deleted the key.
 */
function assertBlames({ guilty, line }: Verdict, file: string): void {
  if (guilty !== undefined) assert.equal(line?.file, file);
}

describe('the fault search on a lock', function () {
  this.timeout(480_000);
  let session: LabSession;
  let folder: string;
  let view: View = emptyView;
  let runs = 0;
  /** Injection point results from the latest search of the naive lock. */
  let places: readonly PointResult[] = [];

  function applyMessage(message: ViewMessage): void {
    if (message.type === 'snapshot') {
      view = structuredClone(message.view);
      return;
    }
    for (const change of structuredClone(message.changes)) {
      // A replay that was starved of CPU time starts again, which does not make it another replay.
      if (change.type === 'run' && (runs === 0 || view.run?.events.at(-1)?.reason !== 'starved')) runs++;
      view = applyChange(view, change);
    }
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-search-'));
    session = await testLabSession([searched], { runtime: 'processes', historyFolder: folder }, applyMessage);
    await session.open(redisLock.id, never, () => {});
  });

  after(async () => {
    await session.close();
    await rm(folder, { recursive: true });
  });

  /** Runs a search and collects its progress messages. */
  async function search(
    choice: CodeChoice,
    seed: number,
    seconds: number,
  ): Promise<SearchResult & { reported: string[] }> {
    const reported: string[] = [];
    const result = await session.search(choice, { seed, seconds }, never, ({ en }) => reported.push(en));
    return { ...result, reported };
  }

  /** Runs the given number of fault schedules and asserts that the code passes all of them. */
  async function survives(choice: CodeChoice, seed: number, tries: number): Promise<void> {
    const result = await session.search(choice, { seed, seconds: 3600, maxRuns: tries }, never, () => {});
    assert.equal(result.found, false, JSON.stringify(result));
    assert.equal(result.tries, tries);
  }

  for (const seed of isFullSuite ? [5, 7] : [5]) {
    it(`breaks the naive lock within 40 runs, shrinks to at most two faults and replays them (seed ${seed})`, async () => {
      runs = 0;
      const before = await readdir(folder);
      const result = await search({ client: 'naive' }, seed, 3600);
      assert.ok(result.found, `${result.tries} runs`);
      places = result.places ?? [];
      assert.ok(result.tries <= 40, `${result.tries} runs`);
      // One fault is enough to cause the violation, but only if the timing is right. Shrinking may therefore keep a
      // second fault that makes the violation easier to reproduce.
      assert.ok([1, 2].includes(result.shrunk.length), JSON.stringify(result.shrunk));
      assert.equal(result.playbacks.failed, 1, 'the replay should reproduce the failure');
      const { verdict } = result;
      assert.equal(verdict.outcome, 'violated');
      assert.ok(['held-by-two', 'waited-for-itself'].includes(verdict.name ?? ''), verdict.sentence.en);
      assertBlames(verdict, 'redis-lock/naive.ts');

      // The view must show only the runs that replay the failure. The search must save exactly one history file.
      assert.equal(runs, result.playbacks.of);
      assert.equal(view.phase, 'ready');
      assert.equal(view.run?.header.scene, 'break');
      assert.deepEqual(view.run?.events.at(-1), verdict);
      const scene = view.lab?.scenes.at(-1);
      assert.equal(scene?.id, 'break');
      assert.ok(scene?.text.en.includes(result.shrunk[0]?.en ?? '-') && scene.text['zh-cn'].includes('由搜索找到'));
      const kept = (await readdir(folder)).filter((name) => !before.includes(name));
      assert.deepEqual(
        kept.map((name) => join(folder, name)),
        [result.file],
      );
      const { history } = await readHistory(result.file);
      assert.deepEqual(history.events.at(-1), JSON.parse(JSON.stringify(verdict)));
      assert.deepEqual(redisLock.search?.check(history.events).operations, verdict.operations);
      const injected = history.events.flatMap((e) =>
        e.type === 'fault' && e.phase === 'begin' && isDisruptive(e) ? [e] : [],
      );
      const planned = new Set(result.faults.map(({ target }) => target));
      assert.ok(injected.length > 0 && injected.every(({ target, by }) => planned.has(target) && by === 'scene'));
    });
  }

  it('adds the failure to the lab as a scene that can run other code', async () => {
    const naive = await session.run({ scene: 'break', client: 'reference' }, never);
    assert.equal(naive.verdict.outcome, 'holds', naive.verdict.sentence.en);
    assert.equal(view.run?.header.scene, 'break');
    const other = await session.run({ scene: 'crash', client: 'naive' }, never);
    assert.equal(other.verdict.outcome, 'holds');
  });

  it('finishes the cases that are related to a failure, and can replay any fault case', async () => {
    const reported = places.map(({ process, during, side, command }) => `${process} ${during} ${side} ${command}`);
    assert.deepEqual(
      reported.filter((place) => place.startsWith('A')),
      [...['A acquire before SET', 'A acquire after SET', 'A release before DEL', 'A release after DEL']],
    );
    const trials = places.flatMap((point) => point.trials.map((trial) => ({ ...trial, point })));
    const untried = trials.filter(({ outcome }) => outcome === 'untried');
    const failed = trials.filter(({ outcome }) => outcome === 'broke');
    assert.ok(
      failed.some(({ name, point }) => untried.every((one) => one.name !== name && one.point !== point)),
      JSON.stringify(places),
    );
    // Client A resumes after its lease has expired, so its DEL removes another client's lock.
    const release = reported.indexOf('A release before DEL');
    session.selectFaultCase(release, 'stands-still');
    assert.deepEqual(
      view.lab?.scenes.slice(-2).map(({ id }) => id),
      ['break', 'break-case'],
    );
    const names: (string | undefined)[] = [];
    // The violation occurs only if another client requests the lock while the new holder is working. A run on a busy
    // machine can miss that window, so try up to five times.
    while (names.length < 5 && names.at(-1) !== 'held-by-two') {
      const { verdict } = await session.run({ scene: 'break-case', client: 'naive' }, never);
      names.push(verdict.name ?? verdict.reason);
    }
    assert.equal(names.at(-1), 'held-by-two', names.join());
    assert.throws(() => session.selectFaultCase(release, 'no-such' as 'dies'), { code: 'no-search' });
  });

  itInFullSuite("replays a file's last failure at its new lines, and never passes the code", async () => {
    const choice = { client: mine, mine: join(folder, 'edited.ts') };
    const searchIn = async (code: string, extent: 'systematic' | 'replay'): Promise<SearchResult> => {
      await writeFile(choice.mine, code);
      return session.search(choice, { seed: 5, seconds: 60, extent }, never, () => {});
    };
    assert.equal((await searchIn(wrongLock, 'replay')).tries, 0);
    const first = await searchIn(wrongLock, 'systematic');
    const again = await searchIn(`// not a fix\n${wrongLock}`, 'replay');
    assert.ok(first.found && again.found);
    assert.deepEqual([again.tries, again.shrunk], [2, first.shrunk]);
    const fixed = await searchIn(rightLock, 'replay');
    assert.deepEqual([fixed.found, solvesExercise(fixed)], [false, false]);
  });

  it('skips the systematic runs in a random search, which cannot solve the exercise', async () => {
    const sizes: number[] = [];
    const result = await session.search(
      { client: 'reference' },
      { seed: 5, seconds: 60, maxRuns: 2, extent: 'random', onRun: (_run, { faults }) => sizes.push(faults.length) },
      never,
      () => {},
    );
    assert.deepEqual(sizes, [0, 2]);
    assert.deepEqual([result.found, result.places, solvesExercise(result)], [false, undefined, false]);
  });

  itInFullSuite('breaks the starter code', async () => {
    const result = await search({ client: mine, mine: exercise }, 7, 3600);
    assert.ok(result.found, `${result.tries} runs`);
    assert.equal(result.verdict.outcome, 'violated', result.verdict.sentence.en);
    assertBlames(result.verdict, redisLock.exercise.file);
  });

  // The reference client is not tested here, because lab verification already runs the fault search on it.
  itInFullSuite('does not break the solution in 10 runs', () => survives({ client: mine, mine: solution }, 22, 10));

  it('leaves the view unchanged when it finds no failure', async () => {
    runs = 0;
    const result = await search({ client: 'reference' }, 5, 3);
    assert.deepEqual([result.found, result.seed], [false, 5]);
    assert.ok(result.ms >= 3000 && result.tries > 0);
    session.snapshot();
    assert.deepEqual([runs, view.phase, view.aside], [0, 'ready', false]);
  });

  /** Starts a search and waits for its first progress message. */
  async function startSearch(
    signal: AbortSignal,
  ): Promise<{ readonly searching: Promise<SearchResult>; readonly tries: (count: number) => Promise<void> }> {
    let reported = 0;
    const waiting = new Map<number, () => void>();
    const tries = (count: number): Promise<void> =>
      reported >= count ? Promise.resolve() : new Promise((resolve) => waiting.set(count, resolve));
    const searching = session.search({ client: mine, mine: solution }, { seed: 3, seconds: 60 }, signal, () => {
      waiting.get(++reported)?.();
    });
    searching.catch(() => {});
    await Promise.race([tries(1), searching]);
    return { searching, tries };
  }

  const clients = (): ReturnType<typeof treeOf> =>
    treeOf(process.pid).filter(({ command }) => command.includes(clientEntry));

  it('leaves nothing running when it is canceled mid-run, and does not affect the next run', async () => {
    // Stop the idle processes that earlier tests left in the pool for built-in clients.
    await session.abort();
    const cancel = new AbortController();
    const reason = new Error('cancelled');
    const { searching, tries } = await startSearch(cancel.signal);
    await tries(2);
    session.snapshot();
    assert.deepEqual([view.phase, view.aside], ['running', true]);
    await untilNone('the clients have not started', 10_000, () => (clients().length >= 3 ? [] : ['fewer than three']));
    const activeClients = clients();
    cancel.abort(reason);
    await assert.rejects(searching, (error) => error === reason);
    assert.deepEqual(stillRunning(activeClients), []);
    assert.deepEqual(clients(), []);
    const { verdict } = await session.run({ scene: 'crash', client: 'naive' }, never);
    assert.equal(verdict.outcome, 'holds');
  });

  it('is canceled by a stop request or a new run', async () => {
    const cancelled = (error: HumanError): boolean => error.code === 'cancelled';
    const first = await startSearch(never);
    await session.abort();
    await assert.rejects(first.searching, cancelled);
    const second = await startSearch(never);
    const { verdict } = await session.run({ scene: 'crash', client: 'naive' }, never);
    await assert.rejects(second.searching, cancelled);
    assert.equal(verdict.outcome, 'holds');
  });

  it('fails immediately if the code cannot run', async () => {
    const file = join(folder, 'broken.ts');
    await assert.rejects(
      session.search({ client: mine, mine: file }, { seed: 3, seconds: 60 }, never, () => {}),
      (error: HumanError) => error.code === 'does-not-compile',
    );
    assert.ok(!existsSync(file));
  });
});

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { CodeChoice, LabSession } from '../../src/course/session/lab-session.ts';
import { readHistory } from '../../src/history/read.ts';
import { redisLock } from '../../src/labs/redis-lock/lab.ts';
import { clientEntry, labsFolder } from '../../src/platform/package-paths.ts';
import { mine } from '../../src/protocol/catalogue.ts';
import type { HumanError } from '../../src/protocol/errors.ts';
import type { Verdict } from '../../src/protocol/history.ts';
import type { PointResult } from '../../src/protocol/injection-results.ts';
import { applyChange, emptyView, type View, type ViewMessage } from '../../src/protocol/panel-state.ts';
import type { SearchResult } from '../../src/protocol/search-result.ts';
import { isFullSuite, itInFullSuite } from '../support/full-suite.ts';
import { testLabSession } from '../support/lab-session.ts';
import { narrowSearch, onlyAt } from '../support/narrow-search.ts';
import { stillRunning, treeOf, untilNone } from '../support/processes.ts';

const never = new AbortController().signal;
const solution = join(labsFolder, redisLock.exercise.solution);
/** The whole map of the naive lock is searched in `break.test.ts`. */
const searched = isFullSuite
  ? redisLock
  : onlyAt(narrowSearch(redisLock, 'answer-lost', 'stands-still'), { process: 'A' });
const exercise = join(labsFolder, redisLock.exercise.file);

/** An operation is blamed at its line; none is where the history does not prove which it was, as when two could have deleted the key. */
function blames({ guilty, line }: Verdict, file: string): void {
  if (guilty !== undefined) assert.equal(line?.file, file);
}

describe('a search for what breaks a lock', function () {
  this.timeout(480_000);
  let session: LabSession;
  let folder: string;
  let view: View = emptyView;
  let runs = 0;
  /** Of the last search of the naive lock. */
  let places: readonly PointResult[] = [];

  function take(message: ViewMessage): void {
    if (message.type === 'snapshot') {
      view = structuredClone(message.view);
      return;
    }
    for (const change of structuredClone(message.changes)) {
      if (change.type === 'run') runs++;
      view = applyChange(view, change);
    }
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'dlab-search-'));
    session = await testLabSession([searched], { runtime: 'processes', historyFolder: folder }, take);
    await session.open(redisLock.id, never, () => {});
  });

  after(async () => {
    await session.close();
    await rm(folder, { recursive: true });
  });

  /** Searches, and counts the tries. */
  async function search(choice: CodeChoice, seed: number, seconds: number): Promise<SearchResult & { told: string[] }> {
    const told: string[] = [];
    const result = await session.search(choice, { seed, seconds }, never, ({ en }) => told.push(en));
    return { ...result, told };
  }

  /** Plays so many schedules, of which none breaks the code, not even by chance. */
  async function survives(choice: CodeChoice, seed: number, tries: number): Promise<void> {
    const result = await session.search(choice, { seed, seconds: 600, most: tries }, never, () => {});
    assert.equal(result.found, false, JSON.stringify(result));
    assert.equal(result.tries, tries);
  }

  for (const seed of isFullSuite ? [5, 7] : [5]) {
    it(`breaks the naive lock within 40 tries, by a fault or two in the end, and plays it back (seed ${seed})`, async () => {
      runs = 0;
      const before = await readdir(folder);
      const result = await search({ client: 'naive' }, seed, 120);
      assert.ok(result.found, `${result.tries} tries`);
      places = result.places ?? [];
      assert.ok(result.tries <= 40, `${result.tries} tries`);
      // One is enough, but not in every run: a second can make the moment likelier.
      assert.ok([1, 2].includes(result.shrunk.length), JSON.stringify(result.shrunk));
      assert.equal(result.playbacks.failed, 1, 'it is seen again');
      const { verdict } = result;
      assert.equal(verdict.outcome, 'violated');
      assert.ok(['held-by-two', 'waited-for-itself'].includes(verdict.name ?? ''), verdict.sentence.en);
      blames(verdict, 'redis-lock/naive.ts');

      // In sight were the playbacks, and none of the tries; of all of them one history is there.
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
      assert.deepEqual(history.events.at(-1), verdict);
      assert.deepEqual(redisLock.search?.check(history.events).operations, verdict.operations);
      // A client that is to be struck between two commands stops there first.
      const placed = history.events.flatMap((e) =>
        e.type === 'fault' && e.phase === 'begin' && e.fault !== 'stop' ? [e] : [],
      );
      const planned = new Set(result.faults.map(({ target }) => target));
      assert.ok(placed.length > 0 && placed.every(({ target, by }) => planned.has(target) && by === 'scene'));
    });
  }

  it('leaves what it has found as a scene of the lab, which can be run on other code', async () => {
    const naive = await session.run({ scene: 'break', client: 'reference' }, never);
    assert.equal(naive.verdict.outcome, 'holds', naive.verdict.sentence.en);
    assert.equal(view.run?.header.scene, 'break');
    const other = await session.run({ scene: 'crash', client: 'naive' }, never);
    assert.equal(other.verdict.outcome, 'holds');
  });

  it('has tried each place of the code, and plays any of them again', async () => {
    const told = places.map(({ process, during, side, command }) => `${process} ${during} ${side} ${command}`);
    assert.deepEqual(
      told.filter((place) => place.startsWith('A')),
      [...['A acquire before SET', 'A acquire after SET', 'A release before DEL', 'A release after DEL']],
    );
    const trials = places.flatMap(({ trials: all }) => all);
    assert.deepEqual(
      trials.filter(({ outcome }) => outcome === 'untried'),
      [],
    );
    // Its lease is over when it goes on, and what it deletes is another's.
    const release = told.indexOf('A release before DEL');
    session.selectFaultCase(release, 'stands-still');
    const names: (string | undefined)[] = [];
    // Somebody else has to come for the lock while its new holder works, which a busy machine may prevent.
    while (names.length < 5 && names.at(-1) !== 'held-by-two') {
      const { verdict } = await session.run({ scene: 'break', client: 'naive' }, never);
      names.push(verdict.name ?? verdict.reason);
    }
    assert.equal(names.at(-1), 'held-by-two', names.join());
    assert.throws(() => session.selectFaultCase(release, 'no-such' as 'dies'), { code: 'no-search' });
  });

  itInFullSuite('breaks the exercise as it is given', async () => {
    const result = await search({ client: mine, mine: exercise }, 7, 120);
    assert.ok(result.found, `${result.tries} tries`);
    assert.equal(result.verdict.outcome, 'violated', result.verdict.sentence.en);
    blames(result.verdict, redisLock.exercise.file);
  });

  // That it does not break the reference is shown where each lab is proven.
  itInFullSuite('does not break the solution in 10 tries', () => survives({ client: mine, mine: solution }, 22, 10));

  it('says that nothing was found, and leaves the view as it was', async () => {
    runs = 0;
    const result = await search({ client: 'reference' }, 5, 3);
    assert.deepEqual([result.found, result.seed], [false, 5]);
    assert.ok(result.ms >= 3000 && result.tries > 0);
    session.snapshot();
    assert.deepEqual([runs, view.phase, view.aside], [0, 'ready', false]);
  });

  /** A search that has begun: it has told what it tries. */
  async function begun(
    signal: AbortSignal,
  ): Promise<{ readonly searching: Promise<SearchResult>; readonly tries: (count: number) => Promise<void> }> {
    let told = 0;
    const waiting = new Map<number, () => void>();
    const tries = (count: number): Promise<void> =>
      told >= count ? Promise.resolve() : new Promise((resolve) => waiting.set(count, resolve));
    const searching = session.search({ client: 'reference' }, { seed: 3, seconds: 60 }, signal, () => {
      waiting.get(++told)?.();
    });
    searching.catch(() => {});
    await Promise.race([tries(1), searching]);
    return { searching, tries };
  }

  const clients = (): ReturnType<typeof treeOf> =>
    treeOf(process.pid).filter(({ command }) => command.includes(clientEntry));

  it('leaves nothing running when it is cancelled in mid-try, and the next run is clean', async () => {
    const cancel = new AbortController();
    const reason = new Error('cancelled');
    const { searching, tries } = await begun(cancel.signal);
    await tries(2);
    session.snapshot();
    assert.deepEqual([view.phase, view.aside], ['running', true]);
    await untilNone('no client is at work', 10_000, () => (clients().length >= 3 ? [] : ['fewer than three']));
    const atWork = clients();
    cancel.abort(reason);
    await assert.rejects(searching, (error) => error === reason);
    assert.deepEqual(stillRunning(atWork), []);
    assert.deepEqual(clients(), []);
    const { verdict } = await session.run({ scene: 'crash', client: 'naive' }, never);
    assert.equal(verdict.outcome, 'holds');
  });

  it('is ended by stop, and by a run', async () => {
    const cancelled = (error: HumanError): boolean => error.code === 'cancelled';
    const first = await begun(never);
    await session.abort();
    await assert.rejects(first.searching, cancelled);
    const second = await begun(never);
    const { verdict } = await session.run({ scene: 'crash', client: 'naive' }, never);
    await assert.rejects(second.searching, cancelled);
    assert.equal(verdict.outcome, 'holds');
  });

  it('says at once what is wrong with code that cannot be run', async () => {
    const file = join(folder, 'broken.ts');
    await assert.rejects(
      session.search({ client: mine, mine: file }, { seed: 3, seconds: 60 }, never, () => {}),
      (error: HumanError) => error.code === 'does-not-compile',
    );
    assert.ok(!existsSync(file));
  });
});

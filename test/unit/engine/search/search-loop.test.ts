import assert from 'node:assert/strict';
import type { Verdict } from '../../../../src/common/protocol/history.ts';
import { HumanError } from '../../../../src/common/text/errors.ts';
import { text } from '../../../../src/common/text/text.ts';
import { isFailure } from '../../../../src/common/verdicts/scene-evidence.ts';
import { lockSearch } from '../../../../src/course/workloads/locks/lock-search.ts';
import type { Schedule } from '../../../../src/engine/search/fault-schedule.ts';
import { reproduceAttempts } from '../../../../src/engine/search/search-loop.ts';
import { type SearchOptions, search } from '../../../../src/engine/search/seeded-search.ts';

const { faults } = lockSearch({ key: 'k', services: ['store'], survivesRestart: true });
const never = new AbortController().signal;

function verdict(outcome: Verdict['outcome'], reason?: string): Verdict {
  return {
    type: 'verdict',
    index: 0,
    time: 0,
    outcome,
    ...(reason ? { reason } : {}),
    expected: false,
    sentence: text('A and B both held it.', 'A 和 B 同时持有它。'),
    operations: [],
  };
}

/** Returns options for a search whose runs finish immediately. */
function options(tryOut: (schedule: Schedule) => Verdict, more: Partial<SearchOptions> = {}): SearchOptions {
  return {
    faults,
    seed: 1,
    budget: 60_000,
    signal: never,
    progress: () => {},
    room: { width: 1, widened: () => new Promise(() => {}) },
    tryOut: async (s) => tryOut(s),
    ...more,
  };
}

const freezes = ({ faults: all }: Schedule): boolean => all.some(({ kind }) => kind === 'freeze');

describe('the search loop', () => {
  it('runs interleavings alongside the fault-free run, and tests every injection point even if an interleaving fails', async () => {
    const order: Schedule = { seed: 1, faults: [], order: [0, 1] };
    const from = { when: 'start', process: 'A', nth: 1 } as const;
    const points = ['A', 'B', 'C'].map((target): Schedule => ({ seed: 1, faults: [{ kind: 'kill', target, from }] }));
    const faultFree = Promise.withResolvers<Verdict>();
    const tried: Schedule[] = [];
    const found = await search(
      options(() => verdict('holds'), {
        room: { width: 2, widened: () => new Promise(() => {}) },
        rounds: [() => points],
        orders: () => [order],
        async tryOut(schedule) {
          if (tried.push(schedule) === 1) return faultFree.promise;
          setImmediate(() => faultFree.resolve(verdict('holds')));
          return verdict(schedule.order || schedule.faults[0]?.target === 'C' ? 'violated' : 'holds');
        },
      }),
    );
    assert.deepEqual(tried.slice(1, 5), [order, ...points]);
    assert.equal(found.found && found.schedule, points[2]);
  });

  it('runs every interleaving after the time limit only if the extent is whole or complete', async () => {
    const orders = (): Schedule[] => [
      { seed: 1, faults: [], order: [0, 1] },
      { seed: 1, faults: [], order: [1, 0] },
    ];
    for (const [extent, tries] of [
      [undefined, 1],
      ['whole', 3],
    ] as const) {
      assert.equal((await search(options(() => verdict('holds'), { budget: 0, orders, extent }))).tries, tries);
    }
  });

  describe('with several rounds', () => {
    const from = { when: 'start', process: 'A', nth: 1 } as const;
    const round = (...targets: string[]): Schedule[] =>
      targets.map((target) => ({ seed: 1, faults: [{ kind: 'kill', target, from }] }));
    const [first, second] = [round('A', 'B', 'C'), round('D', 'E')];

    /**
     * Runs a search and returns a log. The log lists the fault targets in the order the runs finished, and ends with
     * whether a failure was found. A '|' marks the point at which the search requested the second round.
     */
    async function runRounds(more: Partial<SearchOptions>, breaks = ''): Promise<string> {
      const log: string[] = [];
      const outcome = await search(
        options(() => verdict('holds'), {
          room: { width: 2, widened: () => new Promise(() => {}) },
          rounds: [() => first, () => (log.push('|') ? second : [])],
          async tryOut({ faults: [fault] }) {
            await new Promise(setImmediate);
            log.push(fault?.target ?? '-');
            return verdict(fault?.target === breaks ? 'violated' : 'holds');
          },
          ...more,
        }),
      );
      return `${log.join('')} ${outcome.found}`;
    }

    it('requests a round only after the previous one ends, and skips random schedules in a brief search', async () => {
      assert.equal(await runRounds({ extent: 'brief' }), '-ABC|DE false');
    });

    it('stops a brief search at the first failure, without reproducing it', async () => {
      assert.match(await runRounds({ extent: 'brief' }, 'A'), /^-AB? true$/);
    });

    const related = (): Partial<SearchOptions> => ({
      room: { width: 1, widened: () => new Promise(() => {}) },
      isRelated: (_failed, other) => other === first[2],
    });

    it('runs only the related schedules after a failure', async () => {
      assert.match(await runRounds(related(), 'A'), /^-AC[-A]+ true$/);
    });

    it('resumes the round if the failure cannot be reproduced', async () => {
      let log = '';
      const tryOut = ({ faults: [fault] }: Schedule): Verdict => {
        log += fault?.target ?? '';
        return verdict(log === 'A' || fault?.target === 'E' ? 'violated' : 'holds');
      };
      const outcome = await search(options(tryOut, { ...related(), rounds: [() => first, () => second] }));
      assert.match(log, /^ACA+BDE+$/);
      assert.equal(outcome.found && outcome.schedule, second[1]);
    });

    it('continues past the time limit only if the extent is whole or complete', async () => {
      assert.equal(await runRounds({ budget: 0 }), '-| false');
      assert.equal(await runRounds({ budget: 0, extent: 'whole' }), '-ABC|DE false');
      assert.equal(await runRounds({ budget: 0, extent: 'whole' }), '-ABC|DE false');
    });

    it('ends a systematic search after the last round, whatever the time limit', async () => {
      for (const budget of [0, 60_000]) {
        assert.equal(await runRounds({ budget, extent: 'systematic', maxRuns: 20 }), '-ABC|DE false');
      }
    });
  });

  it('stops at the first failing schedule and shrinks it to the faults that cause the failure', async () => {
    for (let seed = 0; seed < 50; seed++) {
      let before = 0;
      const found = await search(
        options(
          (schedule) => {
            if (freezes(schedule)) return verdict('violated');
            before++;
            return verdict('holds');
          },
          { seed },
        ),
      );
      assert.ok(found.found && freezes(found.schedule));
      assert.deepEqual(
        found.shrunk.faults.map(({ kind }) => kind),
        ['freeze'],
      );
      assert.equal(found.shrunk.seed, found.schedule.seed);
      assert.ok(found.tries <= before + 1);
    }
  });

  it('starts with a fault-free run, and has nothing to shrink if that run fails', async () => {
    const found = await search(options(() => verdict('violated')));
    assert.ok(found.found);
    assert.deepEqual([found.tries, found.schedule.faults, found.shrunk.faults], [1, [], []]);
  });

  it('retries a smaller schedule, because real runs depend on timing', async () => {
    const attempts = new Map<string, number>();
    let shrinks = false;
    const found = await search(
      options((schedule) => {
        const name = JSON.stringify(schedule.faults);
        attempts.set(name, (attempts.get(name) ?? 0) + 1);
        if (!freezes(schedule)) return verdict('holds');
        shrinks ||= schedule.faults.length > 2;
        // Simulate a flaky failure. The full schedule fails immediately, but a shrunk schedule passes until the last
        // attempt to reproduce the failure.
        const again = shrinks && (attempts.get(name) ?? 0) >= reproduceAttempts;
        return verdict(schedule.faults.length > 2 || again ? 'violated' : 'holds');
      }),
    );
    assert.ok(found.found);
    assert.equal(found.shrunk.faults.length, 1);
    assert.equal(attempts.get(JSON.stringify(found.shrunk.faults)), reproduceAttempts + 2);
  });

  it('prefers a reproducible failure to a one-off failure', async () => {
    let chance: string | undefined;
    const found = await search(
      options((schedule) => {
        const name = JSON.stringify(schedule.faults);
        if (freezes(schedule)) return verdict('violated');
        if (schedule.faults.length === 0 || chance !== undefined) return verdict('holds');
        chance = name;
        return verdict('violated');
      }),
    );
    assert.ok(found.found && chance !== undefined);
    assert.ok(freezes(found.shrunk));
  });

  it('returns a one-off failure if it finds no other', async () => {
    let broke = false;
    const found = await search(
      options(
        () => {
          if (broke) return verdict('holds');
          broke = true;
          return verdict('violated');
        },
        { budget: 20 },
      ),
    );
    assert.ok(found.found);
    assert.equal(found.tries, 1);
  });

  it('by default runs every planned schedule, even after a failure, before any random schedule', async () => {
    const inject = (target: string): Schedule => ({
      seed: 1,
      faults: [{ kind: 'kill', target, from: { when: 'begins', process: target, operation: 'acquire', nth: 1 } }],
    });
    const first = ['A', 'B', 'C'].map(inject);
    for (const breaking of [first[1], undefined]) {
      const tried: Schedule[] = [];
      const result = await search(
        options(
          (schedule) => {
            tried.push(schedule);
            return verdict(schedule.faults === breaking?.faults ? 'violated' : 'holds');
          },
          { rounds: [() => first], maxRuns: 6 },
        ),
      );
      assert.deepEqual(tried[0]?.faults, []);
      assert.deepEqual(tried.slice(1, 4), first);
      assert.equal(result.found, breaking !== undefined);
      if (result.found) assert.deepEqual([result.tries, result.schedule], [3, breaking]);
      else assert.ok(tried.length === 6 && !first.includes(tried[4] as Schedule));
    }
  });

  it('stops at the time limit and reports the number of runs', async () => {
    let tried = 0;
    const result = await search(
      options(
        () => {
          tried++;
          return verdict('holds');
        },
        { budget: 20 },
      ),
    );
    assert.ok(!result.found && result.ms >= 20);
    assert.equal(result.tries, tried);
  });

  it('stops at the schedule limit and still reports a one-off failure', async () => {
    for (const breaksAt of [3, undefined]) {
      let tried = 0;
      const result = await search(options(() => verdict(++tried === breaksAt ? 'violated' : 'holds'), { maxRuns: 7 }));
      assert.equal(result.found, breaksAt !== undefined);
      assert.equal(result.tries, breaksAt ?? 7);
      if (!result.found) assert.equal(tried, 7);
    }
  });

  it('reports the run count and the next schedule before each run', async () => {
    const messages: string[] = [];
    await search(
      options(() => verdict(messages.length > 3 ? 'violated' : 'holds'), { progress: ({ en }) => messages.push(en) }),
    );
    assert.equal(messages[0], 'Testing: Run without faults.');
    assert.match(messages[1] ?? '', /^No failure after 1 run\. Testing: [A-Z].+\.$/);
    assert.match(messages[3] ?? '', /^No failure after 3 runs/);
  });

  it("rejects with the signal's abort reason", async () => {
    const abort = new AbortController();
    const reason = new Error('enough');
    let tried = 0;
    const searching = search(
      options(
        () => {
          if (++tried === 3) abort.abort(reason);
          return verdict('holds');
        },
        { signal: abort.signal },
      ),
    );
    await assert.rejects(searching, (error) => error === reason);
    assert.equal(tried, 3);
  });

  it('stops if the code cannot run or a server is down', async () => {
    for (const reason of ['does-not-compile', 'does-not-fit', 'service-down', 'bug']) {
      await assert.rejects(
        search(options(() => verdict('aborted', reason))),
        (error) => error instanceof HumanError && error.code === reason,
      );
    }
  });

  it('counts an abort as a failure only if the code caused it, and never counts an inconclusive run', () => {
    for (const reason of ['threw', 'hung', 'ended-early', 'flooded', 'out-of-memory']) {
      assert.ok(isFailure(verdict('aborted', reason)), reason);
    }
    for (const reason of ['timeout', 'cancelled', 'scene-stuck', 'service-down']) {
      assert.ok(!isFailure(verdict('aborted', reason)), reason);
    }
    assert.ok(!isFailure(verdict('holds')) && !isFailure(verdict('unknown')));
  });
});

import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { HistoryEvent } from '../../../../../src/common/protocol/history.ts';
import type { Exclusion } from '../../../../../src/engine/checkers/locks/model/hold-intervals.ts';
import { analyzeHolds } from '../../../../../src/engine/checkers/locks/model/hold-intervals.ts';
import { judgeSlowly } from '../support/exclusion-oracle.ts';
import { assertDetected, loadMutant } from '../support/load-mutant.ts';
import { key, smallHistory } from '../support/random-lock-histories.ts';

type Checker = typeof analyzeHolds;

const file = import.meta.resolve('../../../../../src/engine/checkers/locks/model/hold-intervals.ts');
const runs = { numRuns: 2_500, seed: 42 };

/**
 * Returns whether the checker agrees with the oracle. The checker must report the earliest overlap between two
 * different processes. If several overlaps start at the same time, the checker must report the shortest.
 */
function agrees(check: Checker, events: readonly HistoryEvent[]): boolean {
  const fast: Exclusion = check(events, key);
  const slow = judgeSlowly(events, key);
  const found = fast.violation;
  if (found === undefined) return !slow.violated;
  if (!slow.violated || found.first.process === found.second.process) return false;
  if (found.from !== Math.max(found.first.from, found.second.from)) return false;
  if (found.to !== Math.min(found.first.to, found.second.to)) return false;
  return found.from === slow.first?.from && found.to - found.from === slow.first.shortest;
}

describe('analyzeHolds', () => {
  it(`matches the oracle on ${runs.numRuns} random histories, with each outcome in at least a fifth of them`, () => {
    let violated = 0;
    fc.assert(
      fc.property(smallHistory, (events) => {
        if (judgeSlowly(events, key).violated) violated++;
        return agrees(analyzeHolds, events);
      }),
      runs,
    );
    assert.ok(violated > runs.numRuns / 5 && violated < (runs.numRuns * 4) / 5, `${violated} were violations`);
  });

  it('finds the same overlap when all times are scaled', () => {
    const slower = fc.tuple(smallHistory, fc.integer({ min: 1, max: 5 }));
    fc.assert(
      fc.property(slower, ([events, scale]) => {
        const scaled = events.map((event) => stretch(event, scale));
        const [was, is] = [analyzeHolds(events, key).violation, analyzeHolds(scaled, key).violation];
        assert.equal(is?.from, was && was.from * scale);
        assert.equal(is?.to, was && was.to * scale);
      }),
      { numRuns: 300, seed: 7 },
    );
  });

  const bugs: [string, string, string][] = [
    ['treats an unknown outcome as a success', "if (event.type !== 'ok') break;", "if (event.type === 'fail') break;"],
    [
      'ignores lease expiration',
      'acquired.lease ? acquired.lease.from + acquired.lease.length :',
      'acquired.lease ? Number.POSITIVE_INFINITY :',
    ],
    [
      'times the lease from the response',
      'acquired.lease.from + acquired.lease.length',
      'acquired.time + acquired.lease.length',
    ],
    ['treats adjacent holds as overlapping', 'competing.to > hold.from) return', 'competing.to >= hold.from) return'],
    ['ignores a kill', "if (event.phase === 'begin') endProcess(ownerOf(event.target), event.time);", 'if (false);'],
    ['ignores an exit', "if (event.phase === 'exit') endProcess(ownerOf(event.of), event.time);", 'if (false);'],
    ['ignores a release', "endHolds(ownerOf(event.process), event.time, 'release');", ''],
    ['lets a crashed process hold the lock', 'if (owner.diedAt < hold.to)', 'if (false)'],
    ['ignores a restart', "else if (event.phase === 'start')", 'else if (false)'],
    ['mixes up keys', 'if (event.key !== key) break;', ''],
    [
      'treats a reentrant acquire as a second holder',
      'longest?.process === hold.process ? longestOfOthers : longest',
      'longest',
    ],
    ['compares with the latest hold only', 'if (longest === undefined || hold.to > longest.to) {', 'if (true) {'],
    ['reports the longest overlap', 'sort((a, b) => a.to - b.to)', 'sort((a, b) => b.to - a.to)'],
  ];
  for (const [name, original, bug] of bugs) {
    it(`detects a mutant that ${name}`, async () => {
      const mutant = await loadMutant<
        typeof import('../../../../../src/engine/checkers/locks/model/hold-intervals.ts')
      >(file, original, bug);
      const result = fc.check(
        fc.property(smallHistory, (events) => agrees(mutant.analyzeHolds, events)),
        runs,
      );
      assertDetected(result);
    });
  }
});

/** Multiplies an event's time and lease by a factor. */
function stretch(event: HistoryEvent, by: number): HistoryEvent {
  const slowed = { ...event, time: event.time * by };
  if (slowed.type !== 'ok' || slowed.lease === undefined) return slowed;
  return { ...slowed, lease: { from: slowed.lease.from * by, length: slowed.lease.length * by } };
}

import assert from 'node:assert/strict';
import type { Verdict } from '../../../src/common/protocol/history.ts';
import { retryInfrastructureFailures } from '../../support/labs/infrastructure-retry.ts';

const passed = { outcome: 'holds', expected: true } as const;
const aborted = (reason: string) => ({ outcome: 'aborted', reason }) as const;

/**
 * Applies the retry policy to a stub run. The stub returns one of `verdicts` per attempt, in order. Once the list is
 * exhausted, the stub returns a passing verdict.
 */
async function attempt(...verdicts: Pick<Verdict, 'outcome' | 'reason'>[]) {
  const reports: string[] = [];
  let attempts = 0;
  const { verdict } = await retryInfrastructureFailures(
    async () => ({ verdict: verdicts[attempts++] ?? passed, file: `${attempts}.jsonl` }),
    (line) => reports.push(line),
  );
  return { verdict, attempts, reports };
}

describe('retrying a run', () => {
  const reasons = ['timeout', 'hung', 'threw', 'scene-stuck', 'operation-failed', 'service-down', 'cancelled'];
  for (const verdict of [{ outcome: 'violated' }, { outcome: 'unknown' }, ...reasons.map(aborted)] as const) {
    it(`does not retry ${Object.values(verdict).join(': ')}, although the next attempt would pass`, async () => {
      assert.deepEqual(await attempt(verdict), { verdict, attempts: 1, reports: [] });
    });
  }

  for (const reason of ['starved', 'observer-disconnected']) {
    it(`retries ${reason} and reports the discarded history`, async () => {
      const { verdict, reports } = await attempt(aborted(reason));
      assert.equal(verdict, passed);
      assert.equal(reports.length, 1);
      assert.match(reports.join(), new RegExp(`${reason}.*1\\.jsonl`));
    });
  }

  it('returns a violation that follows an infrastructure failure', async () => {
    assert.equal((await attempt(aborted('starved'), { outcome: 'violated' })).verdict.outcome, 'violated');
  });

  it('returns the infrastructure failure after three attempts', async () => {
    const { verdict, attempts } = await attempt(...Array(4).fill(aborted('starved')));
    assert.deepEqual({ verdict, attempts }, { verdict: aborted('starved'), attempts: 3 });
  });
});

import assert from 'node:assert/strict';
import { text } from '../../../../src/common/text/text.ts';
import { isExpected, type Lab, type Scene } from '../../../../src/course/lab.ts';
import type { RunChoice } from '../../../../src/course/session/choices.ts';
import type { LabSession } from '../../../../src/course/session/lab-session.ts';
import type { SavedRun } from '../../../../src/course/session/run-presenter.ts';
import type { Claim } from '../../../../src/course/verification/claim.ts';
import { verifyLab } from '../../../../src/course/verification/verify-lab.ts';
import { clients } from '../../../../src/engine/processes/process-spec.ts';
import { redisLockInfo } from '../../../support/panel/panel-views.ts';

const scene: Scene = {
  id: 'only',
  processes: clients('lock', 'A'),
  watch: [],
  expect: { naive: 'violated' },
  run: () => Promise.reject(new Error('the scene must not run in this test')),
  check: () => assert.fail('the checker must not run in this test'),
};
const lab: Lab = {
  id: 'lab',
  track: 'locks',
  services: [],
  clients: [{ id: 'naive', title: text('naive', '朴素写法'), file: 'naive.ts' }],
  exercise: { file: 'exercise.ts', solution: 'solution.ts' },
  scenes: [scene],
};

type StubResult = { readonly outcome: SavedRun['verdict']['outcome']; readonly reason?: string };

/** Verifies the lab with stubbed run outcomes, and returns whether each claim was proven or was inconclusive. */
async function claimsOf(
  result: (choice: RunChoice) => StubResult,
  info = redisLockInfo,
): Promise<Map<string, boolean | 'inconclusive'>> {
  let content = 'leftover data from another lab';
  const session: Pick<LabSession, 'open' | 'runInBackground' | 'search' | 'reset' | 'fingerprint'> = {
    open: async () => {},
    search: () => assert.fail('no search was requested'),
    reset: async () => {
      content = '';
    },
    fingerprint: async () => content,
    runInBackground: async (choice) => {
      const verdict = { ...result(choice), sentence: text('S.', '句。'), expected: true, operations: [] };
      return { verdict: { type: 'verdict', index: 0, time: 0, ...verdict }, file: '/history', duration: 1, output: [] };
    },
  };
  const claims: Claim[] = [];
  for await (const claim of verifyLab(lab, info, session, new AbortController().signal, 0)) claims.push(claim);
  return new Map(claims.map(({ claim, proven, inconclusive }) => [claim, inconclusive ? 'inconclusive' : proven]));
}

const good = ({ faultless, mine }: RunChoice): StubResult => ({
  outcome: faultless || mine?.endsWith('solution.ts') ? 'holds' : 'violated',
});

describe('lab verification', () => {
  it('neither proves nor refutes a claim whose run was starved', async () => {
    const claims = await claimsOf(() => ({ outcome: 'aborted', reason: 'starved' }));
    for (const claim of ['exercise', 'solution', 'outcome', 'cause'])
      assert.equal(claims.get(claim), 'inconclusive', claim);
  });

  it('proves every claim of a correct lab, even on previously used servers', async () => {
    const claims = await claimsOf(good);
    assert.deepEqual([...claims.values()], Array(6).fill(true));
  });

  for (const [what, without, proven] of [
    ['passes', { outcome: 'holds' }, true],
    ['is inconclusive', { outcome: 'unknown' }, true],
    ["gets stuck waiting for the fault's effect", { outcome: 'aborted', reason: 'scene-stuck' }, true],
    ['has a client that hangs', { outcome: 'aborted', reason: 'hung' }, true],
    ['still fails', { outcome: 'violated' }, false],
    ['is aborted because a server is down', { outcome: 'aborted', reason: 'service-down' }, false],
  ] as const) {
    it(`${proven ? 'confirms' : 'does not confirm'} the fault as the cause when the fault-free run ${what}`, async () => {
      const claims = await claimsOf((choice) => (choice.faultless ? without : good(choice)));
      assert.equal(claims.get('cause'), proven);
    });
  }

  for (const [what, result, proven] of [
    ['throws', { outcome: 'aborted', reason: 'threw' }, true],
    ['hangs', { outcome: 'aborted', reason: 'hung' }, true],
    ['does not compile', { outcome: 'aborted', reason: 'does-not-compile' }, false],
    ['does not match the required interface', { outcome: 'aborted', reason: 'does-not-fit' }, false],
    ['is inconclusive', { outcome: 'unknown' }, false],
  ] as const) {
    it(`${proven ? 'accepts' : 'rejects'} starter code that ${what}`, async () => {
      const claims = await claimsOf((choice) => (choice.mine?.endsWith('exercise.ts') ? result : good(choice)));
      assert.equal(claims.get('exercise'), proven);
    });
  }

  it('rejects a solution whose run is inconclusive', async () => {
    const claims = await claimsOf((choice) =>
      choice.mine?.endsWith('solution.ts') ? { outcome: 'unknown' } : good(choice),
    );
    assert.equal(claims.get('solution'), false);
  });

  it('rejects guides without hints', async () => {
    const claims = await claimsOf(good, { ...redisLockInfo, exercise: { ...redisLockInfo.exercise, hints: [] } });
    assert.equal(claims.get('guides'), false);
  });
});

describe('the expected outcome of a run', () => {
  it('is the declared outcome for a lab client, a pass for other code, and no violation without faults', () => {
    assert.ok(isExpected(scene, { client: 'naive' }, 'violated'));
    assert.ok(!isExpected(scene, { client: 'naive' }, 'holds'));
    assert.ok(isExpected(scene, { client: 'mine' }, 'holds'));
    assert.ok(!isExpected(scene, { client: 'naive', faultless: true }, 'violated'));
    assert.ok(isExpected(scene, { client: 'naive', faultless: true }, 'unknown'));
  });
});

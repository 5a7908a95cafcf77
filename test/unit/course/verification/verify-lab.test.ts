import assert from 'node:assert/strict';
import { isExpected, type Lab, type Scene } from '../../../../src/course/lab.ts';
import type { LabSession, RunChoice } from '../../../../src/course/session/lab-session.ts';
import type { SavedRun } from '../../../../src/course/session/run-presenter.ts';
import type { Claim } from '../../../../src/course/verification/claim.ts';
import { verifyLab } from '../../../../src/course/verification/verify-lab.ts';
import { clients } from '../../../../src/engine/processes/process-spec.ts';
import { text } from '../../../../src/protocol/text.ts';
import { redisLockInfo } from '../../../support/panel-views.ts';

const scene: Scene = {
  id: 'only',
  processes: clients('lock', 'A'),
  watch: [],
  expect: { naive: 'violated' },
  run: () => Promise.reject(new Error('is not played here')),
  check: () => assert.fail('is not judged here'),
};
const lab: Lab = {
  id: 'lab',
  track: 'locks',
  services: [],
  clients: [{ id: 'naive', title: text('naive', '朴素写法'), file: 'naive.ts' }],
  exercise: { file: 'exercise.ts', solution: 'solution.ts' },
  scenes: [scene],
};

type Came = { readonly outcome: SavedRun['verdict']['outcome']; readonly reason?: string };

/** What is said of a lab whose runs come to this. */
async function claimsOf(came: (choice: RunChoice) => Came, info = redisLockInfo): Promise<Map<string, boolean>> {
  let content = 'what another lab has left';
  const session: Pick<LabSession, 'open' | 'runInBackground' | 'search' | 'reset' | 'fingerprint'> = {
    open: async () => {},
    search: () => assert.fail('It was not asked for.'),
    reset: async () => {
      content = '';
    },
    fingerprint: async () => content,
    runInBackground: async (choice) => {
      const verdict = { ...came(choice), sentence: text('S.', '句。'), expected: true, operations: [] };
      return { verdict: { type: 'verdict', index: 0, time: 0, ...verdict }, file: '/history', duration: 1, output: [] };
    },
  };
  const claims: Claim[] = [];
  for await (const claim of verifyLab(lab, info, session, new AbortController().signal, 0)) claims.push(claim);
  return new Map(claims.map(({ claim, proven }) => [claim, proven]));
}

const good = ({ faultless, mine }: RunChoice): Came => ({
  outcome: faultless || mine?.endsWith('solution.ts') ? 'holds' : 'violated',
});

describe('a claim', () => {
  it('is proven where all is as it should be, also on servers that were used before', async () => {
    const claims = await claimsOf(good);
    assert.deepEqual([...claims.values()], Array(6).fill(true));
  });

  for (const [what, without, proven] of [
    ['nothing is violated', { outcome: 'holds' }, true],
    ['there was nothing to judge', { outcome: 'unknown' }, true],
    ['the scene waits in vain for what the fault would have done', { outcome: 'aborted', reason: 'scene-stuck' }, true],
    ['a client never comes to its end', { outcome: 'aborted', reason: 'hung' }, true],
    ['it is violated all the same', { outcome: 'violated' }, false],
    ['a server was down', { outcome: 'aborted', reason: 'service-down' }, false],
  ] as const) {
    it(`of a fault as the cause is ${proven ? 'proven' : 'refuted'} where without it ${what}`, async () => {
      const claims = await claimsOf((choice) => (choice.faultless ? without : good(choice)));
      assert.equal(claims.get('cause'), proven);
    });
  }

  for (const [what, came, proven] of [
    ['throws', { outcome: 'aborted', reason: 'threw' }, true],
    ['does not end', { outcome: 'aborted', reason: 'hung' }, true],
    ['does not compile', { outcome: 'aborted', reason: 'does-not-compile' }, false],
    ['has no such shape', { outcome: 'aborted', reason: 'does-not-fit' }, false],
    ['shows nothing', { outcome: 'unknown' }, false],
  ] as const) {
    it(`of an exercise is ${proven ? 'proven' : 'refuted'} where it ${what}`, async () => {
      const claims = await claimsOf((choice) => (choice.mine?.endsWith('exercise.ts') ? came : good(choice)));
      assert.equal(claims.get('exercise'), proven);
    });
  }

  it('of a solution is refuted where nothing was proven', async () => {
    const claims = await claimsOf((choice) =>
      choice.mine?.endsWith('solution.ts') ? { outcome: 'unknown' } : good(choice),
    );
    assert.equal(claims.get('solution'), false);
  });

  it('of guides is refuted where there is no hint', async () => {
    const claims = await claimsOf(good, { ...redisLockInfo, exercise: { ...redisLockInfo.exercise, hints: [] } });
    assert.equal(claims.get('guides'), false);
  });
});

describe('what a lab says of a run', () => {
  it('is its claim of the client, that other code holds, and without faults that nothing is violated', () => {
    assert.ok(isExpected(scene, { client: 'naive' }, 'violated'));
    assert.ok(!isExpected(scene, { client: 'naive' }, 'holds'));
    assert.ok(isExpected(scene, { client: 'mine' }, 'holds'));
    assert.ok(!isExpected(scene, { client: 'naive', faultless: true }, 'violated'));
    assert.ok(isExpected(scene, { client: 'naive', faultless: true }, 'unknown'));
  });
});

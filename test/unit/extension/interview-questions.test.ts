import assert from 'node:assert/strict';
import { nextQuestion } from '../../../src/common/protocol/interview-questions.ts';
import { text } from '../../../src/common/protocol/text.ts';
import { WindowSession } from '../../../src/extension/labs/window-session.ts';
import { redisLockInfo, viewOf } from '../../support/panel-views.ts';

describe('choosing an interview question', () => {
  const card = { question: text('Why?', '为什么？'), answer: text('Because.', '因为。'), next: [] };
  const labs = ['a', 'b', 'c'].map((id) => ({ ...redisLockInfo, id, card }));

  it('cycles through the visited labs, unless a lab is specified', () => {
    assert.equal(nextQuestion(labs, [], {}), null);
    assert.partialDeepStrictEqual(nextQuestion(labs, ['b'], {}), { lab: 'b', hasNext: false });
    assert.deepEqual(
      ['a', 'c'].map((previous) => nextQuestion(labs, ['a', 'c'], { previous })?.lab),
      ['c', 'a'],
    );
    assert.partialDeepStrictEqual(nextQuestion(labs, ['a'], { wanted: 'b' }), { lab: 'b', hasNext: true });
  });

  it('counts a lab as visited once it is started, also in later windows', () => {
    let saved = {};
    const session = new WindowSession({}, (results) => {
      saved = results;
    });
    session.choose({ lab: redisLockInfo });
    assert.deepEqual(session.visitedLabs, []);
    session.receive({ type: 'snapshot', seq: 0, now: -1, view: viewOf(undefined) });
    assert.deepEqual(new WindowSession(saved).visitedLabs, ['redis-lock']);
  });
});

import assert from 'node:assert/strict';
import { nextQuestion } from '../../../src/common/course/interview-questions.ts';
import { reviewList } from '../../../src/common/course/review-list.ts';
import { text } from '../../../src/common/text/text.ts';
import { WindowSession } from '../../../src/extension/labs/window-session.ts';
import { redisLockInfo, viewOf } from '../../support/panel/panel-views.ts';

describe('choosing an interview question', () => {
  const card = { question: text('Why?', '为什么？'), answer: text('Because.', '因为。'), next: [] };
  const labs = ['a', 'b', 'c'].map((id) => ({ ...redisLockInfo, id, card }));

  it('cycles through the visited labs, unless a lab is specified', () => {
    const none = { labs: {} };
    assert.equal(nextQuestion(labs, [], none, {}).question, null);
    assert.partialDeepStrictEqual(nextQuestion(labs, ['b'], none, {}).question, { lab: 'b', hasNext: false });
    const first = nextQuestion(labs, ['a', 'c'], none, { wanted: 'a' });
    const second = nextQuestion(labs, ['a', 'c'], none, first);
    assert.deepEqual(
      [second, nextQuestion(labs, ['a', 'c'], none, second)].map(({ question }) => question?.lab),
      ['c', 'a'],
    );
    assert.partialDeepStrictEqual(nextQuestion(labs, ['a'], none, { wanted: 'b' }).question, {
      lab: 'b',
      hasNext: true,
    });
  });

  it('asks cards to review and wrong predictions first, and known cards last', () => {
    const lesson = { setup: card.answer, question: card.question };
    const taught = labs.map((lab) => ({ ...lab, scenes: lab.scenes.map((scene) => ({ ...scene, lesson })) }));
    const wrong = { chosen: 0, answer: 1 };
    const predictions = { crash: wrong, removed: wrong, 'lost-reply': { chosen: 0 } };
    const learning = { labs: { a: { card: 'known' }, b: {}, c: { card: 'review', cardAnswer: 'Mine.', predictions } } };
    let state = nextQuestion(taught, [], learning, {});
    assert.partialDeepStrictEqual(state, { draft: 'Mine.', mark: 'review' });
    for (let i = 0; i < 3; i++) state = nextQuestion(taught, [], learning, state);
    assert.deepEqual(state.asked, ['c/', 'c/crash', 'b/', 'a/']);
    assert.equal(reviewList(taught, learning).length, 2);
    wrong.chosen = 1;
    assert.equal(reviewList(taught, learning).length, 1);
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

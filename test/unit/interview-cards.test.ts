/** Tests the labs' interview cards and the page that is generated from them. */
import assert from 'node:assert/strict';
import { nextQuestion, questionsPage } from '../../src/common/course/interview-questions.ts';
import { cardKey, cardsOf } from '../../src/common/course/lab-cards.ts';
import { reviewList } from '../../src/common/course/review-list.ts';
import { catalogueOf } from '../../src/course/catalogue.ts';
import { labs } from '../../src/labs/index.ts';

const catalogue = await catalogueOf(labs);
const cards = catalogue.flatMap((lab) => cardsOf(lab).map((card) => ({ id: cardKey(lab.id, card), card })));

describe('interview cards', () => {
  it('exist for every lab', () => {
    for (const { id, card } of catalogue) assert.ok(card, id);
  });

  it('say that their scenes do not run the system in the question', () => {
    const related = cards.filter(({ id }) => /#(kafka|seata|reentrant)/.test(id));
    assert.equal(related.length, 5);
    for (const { card } of related) {
      assert.match(card.sceneNote?.en ?? '', /do not run/);
      assert.ok(questionsPage(catalogue, 'zh-cn').includes(`${card.answer['zh-cn']}\n\n> 关联场景没有运行`));
    }
  });

  it('keep separate marks and answers within a lab', () => {
    const stored = {
      saga: { card: 'known', cardAnswer: 'Main' },
      'saga#seata-at': { card: 'review', cardAnswer: 'AT' },
    };
    const learning = { labs: stored };
    assert.deepEqual(
      reviewList(catalogue, learning).map(({ card }) => card?.id),
      ['seata-at'],
    );
    const first = nextQuestion(catalogue, [], learning, {});
    assert.partialDeepStrictEqual(first, { mark: 'review', draft: 'AT' });
    assert.partialDeepStrictEqual(nextQuestion(catalogue, [], learning, first), { mark: 'known', draft: 'Main' });
    assert.equal(nextQuestion(catalogue, [], learning, { wanted: 'saga' }).draft, 'Main');
    assert.equal(nextQuestion(catalogue, [], learning, { ...first, wanted: 'saga', cardId: 'seata-at' }).draft, 'AT');
  });

  for (const { id, card } of cards) {
    it(`${id}: has three follow-up questions, each linked to an existing scene and client`, () => {
      const { next } = card;
      assert.equal(next.length, 3);
      for (const { lab, scene, client } of next) {
        const linked = labs.find((one) => one.id === lab)?.scenes.find((one) => one.id === scene);
        assert.ok(linked, `${lab} has no scene ${scene}`);
        assert.ok(client in linked.expect, `${lab} has no expected outcome for ${client} in ${scene}`);
      }
      assert.equal(new Set(next.map((one) => `${one.lab}/${one.scene}/${one.client}`)).size, 3);
    });

    it(`${id}: has an answer that takes about half a minute to say`, () => {
      const { en, 'zh-cn': zh } = card.answer;
      const size = { words: en.split(/\s+/).length, characters: zh.length };
      assert.ok(size.words > 40 && size.words <= 90, `${size.words} words`);
      assert.ok(size.characters > 80 && size.characters <= 160, `${size.characters} characters`);
    });
  }

  it('all appear on one page, which refers to scenes by title', () => {
    for (const language of ['en', 'zh-cn'] as const) {
      const page = questionsPage(catalogue, language);
      for (const { card, id } of cards) {
        assert.ok(page.includes(`### ${card?.question[language]}\n\n${card?.answer[language]}`), id);
      }
      assert.doesNotMatch(page, /undefined| · ( ·|\*)/);
    }
    const failover = questionsPage(catalogue, 'zh-cn')
      .split('\n')
      .find((line) => line.includes('加了 WAIT，是不是'));
    assert.match(failover ?? '', /\*Redis 主从切换 · 确认过，还是丢了 · 加 WAIT\*$/);
  });

  it('are optional, and the page omits a lab without a card', () => {
    const [first, second] = catalogue;
    assert.ok(first?.card && second?.card);
    const { card, ...without } = first;
    const page = questionsPage([without, second], 'en');
    assert.ok(!page.includes(card.question.en) && page.includes(second.card.question.en));
  });
});

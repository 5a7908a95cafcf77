/** Tests the labs' interview cards and the page that is generated from them. */
import assert from 'node:assert/strict';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import { questionsPage } from '../../src/common/protocol/interview-questions.ts';
import { catalogueOf } from '../../src/course/catalogue.ts';
import { labs } from '../../src/labs/index.ts';

describe('interview cards', () => {
  let catalogue: readonly LabInfo[];

  before(async () => {
    catalogue = await catalogueOf(labs);
  });

  for (const { id } of labs) {
    it(`${id}: has three follow-up questions, each linked to an existing scene and client`, () => {
      const next = catalogue.find((lab) => lab.id === id)?.card?.next ?? [];
      assert.equal(next.length, 3);
      for (const { lab, scene, client } of next) {
        const linked = labs.find((one) => one.id === lab)?.scenes.find((one) => one.id === scene);
        assert.ok(linked, `${lab} has no scene ${scene}`);
        assert.ok(client in linked.expect, `${lab} has no expected outcome for ${client} in ${scene}`);
      }
      assert.equal(new Set(next.map((one) => `${one.lab}/${one.scene}/${one.client}`)).size, 3);
    });

    it(`${id}: has an answer that takes about half a minute to say`, () => {
      const { en = '', 'zh-cn': zh = '' } = catalogue.find((lab) => lab.id === id)?.card?.answer ?? {};
      const size = { words: en.split(/\s+/).length, characters: zh.length };
      assert.ok(size.words > 40 && size.words <= 90, `${size.words} words`);
      assert.ok(size.characters > 80 && size.characters <= 160, `${size.characters} characters`);
    });
  }

  it('all appear on one page, which refers to scenes by title', () => {
    for (const language of ['en', 'zh-cn'] as const) {
      const page = questionsPage(catalogue, language);
      for (const { card, title } of catalogue) {
        assert.ok(page.includes(`### ${card?.question[language]}\n\n${card?.answer[language]}`), title.en);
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

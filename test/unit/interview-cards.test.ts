/** The interview cards of the labs, and the page that they make. */
import assert from 'node:assert/strict';
import { catalogueOf } from '../../src/course/catalogue.ts';
import { labs } from '../../src/labs/index.ts';
import type { LabInfo } from '../../src/protocol/catalogue.ts';
import { questionsPage } from '../../src/protocol/interview-questions.ts';

describe('the interview cards', () => {
  let catalogue: readonly LabInfo[];

  before(async () => {
    catalogue = await catalogueOf(labs);
  });

  for (const { id } of labs) {
    it(`of ${id} has three questions that follow, each with a scene that a client of that lab plays`, () => {
      const next = catalogue.find((lab) => lab.id === id)?.card?.next ?? [];
      assert.equal(next.length, 3);
      for (const { lab, scene, client } of next) {
        const played = labs.find((one) => one.id === lab)?.scenes.find((one) => one.id === scene);
        assert.ok(played, `${lab} has no scene ${scene}`);
        assert.ok(client in played.expect, `${lab} says nothing of ${client} in ${scene}`);
      }
      assert.equal(new Set(next.map((one) => `${one.lab}/${one.scene}/${one.client}`)).size, 3);
    });

    it(`of ${id} is answered in about half a minute`, () => {
      const { en = '', 'zh-cn': zh = '' } = catalogue.find((lab) => lab.id === id)?.card?.answer ?? {};
      const said = { words: en.split(/\s+/).length, characters: zh.length };
      assert.ok(said.words > 40 && said.words <= 90, `${said.words} words`);
      assert.ok(said.characters > 80 && said.characters <= 160, `${said.characters} characters`);
    });
  }

  it('are one page that has them all, with the scenes by their titles', () => {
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

  it('leave out a lab that has none', () => {
    const [first, second] = catalogue;
    assert.ok(first?.card && second?.card);
    const { card, ...without } = first;
    const page = questionsPage([without, second], 'en');
    assert.ok(!page.includes(card.question.en) && page.includes(second.card.question.en));
  });
});

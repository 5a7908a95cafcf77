import assert from 'node:assert/strict';
import type { Interview } from '../../src/common/protocol/panel-messages.ts';
import { text } from '../../src/common/text/text.ts';
import { findingsOf } from '../support/panel/axe.ts';
import type { PanelUnderTest } from '../support/panel/panel-browser.ts';
import { redisLockInfo } from '../support/panel/panel-views.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const followUp = {
  question: text('What if the holder crashes?', '持有者宕机了怎么办？'),
  answer: text('The lease expires.', '租约会到期。'),
};
const card = {
  question: text('How do you implement a lock with Redis?', '如何用 Redis 实现锁？'),
  answer: text('Use `SET NX PX` with a token.', '使用 `SET NX PX` 和令牌。'),
  next: [{ ...followUp, lab: 'redis-lock', scene: 'crash', client: 'reference' }],
};
const question = { lab: 'redis-lock', title: redisLockInfo.title, card, hasNext: true };

describe('the interview card', () => {
  const open = onePanel();
  let shown: PanelUnderTest;
  const show = (more: Partial<Interview>): Promise<void> =>
    shown.send({ type: 'interview', interview: { question, draft: '', revealed: false, collapsed: false, ...more } });
  const actions = async (): Promise<string[]> =>
    (await shown.posted()).flatMap((one) => (one.type === 'interview' ? one.request.action : []));

  beforeEach(async () => {
    shown = await open();
  });
  afterEach(async () => shown.page.isClosed() || shown.send({ type: 'interview', interview: null }));

  it('keeps the typed answer until the question changes', async () => {
    const answer = shown.page.getByRole('textbox', { name: 'Your answer' });
    await show({ draft: '<b>SET</b>' });
    assert.equal(await answer.inputValue(), '<b>SET</b>');
    assert.equal(await shown.page.getByText('SET NX PX').count(), 0);
    await answer.fill('one\ntwo');
    await show({ draft: 'one', revealed: true });
    assert.equal(await answer.inputValue(), 'one\ntwo');
    await show({ question: { ...question, lab: 'redlock' } });
    assert.equal(await answer.inputValue(), '');
  });

  it('takes the focus for each new question, but only once', async () => {
    const focused = (): Promise<string> => shown.page.evaluate('host.focused()');
    const ask = { type: 'scroll', target: 'interview' } as const;
    await show({});
    await shown.send(ask);
    assert.equal(await focused(), 'Your answer');
    await shown.page.getByRole('button', { name: 'Next question' }).focus();
    await show({ revealed: true });
    assert.equal(await focused(), 'Next question');
    await show({ question: { ...question, card: undefined, review: 'review-abcd', setup: card.answer } });
    await shown.send(ask);
    assert.equal(await focused(), 'Review the code again');
  });

  it("gives a lab's second card its own answer, and keeps its note visible while a scene runs", async () => {
    const sceneNote = text('The scenes do not run Kafka.', '场景没有运行 Kafka。');
    const second = { ...question, card: { ...card, id: 'kafka', sceneNote } };
    await show({});
    await shown.page.getByRole('textbox').fill('First');
    await show({ question: second, revealed: true });
    assert.equal(await shown.page.getByRole('textbox').inputValue(), '');
    await shown.page.getByRole('link', { name: /^Run a Related Scene/ }).waitFor();
    await show({ question: second, revealed: true, collapsed: true });
    assert.match(await shown.page.locator('.interview').innerText(), /do not run Kafka/);
  });

  it('works with the keyboard, fits the panel and is readable in every theme', async () => {
    await show({ revealed: true });
    await shown.page.locator('.interview .fold').focus();
    for (let control = 0; control < 9; control++)
      for (const key of ['Enter', 'Tab']) await shown.page.keyboard.press(key);
    assert.deepEqual(await actions(), ['toggle', 'close', 'draft', 'reveal', 'next', 'known', 'review', 'demonstrate']);
    assert.deepEqual(await findingsOf(shown.page), []);
    await assertFits(shown, 'interview');
    await assertReadable(shown);
  });

  it('offers to retry a wrong prediction, and to go on while the card is collapsed', async () => {
    const missed = { ...question, card: undefined, scene: 'crash', setup: card.answer, prediction: followUp.question };
    await show({ question: missed });
    await shown.page.getByRole('button', { name: 'Predict again' }).click();
    await show({ question: missed, collapsed: true });
    await shown.page.getByRole('button', { name: 'Next question' }).click();
    assert.deepEqual(await actions(), ['retry', 'next']);
  });

  it('offers to start a lab if none has been visited', async () => {
    await show({ question: null });
    await shown.page.locator('.interview').getByRole('button', { name: 'Start a Lab' }).click();
    assert.deepEqual(await actions(), ['start']);
  });
});

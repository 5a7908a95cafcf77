import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { answerOf } from '../../src/common/course/lesson-steps.ts';
import { findingsOf } from '../support/panel/axe.ts';
import { recordedView } from '../support/panel/recorded-view.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

describe('a lesson in the panel', () => {
  const open = onePanel();
  const state = { type: 'learning', lab: 'tcc', preferred: 'java', language: 'java', requires: [], progress: {} };

  async function show(more, progress = {}) {
    const view = { ...(await recordedView('tcc/recorded/late-try')), ...more };
    const panel = await open({ width: 480 });
    await panel.snapshot(view);
    await panel.send({ ...state, progress });
    return { panel, view, lesson: view.lab.scenes[1].lesson };
  }

  for (const page of ['idea', 'question', 'fix', 'recap']) {
    it(`shows an accessible ${page} page instead of the run, while the servers start`, async () => {
      const { panel } = await show({ page, phase: 'starting' });
      assert.equal(await panel.page.locator('.verdict, .action-bar [disabled]').count(), 0);
      assert.deepEqual(await findingsOf(panel.page), []);
      await assertReadable(panel);
      await assertFits(panel, `lesson-${page}`);
    });
  }

  it("shows the fix in the learner's language, one link away from the production pattern", async () => {
    const { panel } = await show({ page: 'fix' });
    assert.match(await panel.page.locator('.diff').innerText(), /^recorded\.java:\d+.*\n\+/s);
    assert.match(await panel.page.locator('.fix').innerText(), /More is to come/);
    await panel.page.getByRole('link', { name: 'Production version' }).click();
    assert.equal((await panel.posted())[0].line.file, '../patterns/tcc-participant.ts');
  });

  it('says why a step is in TypeScript, and shows its fix in TypeScript too', async () => {
    const { panel } = await show({ page: 'fix' });
    const note = panel.page.locator('.language-note');
    assert.equal(await note.count(), 0);
    await panel.send({ ...state, preferred: 'python', language: 'python' });
    assert.match(await note.innerText(), /no Python version/);
    assert.match(await panel.page.locator('.diff').innerText(), /^recorded\.ts:\d+/);
    await panel.send({ ...state, language: 'typescript', failure: { en: 'No JDK.', 'zh-cn': '没有 JDK。' } });
    assert.match(await note.innerText(), /Java version cannot be built\. No JDK\./);
  });

  it('keeps the title neutral and the faulty lines unmarked until the scene has run', async () => {
    const { panel, view, lesson } = await show({ page: 'question' });
    const title = async () => (await panel.page.locator('#scene-title').innerText()).replace(/^2\s*/, '');
    const marked = async () => (await panel.allPosted()).findLast(({ type }) => type === 'follow')?.marks?.file;
    assert.deepEqual([await title(), await marked()], [lesson.title.en, undefined]);
    await panel.batch([{ type: 'standing', standing: { page: null } }]);
    assert.deepEqual([await title(), await marked()], [view.lab.scenes[1].title.en, 'tcc/recorded.ts']);
    await panel.batch([{ type: 'standing', standing: { page: 'question' } }]);
    const cleared = (await panel.allPosted()).findLast(({ type }) => type === 'follow');
    assert.deepEqual(cleared, { type: 'follow', line: null, by: 'run' }, 'a repeated question shows no line');
  });

  it('cites only the language of the displayed run after the learner has chosen another', async () => {
    const { panel } = await show({});
    assert.deepEqual(
      [...new Set((await panel.page.locator('main').innerText()).match(/\.(ts|java)(?=:\d)/g))],
      ['.ts'],
    );
  });

  it('does not let the second click of a double click skip the question', async () => {
    const { panel } = await show({ page: 'idea' });
    const { mouse } = panel.page;
    await panel.page.locator('.action-bar .next').click();
    await panel.batch([{ type: 'standing', standing: { page: 'question' } }]);
    for (const clickCount of [2, 1]) {
      await mouse.down({ clickCount });
      await mouse.up({ clickCount });
    }
    assert.deepEqual(
      (await panel.posted()).map(({ type }) => type),
      ['step', 'run'],
    );
  });

  it('gives no answer away in an exercise that is opened before the scenes', async () => {
    const { panel, view } = await show({ client: 'mine', run: null, results: [] });
    await panel.send({ type: 'exercise', lab: 'tcc', scenes: {}, hints: 0, solutionSeen: false });
    await panel.page.locator('.exercise').waitFor();
    const { scenes } = view.lab;
    const answers = [
      ...scenes.filter(({ lesson }) => lesson.title).map(({ title }) => title.en),
      scenes[1].text.en.replace(/[`*]/g, '').slice(0, 60),
      'Many fixes',
    ];
    const shown = async () => {
      const page = await panel.page.locator('main').innerText();
      return answers.filter((one) => page.includes(one));
    };
    assert.deepEqual(await shown(), []);
    await assertFits(panel, 'exercise-before-scenes');
    await panel.send(
      { type: 'hello', language: 'en' },
      { ...state, progress: { predictions: Object.fromEntries(scenes.map(({ id }) => [id, { chosen: 0 }])) } },
    );
    assert.deepEqual(await shown(), answers);
  });

  it('translates the way in which the servers run', async () => {
    const services = [{ id: 'redis', kind: 'redis', state: 'ready', version: '8', runtime: 'processes', address: '' }];
    const panel = await open({ language: 'zh-cn' });
    await panel.snapshot({ ...(await recordedView('redis-lock/naive/crash')), services });
    assert.match(await panel.page.locator('.services').innerText(), /· 本机进程$/);
  });

  it('claims nothing before the lab and the progress have loaded', async () => {
    assert.equal(await (await open()).page.locator('main').innerText(), 'Loading…');
    const { panel } = await show({ page: 'recap' });
    assert.equal(await panel.page.locator('.lesson-score').innerText(), '');
    await panel.send({ type: 'exercise', lab: 'tcc', scenes: {}, hints: 0, solutionSeen: false });
    assert.match(await panel.page.locator('.lesson-score').innerText(), /not solved/);
  });

  it('ends the transaction lessons with situations, and gives a reason after each choice', async () => {
    const panel = await open({ width: 480 });
    await panel.snapshot({ ...(await recordedView('best-effort-notification/naive/receiver-down')), page: 'recap' });
    const situation = (n) => panel.page.locator('.situations > li').nth(n);
    assert.equal(await panel.page.locator('.situations .answer-note').count(), 0);
    await situation(0).getByRole('button', { name: 'TCC' }).press('Enter');
    assert.match(await situation(0).locator('.answer-note').innerText(), /^A better fit: Saga\s+Each booking/);
    await situation(2).getByRole('button', { name: 'XA' }).press('Enter');
    assert.match(await situation(2).locator('.answer-note').innerText(), /^That fits: XA/);
    assert.deepEqual(await findingsOf(panel.page), []);
    await assertFits(panel, 'lesson-situations');
  });

  it('moves the focus from an answer to the next action', async () => {
    const { panel, lesson } = await show({ page: 'question' });
    const name = lesson.options[1].text.en.replaceAll('`', '');
    await panel.page.getByRole('button', { name, exact: true }).press('Enter');
    await panel.batch([{ type: 'standing', standing: { page: null } }]);
    await panel.page.keyboard.press('Enter');
    assert.deepEqual(await panel.posted(), [
      { type: 'predict', option: 1 },
      { type: 'step', lab: 'tcc', step: 'fix:late-try' },
    ]);
  });

  it('grades a prediction by the displayed run, and not at all if that run was aborted', async () => {
    const { panel, view, lesson } = await show({});
    const verdict = view.run.events.at(-1);
    const answer = answerOf(lesson, verdict);
    const note = panel.page.locator('.answer-note');
    assert.match(await note.innerText(), /^Why:/);
    for (const [chosen, expected] of [
      [(answer + 1) % 3, /^Not what you predicted/],
      [answer, /^You predicted it/],
    ]) {
      await panel.send({ ...state, progress: { predictions: { 'late-try': { chosen, answer } } } });
      assert.match(await note.innerText(), expected);
    }
    const events = view.run.events.with(-1, { ...verdict, outcome: 'aborted', expected: false });
    await panel.snapshot({ ...view, run: { ...view.run, events } });
    assert.equal(await note.innerText(), 'This run does not answer the question.');
    assert.equal(await panel.page.locator('.action-bar .next').innerText(), 'Run scene');
  });
});

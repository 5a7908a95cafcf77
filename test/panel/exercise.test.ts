import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import type { ExerciseResult } from '../../src/common/protocol/panel-messages.ts';
import type { View } from '../../src/common/protocol/panel-state.ts';
import { text } from '../../src/common/text/text.ts';
import { findingsOf } from '../support/panel/axe.ts';
import { redisLockInfo, viewOf } from '../support/panel/panel-views.ts';
import { wrongRelease } from '../support/panel/redis-lock-histories.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const hints = [
  text(
    '`DEL` removes the key no matter who set it. Check the owner first.',
    '`DEL` 不管 key 是谁设置的都会删除。请先检查持有者。',
  ),
  text(
    'A token, and **one** script:\n\n```ts\nconst token = randomBytes(20).toString("hex");\n\nawait redis.eval(script, 1, key, token); // <b>1</b>\n```\n\n`release` returns it.',
    '一个 token，加**一段**脚本：\n\n```ts\nconst token = randomBytes(20).toString("hex");\n```\n\n返回它的结果。',
  ),
  text('Check the key before you retry. <img src=x onerror=alert(1)>', '重试之前先检查 key。'),
];
const task = text('Write a lock.\n\n  acquire  Waits for <key>.', '写一把锁。');
const lab: LabInfo = { ...redisLockInfo, exercise: { ...redisLockInfo.exercise, hints, task } };
const results: View['results'] = [
  { scene: 'one-at-a-time', client: 'mine', outcome: 'holds', expected: true },
  { scene: 'wrong-release', client: 'mine', outcome: 'violated', expected: false },
  { scene: 'crash', client: 'naive', outcome: 'holds', expected: true },
];
const run = wrongRelease('naive');
const own = { header: { ...run.header, client: 'mine' }, events: run.events };
const mine = viewOf(own, { lab, client: 'mine', mine: '/w/distributed-lab/redis-lock.ts', results });
const progress = { type: 'exercise', lab: 'redis-lock', scenes: {}, hints: 0, solutionSeen: false } as const;
const saved = (outcome: ExerciseResult['outcome'], scenes: string[], stale = false): Record<string, ExerciseResult> =>
  Object.fromEntries(scenes.map((scene) => [scene, { outcome, stale }]));

const revision = 'redis-lock.ts@1';
const sceneIds = lab.scenes.map(({ id }) => id);
const latestPass = {
  ...results[0],
  scene: 'wrong-release',
  revision,
  file: `/runs/${own.header.run}.jsonl`,
  failure: '/runs/earlier.jsonl',
};
const passing = viewOf({ ...own, events: wrongRelease('reference').events }, { lab, results: [latestPass] });

describe('the exercise in the panel', () => {
  const open = onePanel();

  it("appears only when the learner's code is selected", async () => {
    const shown = await open();
    const { page } = shown;
    await shown.snapshot(viewOf(run, { lab }));
    assert.equal(await page.locator('.exercise').count(), 0);
    await page.getByRole('combobox').selectOption('mine');
    assert.deepEqual(await shown.posted(), [{ type: 'choose', client: 'mine' }]);
    await shown.batch([{ type: 'standing', standing: { client: 'mine' } }]);
    assert.match(await page.locator('.exercise .prose').innerText(), /all four scenes pass/);
    await page.getByText('Full task and rules').click();
    assert.equal(await page.locator('.exercise .task pre').innerText(), task.en);
  });

  it('shows untested scenes, which neither solve nor block the exercise', async () => {
    const shown = await open();
    const { page } = shown;
    const incomplete = { reason: 'fault-not-injected', note: text('No COMMIT.', '没有 COMMIT。') } as const;
    const events = wrongRelease('reference').events.map((event) =>
      event.type === 'verdict' ? { ...event, incomplete } : event,
    );
    const [scene = '', ...untested] = lab.scenes.map(({ id }) => id);
    const latest = { scene, client: 'mine', outcome: 'holds', expected: true, untested: true } as const;
    await shown.snapshot(viewOf({ ...own, events }, { lab, client: 'mine', results: [latest] }));
    await shown.send({ ...progress, results: saved('untested', untested) });
    await page.locator('.verdict.unknown').getByText('No COMMIT.').waitFor();
    await page.getByText('did not trigger the planned fault').waitFor();
    assert.equal(await page.locator('.passes .untested').count(), lab.scenes.length);
    const next = page.locator('.check-status.solved');
    assert.equal(await next.count(), 0);
    await shown.send({ ...progress, results: { ...saved('untested', sceneIds), ...saved('passed', ['break']) } });
    await next.waitFor();
  });

  it('posts the matching action for each button', async () => {
    const shown = await open();
    await shown.snapshot(mine);
    assert.equal(await shown.page.locator('.check-status').isVisible(), false, 'the progress has not loaded');
    await shown.send(progress);
    for (const name of ['Check My Code', 'redis-lock.ts', 'Hint', 'Solution', 'Mark as done']) {
      await shown.page.getByRole('button', { name, exact: true }).click();
    }
    assert.deepEqual(
      await shown.posted(),
      ['check', 'open', 'hint', 'solution', 'done'].map((action) => ({ type: 'exercise', action })),
    );
  });

  it('links to the lines that the search did not execute, for the searched file only', async () => {
    const shown = await open();
    const { page } = shown;
    const file = mine.mine ?? '';
    const counts = { executed: 20, total: 24 };
    const report = { lines: counts, branches: counts, files: [{ file, unexecuted: [7, 12, 13, 14], partial: [30] }] };
    const coverage = { mine: file, complete: true, report };
    await shown.snapshot(mine);
    await shown.send({ type: 'coverage', coverage });
    await page.getByText('The search executed 20 of 24 executable lines.').waitFor();
    await page.getByRole('group', { name: 'Never executed' }).getByRole('link').first().focus();
    for (const key of ['Enter', 'Tab', 'Enter', 'Tab', 'Enter']) await page.keyboard.press(key);
    assert.deepEqual(
      await shown.posted(),
      [7, 12, 30].map((line) => ({ type: 'goto', line: { file, line } })),
    );
    assert.deepEqual(await findingsOf(page), []);
    await shown.send({ type: 'coverage', coverage: { ...coverage, mine: '/w/distributed-lab/saga.ts' } });
    await page.locator('.code-coverage').waitFor({ state: 'detached' });
  });

  it("shows each scene's latest result, falling back to the saved progress", async () => {
    const shown = await open();
    await shown.snapshot(mine);
    const states = (): Promise<string[]> =>
      shown.page
        .locator('.passes .sign')
        .evaluateAll((signs) => signs.map((sign) => sign.getAttribute('aria-label') ?? ''));
    assert.deepEqual(await states(), ['passed', 'failed', 'not run yet', 'not run yet', 'not run yet']);
    await shown.send({
      ...progress,
      scenes: { 'lost-reply': 'marked' },
      results: saved('passed', ['wrong-release', 'crash']),
    });
    assert.deepEqual(await states(), ['passed', 'failed', 'passed', 'marked as done', 'not run yet']);
    assert.equal(await shown.page.locator('.solved').count(), 0);
    const passed = (scene: string): View['results'][number] => {
      return { scene, client: 'mine', outcome: 'holds', expected: true };
    };
    const all = lab.scenes.map(({ id }) => passed(id));
    await shown.batch([{ type: 'standing', standing: { results: all } }]);
    const status = shown.page.locator('.check-status');
    assert.equal(await status.innerText(), 'Not fully checked yet');
    await shown.send({ ...progress, results: saved('passed', [...sceneIds, 'break']) });
    assert.equal((await states()).at(-1), 'passed');
    assert.equal(await status.innerText(), 'Solved');
    await shown.page.getByText('passed 4 scenes and the fault search. Other faults').waitFor();
    await shown.posted();
    await shown.page.getByRole('button', { name: 'Next lab' }).click();
    assert.deepEqual(await shown.posted(), [{ type: 'exercise', action: 'next' }]);
  });

  it('offers a longer search for solved code, and shows its result beside what the check tested', async () => {
    const shown = await open();
    const card = shown.page.locator('.exercise');
    const longer = card.getByRole('button', { name: 'Search longer' });
    await shown.snapshot(passing);
    await shown.send({ ...progress, revision, results: saved('passed', sceneIds) });
    assert.equal(await longer.count(), 0);
    const solved = { ...progress, revision, results: saved('passed', [...sceneIds, 'break']) };
    await shown.send(solved);
    await longer.press('Enter');
    assert.deepEqual((await shown.posted()).at(-1), { type: 'exercise', action: 'longer' });

    const [tested, note] = [text('90 fault cases.', '90 个故障用例。'), text('200 more runs.', '另外运行了 200 次。')];
    await shown.send({ ...solved, check: { phase: 'longer', ended: 'finished', revision, tested, note } });
    assert.match(await card.innerText(), /^Solved.*200 more runs/s);
    await card.getByText('What the search tested').click();
    assert.match(await card.innerText(), /90 fault cases/);
    assert.deepEqual(await findingsOf(shown.page), []);
  });

  it('lists the situations that were not tested beside Solved, without a click', async () => {
    const shown = await open();
    await shown.snapshot(passing);
    const untested = text('Not tested: A client crashes.', '以下情形未能测试：客户端宕机。');
    const check = { phase: 'search', ended: 'finished', revision, note: text('90 cases.', '90 个用例。'), untested };
    await shown.send({ ...progress, revision, results: saved('passed', [...sceneIds, 'break']), check });
    assert.match(await shown.page.locator('.exercise').innerText(), /^Solved.*Not tested: A client crashes\./s);
  });

  it('marks results as stale after an edit, and leaves out the results of another file', async () => {
    const shown = await open();
    const counts = (): Promise<number[]> =>
      Promise.all(
        ['.passes .stale', '.dot.stale', '.dot.holds', '.verdict .stale', '.solved'].map((part) =>
          shown.page.locator(part).count(),
        ),
      );
    await shown.snapshot(passing);
    await shown.send({ ...progress, revision, results: saved('passed', [...sceneIds, 'break']) });
    assert.deepEqual(await counts(), [0, 0, 1, 0, 1]);
    await shown.send({ ...progress, revision: 'redis-lock.java@1' });
    assert.deepEqual(await counts(), [0, 0, 0, 1, 0]);
    await shown.page.getByText('This run used redis-lock.ts').waitFor();
    await shown.send({ ...progress, revision: 'redis-lock.ts@2', results: saved('passed', sceneIds, true) });
    assert.deepEqual(await counts(), [4, 1, 0, 1, 0]);
    await assertFits(shown, 'exercise-stale');
    await assertReadable(shown);
  });

  it('does not claim success when code with a known failure passes', async () => {
    const shown = await open();
    await shown.snapshot(passing);
    for (const failed of ['break', 'wrong-release']) {
      await shown.send({
        ...progress,
        revision,
        results: { ...saved('passed', sceneIds), ...saved('failed', [failed]) },
      });
      const parts = ['.passes .violated', '.verdict .failure', '.solved'];
      assert.deepEqual(await Promise.all(parts.map((part) => shown.page.locator(part).count())), [1, 1, 0]);
    }
    await shown.page.getByRole('link', { name: 'Show the failure' }).click();
    assert.deepEqual((await shown.posted()).at(-1), { type: 'failure', scene: 'wrong-release' });
  });

  it('scrolls a requested hint into view, even if the run loads later', async () => {
    const shown = await open({ width: 330, height: 605 });
    await shown.send({ ...progress, hints: 2 }, { type: 'scroll', target: 'hint' });
    await shown.snapshot({ ...mine, run: null });
    await shown.snapshot(mine);
    const hint = shown.page.locator('.hints details').last();
    const box = await hint.boundingBox();
    assert.ok(box && box.y >= 0 && box.y + box.height <= 605, JSON.stringify(box));
    await hint.locator('summary').click();
    await shown.send({ ...progress, hints: 2 });
    assert.equal(await hint.getAttribute('open'), null);
  });

  it("shows a check's progress, keeps it after a stop, and opens a scene from the checklist", async () => {
    const shown = await open();
    const status = shown.page.locator('.check-status');
    const check = { phase: 'search', revision, count: { done: 54, total: 90 } } as const;
    const passed = { ...progress, revision, results: saved('passed', sceneIds) };
    await shown.snapshot(passing);
    await shown.send({ ...passed, check });
    assert.equal(await status.innerText(), 'Searching for faults: 54 of 90');
    assert.deepEqual(await findingsOf(shown.page), []);
    await shown.send({ ...passed, check: { ...check, ended: 'canceled' } });
    assert.equal(await status.innerText(), 'Undecided · Stopped after 54 of 90 cases');
    await shown.page.locator('.passes .holds button').nth(2).click();
    assert.deepEqual((await shown.posted()).at(-1), { type: 'choose', scene: 'crash' });
  });

  it('keeps the suggestion behind a hint in each new run', async () => {
    const shown = await open();
    const [fault, advice] = [text('A is frozen.', 'A 被冻结。'), text('Use one script.', '使用一段脚本。')];
    const diagnosis = { fault, reaction: fault, advice, replays: { of: 0, failed: 0 } };
    const events = own.events.map((event) => (event.type === 'verdict' ? { ...event, diagnosis } : event));
    for (const id of ['first', 'second']) {
      await shown.snapshot({ ...mine, run: { header: { ...own.header, run: id }, events } });
      const report = shown.page.locator('.verdict');
      assert.match(await report.innerText(), /A is frozen/);
      assert.doesNotMatch(await report.innerText(), /Use one script/);
      await report.getByText('Hint: how to fix this').click();
      assert.match(await report.innerText(), /Use one script/);
    }
  });

  it('ignores progress for another lab', async () => {
    const shown = await open();
    await shown.snapshot(mine);
    await shown.send({ ...progress, lab: 'other', hints: 2 });
    assert.equal(await shown.page.locator('.hints li').count(), 0);
  });

  it('shows the requested hints with their code blocks, and escapes HTML in them', async () => {
    const shown = await open();
    await shown.snapshot(mine);
    await shown.send({ ...progress, hints: 1 });
    assert.equal(await shown.page.locator('.hints li').count(), 1);
    assert.equal(await shown.page.locator('.hints code').first().textContent(), 'DEL');
    await shown.send({ ...progress, hints: 7 }, { type: 'scroll', target: 'hint' });
    const code = shown.page.locator('.hints pre');
    assert.equal(
      await code.textContent(),
      'const token = randomBytes(20).toString("hex");\n\nawait redis.eval(script, 1, key, token); // <b>1</b>',
    );
    assert.equal(await shown.page.locator('.hints img, .hints b').count(), 0);
    assert.match(await shown.page.locator('.hints').innerText(), /<img src=x onerror=alert\(1\)>/);
    assert.ok(await shown.page.getByRole('button', { name: 'Next hint' }).isDisabled());
    assert.ok(await shown.page.getByRole('button', { name: 'Solution' }).isEnabled());
  });

  it('can mark a scene as not done, and does not offer marking once the scene has passed', async () => {
    const shown = await open();
    await shown.snapshot(mine);
    await shown.send({ ...progress, scenes: { 'wrong-release': 'marked' } });
    await shown.page.getByRole('button', { name: 'Mark as not done' }).click();
    assert.deepEqual(await shown.posted(), [{ type: 'exercise', action: 'done' }]);
    await shown.send({ ...progress, scenes: { 'wrong-release': 'passed' } });
    assert.equal(await shown.page.getByRole('button', { name: 'Mark as done' }).count(), 0);
  });

  it('is reachable with the Tab key and has accessible names', async () => {
    const shown = await open();
    await shown.snapshot(mine);
    await shown.send({ ...progress, hints: 2 });
    const reached: string[] = [];
    for (let i = 0; i < 50 && !reached.includes('Mark as done'); i++) {
      await shown.page.keyboard.press('Tab');
      reached.push(await shown.page.evaluate<string>('host.focused()'));
    }
    const order = ['Check My Code', 'Run scene', 'redis-lock.ts', 'Next hint', 'Solution', 'Mark as done'];
    const places = order.map((name) => reached.indexOf(name));
    assert.ok(!places.includes(-1), reached.join(' | '));
    assert.deepEqual(
      places,
      [...places].sort((a, b) => a - b),
    );
    const tree = await shown.page.locator('.exercise').ariaSnapshot();
    assert.match(tree, /list "Scene results for your code"/);
    assert.doesNotMatch(tree, /- (button|img|list)( \[[^\]]*\])*$/m);
  });

  it('fits the panel width and is readable in every theme', async () => {
    const shown = await open();
    await shown.snapshot(mine);
    await shown.send({ ...progress, scenes: { crash: 'marked' }, hints: 2 });
    await assertFits(shown, 'exercise');
    await assertReadable(shown);
  });
});

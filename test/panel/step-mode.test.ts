import assert from 'node:assert/strict';
import { before, describe, it } from 'mocha';
import type { View } from '../../src/common/protocol/panel-state.ts';
import { text } from '../../src/common/text/text.ts';
import { failureSceneInfo } from '../../src/common/verdicts/search-summary.ts';
import { itInFullSuite } from '../support/full-suite.ts';
import { findingsOf } from '../support/panel/axe.ts';
import type { PanelUnderTest } from '../support/panel/panel-browser.ts';
import { recordedView } from '../support/panel/recorded-view.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';
import { recordedPositions } from './recorded-positions.ts';

describe('step mode in the panel', () => {
  const open = onePanel();
  /** The panel's size beside the code in a window of 1280 × 720. */
  const size = { width: 520, height: 630 };
  let panel: PanelUnderTest;
  let lock: View[];
  before(async () => {
    lock = await recordedPositions('lock');
  });

  async function start(view: View): Promise<void> {
    panel = await open(size);
    await panel.snapshot(view);
    await panel.send({ type: 'step-busy', busy: false });
  }

  /** Answers a request as a replay does. */
  async function show({ run, step }: View): Promise<void> {
    await panel.batch([
      { type: 'run', header: run.header },
      { type: 'events', events: run.events },
      { type: 'standing', standing: { step } },
    ]);
    await panel.send({ type: 'step-busy', busy: false });
  }

  const textOf = async (selector: string): Promise<string> =>
    (await panel.page.locator(selector).innerText()).replace(/\s+/g, ' ');

  /** Presses keys, and returns the moves and other requests that the panel has sent. */
  async function press(...keys: string[]): Promise<unknown[]> {
    for (const key of keys) await panel.page.keyboard.press(key);
    await panel.send();
    return (await panel.posted()).map((message) => message.request?.move ?? message.request ?? message);
  }

  it('applies keys that are typed ahead to the positions that follow, and then offers the fixed code', async () => {
    await start(lock[0]);
    assert.deepEqual(await press('Enter', ...'1e2113'), ['run A>redis']);
    for (let count = 1; count <= 6; count++) {
      await show(lock[count]);
      assert.deepEqual(await press(), lock[0].step.challenge.solution.slice(count, count + 1));
    }
    assert.match(await textOf('.step-end'), /^Goal reached in 6 moves\. No shorter/);
    assert.deepEqual(await press('Enter'), [{ action: 'try', client: 'solution' }]);
    await show(lock.at(-1));
    assert.match(await textOf('.step-end'), /Other schedules were not tested.*Protecting step: A .*solution\.ts:\d+/);
    assert.equal(await panel.page.locator('.row.is-protection').count(), 1);
    assert.equal((await press('Enter'))[0].type, 'step');
  });

  it('takes a digit after a fault, and never runs a command in place of an unavailable fault', async () => {
    await start(lock[1]);
    assert.deepEqual(await press('l', '2'), []);
    assert.equal(await textOf('.step-status'), 'L2 is not available now.');
    for (const [keys, request] of [
      [['d', '2'], 'drop B>redis'],
      [['c', 'Escape', 'Control+2', '3'], 'run C>redis'],
      [['u'], { action: 'undo' }],
      [['r'], { action: 'restart' }],
    ]) {
      assert.deepEqual(await press(...keys), [request]);
      await panel.send({ type: 'step-busy', busy: false });
    }
    await press('h');
    await panel.page.getByRole('link', { name: 'Show the solution' }).click();
    assert.deepEqual(await press(), [{ action: 'solution' }]);
  });

  it('keeps the focus with its process, and highlights the line of the next command', async () => {
    await start(lock[3]);
    assert.match(await textOf('.current-data'), /lock:order-42 held by B · expires in \d+ s/);
    await panel.page.locator('[data-move="run A"]').focus();
    await show(lock[4]);
    assert.deepEqual(await press('Enter'), ['run A>redis']);
    await show(lock[5]);
    assert.equal(await panel.page.locator(':focus').getAttribute('data-process'), 'A');
    assert.match(await textOf('[aria-live] > .spoken'), /^5 moves\. A: DEL/);
    await panel.page.locator('[data-move="run C>redis"]').focus();
    assert.deepEqual((await panel.allPosted()).at(-1).line, lock[5].step.actors[2].steps[0].line);
    assert.deepEqual(await findingsOf(panel.page), []);
  });

  it('shows blockers, the values of parameters and rows', async () => {
    await start((await recordedPositions('queue'))[3]);
    assert.match(await textOf('[data-process="C"]'), /blocked by B/);
    assert.match(await textOf('.sequence'), /#0, #1, #2 watch #1/);
    await panel.snapshot((await recordedPositions('rows'))[0]);
    assert.match(await textOf('[data-process="shop-1"]'), /SELECT .* = 'poster'/);
    await panel.snapshot((await recordedPositions('saga'))[2]);
    assert.match(await textOf('.current-data'), /account\/ann balance 75\.00/);
    assert.match(await textOf('.last-result'), /response lost/);
  });

  it('tells a miss, another violation and an aborted run apart, and lists skipped moves', async () => {
    await start(lock.at(-2));
    assert.match(await textOf('.step-end'), /^Goal not reached/);
    assert.deepEqual(await press('Enter'), [{ action: 'restart' }]);
    await show({ ...lock[6], step: { ...lock[6].step, end: { reached: false, file: '' }, skipped: ['crash B'] } });
    assert.match(await textOf('.step-end'), /^You found a different violation/);
    assert.match(await textOf('.skipped-moves'), /B · Crash$/);
    const fixed = structuredClone(lock.at(-1));
    fixed.run.events.find(({ type }) => type === 'verdict').outcome = 'aborted';
    await show(fixed);
    assert.match(await textOf('.step-end'), /^This run could not be checked/);
    assert.equal(await panel.page.locator('.protection').count(), 0);
  });

  it('shows the goal before there is a position, and discards typed keys after an error', async () => {
    await start({ ...lock[0], step: null });
    assert.match(await textOf('h2'), /two clients/);
    assert.equal(await textOf('.next'), 'Start');
    await show(lock[0]);
    assert.deepEqual(await press('1', '2'), ['run A>redis']);
    await panel.send({ type: 'step-busy', busy: false, error: text('Redis stopped.', 'Redis 已停止。') });
    assert.equal(await textOf('[role="alert"]'), 'Redis stopped.');
    await panel.page.locator('.client-choice').selectOption('mine');
    assert.deepEqual(await press(), [{ action: 'open', challenge: 'two-holders', client: 'mine' }]);
  });

  it('opens a failure that the search found, and walks through it with Enter', async () => {
    const { lab, run, ...view } = await recordedView('redis-lock/naive/wrong-release');
    const scenes = [...lab.scenes, failureSceneInfo(run.header.processes)];
    await start({
      ...view,
      scene: 'break',
      lab: { ...lab, scenes },
      run: { ...run, header: { ...run.header, scene: 'break' } },
    });
    await panel.page.locator('.open-step-mode').click();
    assert.deepEqual(await press(), [{ action: 'found' }]);
    for (const [count, request] of [
      [6, { action: 'restart' }],
      [0, 'run A>redis'],
      [1, 'expire lock:order-42'],
    ]) {
      const { step } = lock[count];
      await panel.snapshot({
        ...lock[count],
        challenge: 'found',
        step: { ...step, challenge: { ...step.challenge, id: 'found' } },
      });
      assert.deepEqual(await press('Enter'), [request]);
    }
  });

  for (const name of ['lock', 'queue', 'saga', 'rows'] as const) {
    (name === 'queue' ? it : itInFullSuite)(`numbers every move and fits the window (${name})`, async () => {
      const views = await recordedPositions(name);
      await start(views[0]);
      for (const view of views.slice(1)) {
        await show(view);
        const numbers = await panel.page.locator('.row > i').allInnerTexts();
        assert.deepEqual(
          numbers.filter(Boolean),
          view.step.played.map((_, i) => String(i + 1)),
        );
        assert.equal(await panel.page.evaluate('document.documentElement.scrollHeight'), size.height);
        if (view.step.end) continue;
        const newest = await panel.page.locator('.row').last().boundingBox();
        assert.ok(newest.y + newest.height <= (await panel.page.locator('footer').boundingBox()).y + 1);
      }
    });

    itInFullSuite(`is accessible in each theme and width (${name})`, async () => {
      const views = await recordedPositions(name);
      for (const view of [views.at(-4), views.at(-1)]) {
        await start(view);
        assert.deepEqual(await findingsOf(panel.page), []);
        await assertReadable(panel);
        await assertFits(panel, `step-${name}`);
      }
    });
  }
});

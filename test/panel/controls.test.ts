import assert from 'node:assert/strict';
import { beforeEach, describe, it } from 'mocha';
import type { HistoryEvent } from '../../src/protocol/history.ts';
import type { PanelUnderTest } from '../support/panel-browser.ts';
import { readyRedis, viewOf } from '../support/panel-views.ts';
import { oneAtATime, wrongRelease } from '../support/redis-lock-histories.ts';
import { onePanel } from './panel-fixture.ts';

const ms = 1e6;

describe('the controls of the panel', () => {
  const open = onePanel();
  let panel: PanelUnderTest;
  const run = wrongRelease('naive');

  beforeEach(async () => {
    panel = await open();
  });

  const press = (name: string): Promise<void> => panel.page.getByRole('button', { name, exact: true }).click();
  const time = (): Promise<string | null> => panel.page.locator('.playhead text').textContent();

  it('ask the host for what they say', async () => {
    await panel.snapshot(viewOf(run));
    await press('Run scene');
    await press('Reset');
    await press('Guide');
    await press('Share this run');
    await press('Next scene');
    await panel.page.locator('.dots button').first().click();
    await panel.page.getByRole('radio', { name: 'reference' }).click();
    assert.deepEqual(await panel.posted(), [
      { type: 'run' },
      { type: 'reset' },
      { type: 'guide' },
      { type: 'share' },
      { type: 'choose', scene: 'crash' },
      { type: 'choose', scene: 'one-at-a-time' },
      { type: 'choose', client: 'reference' },
    ]);
  });

  it('offer the libraries of the lab, and a way back for the keyboard', async () => {
    await panel.snapshot(viewOf(run));
    const library = panel.page.getByRole('combobox', { name: 'How does a real library do?' });
    await library.selectOption({ label: 'Redisson' });
    assert.deepEqual(await panel.posted(), [{ type: 'choose', client: 'redisson' }]);
    await panel.batch([{ type: 'standing', standing: { client: 'redisson' } }]);
    await library.press('Shift+Tab');
    assert.equal(await panel.page.evaluate('document.activeElement.textContent'), 'naive');
    await panel.batch([{ type: 'standing', standing: { client: 'naive' } }]);
    assert.equal(await library.inputValue(), '');
  });

  it('lead on to the learner’s own code after the last scene', async () => {
    await panel.snapshot(viewOf(undefined, { scene: 'lost-reply' }));
    await press('Your code');
    assert.deepEqual(await panel.posted(), [{ type: 'choose', client: 'mine' }]);
    await panel.batch([{ type: 'standing', standing: { client: 'mine' } }]);
    assert.equal(await panel.page.locator('.next').count(), 0);
  });

  it('choose the client by the arrow keys too, and not the one that is chosen', async () => {
    await panel.snapshot(viewOf(run));
    await panel.page.getByRole('radio', { name: 'naive' }).click();
    await panel.page.keyboard.press('ArrowRight');
    assert.deepEqual(await panel.posted(), [{ type: 'choose', client: 'reference' }]);
    assert.equal(await panel.page.evaluate('document.activeElement.textContent'), 'reference');
  });

  it('stop a run, and change nothing else while it is under way', async () => {
    await panel.snapshot(viewOf({ ...run, events: run.events.slice(0, 40) }, { phase: 'running' }), 600 * ms);
    for (const name of ['Reset', 'Next scene']) {
      assert.ok(await panel.page.getByRole('button', { name, exact: true }).isDisabled(), name);
    }
    assert.ok(await panel.page.getByRole('radio', { name: 'reference' }).isDisabled());
    await press('Stop');
    assert.deepEqual(await panel.posted(), [{ type: 'abort' }]);
    await panel.batch([{ type: 'standing', standing: { phase: 'stopping' } }], 700 * ms);
    assert.ok(await panel.page.getByRole('button', { name: 'Stopping' }).isDisabled());
  });

  it('place faults while a run is under way, and undo them', async () => {
    const quiet = run.events.filter((event) => event.time < 110 * ms);
    await panel.snapshot(viewOf({ ...run, events: quiet }, { phase: 'running' }), 110 * ms);
    await press('Freeze A');
    await press('Cut the link of B');
    await press('Kill C');
    const placed = { type: 'fault', index: 900, time: 120 * ms, phase: 'begin', by: 'learner' } as const;
    const events: HistoryEvent[] = [
      { ...placed, fault: 'freeze', target: 'A', id: 0 },
      { ...placed, fault: 'cut', target: 'B>redis', id: 1 },
      { type: 'life', index: 901, time: 121 * ms, of: 'C', phase: 'exit', reason: 'SIGKILL' },
    ];
    await panel.batch([{ type: 'events', events }], 130 * ms);
    await press('Thaw A');
    await press('Heal the link of B');
    assert.ok(await panel.page.getByRole('button', { name: 'Freeze C' }).isDisabled());
    assert.deepEqual(await panel.posted(), [
      { type: 'fault', fault: 'freeze', target: 'A', on: true },
      { type: 'fault', fault: 'cut', target: 'B>redis', on: true },
      { type: 'fault', fault: 'kill', target: 'C', on: true },
      { type: 'fault', fault: 'freeze', target: 'A', on: false },
      { type: 'fault', fault: 'cut', target: 'B>redis', on: false },
    ]);
    // The run's clock goes on meanwhile, so that A's lease may have run out as well.
    assert.deepEqual(await panel.page.locator('.client .note:not(.bad)').allTextContents(), ['frozen', 'link cut']);
  });

  it('place no fault when no run is under way', async () => {
    await panel.snapshot(viewOf(run));
    await panel.unfold('At this moment');
    for (const name of ['Freeze A', 'Cut the link of A', 'Kill A']) {
      assert.ok(await panel.page.getByRole('button', { name }).isDisabled(), name);
    }
  });

  it('move through the run by the keyboard alone', async () => {
    await panel.snapshot(viewOf(run));
    const slider = panel.page.getByRole('slider', { name: 'Moment of the run' });
    await slider.focus();
    const keys: readonly (readonly [key: string, time: string])[] = [
      ['Home', '0.000 s'],
      ['ArrowRight', '0.001 s'],
      ['PageDown', '0.081 s'],
      ['PageDown', '0.081 s'],
      ['PageDown', '0.120 s'],
      ['ArrowLeft', '0.082 s'],
      ['End', '2.850 s'],
      ['Shift+ArrowLeft', '2.842 s'],
    ];
    for (const [key, expected] of keys) {
      await panel.page.keyboard.press(key);
      await panel.playheadAt(expected);
    }
    assert.match((await slider.getAttribute('aria-valuetext')) ?? '', /^2\.842 s, C: done/);
  });

  it('play the run, pause it, and slow it down', async () => {
    await panel.snapshot(viewOf(oneAtATime()));
    await press('Speed of replay: 1×');
    await press('Speed of replay: 0.5×');
    const slider = panel.page.getByRole('slider');
    await slider.focus();
    await panel.page.keyboard.press('Space');
    // It goes on from where the story begins.
    const seconds = `Number.parseFloat(document.querySelector('.playhead text').textContent)`;
    await panel.until(`${seconds} > 0.05 && ${seconds} < 1.4`);
    await press('Pause');
    const paused = await time();
    const moment = await slider.getAttribute('aria-valuetext');
    await panel.sendRaw(null);
    assert.equal(await time(), paused);
    assert.ok(Number.parseFloat(paused ?? '') < 1.4);
    await press('Next event');
    await panel.until(`document.querySelector('[role=slider]').getAttribute('aria-valuetext') !== '${moment}'`);
    await press('Previous event');
    // After the slowest comes the first again, which the next test begins with.
    await press('Speed of replay: 0.25×');
    await press('Speed of replay: 0.1×');
    await press('Play');
    await panel.playheadAt('1.430 s');
    await panel.page.getByRole('button', { name: 'Play', exact: true }).waitFor();
  });

  it('move the playhead by dragging, and back to a moment of the story', async () => {
    await panel.snapshot(viewOf(run));
    const box = await panel.page.locator('.scrubber .track').boundingBox();
    assert.ok(box);
    const y = box.y + box.height / 2;
    await panel.page.mouse.move(box.x + 50, y);
    await panel.page.mouse.down();
    await panel.page.mouse.move(box.x + box.width / 2, y, { steps: 4 });
    await panel.page.mouse.up();
    await panel.until(
      `Math.abs(Number.parseFloat(document.querySelector('.playhead text').textContent) - 1.446) < 0.03`,
    );
    await panel.page.getByRole('button', { name: 'C gets the lock as well, beside B' }).click();
    await panel.playheadAt('1.948 s');
    assert.deepEqual(await panel.posted(), []);
  });

  it('open the line of a command: by its mark, from the verdict, by the keyboard', async () => {
    await panel.snapshot(viewOf(run));
    const line = { file: 'redis-lock/naive.ts', line: 18 };
    await panel.page.locator('.lane .guilty-text').first().click();
    await panel.page.locator('.verdict').getByRole('link', { name: 'Open naive.ts:18' }).click();
    await panel.page.getByRole('slider').focus();
    await panel.page.keyboard.press('Home');
    for (let i = 0; i < 60; i++) {
      await panel.page.keyboard.press('ArrowRight');
      await panel.sendRaw(null);
      if ((await panel.page.locator('.event .what').textContent())?.startsWith('DEL')) break;
    }
    await panel.page.keyboard.press('Enter');
    assert.deepEqual(await panel.posted(), [
      { type: 'goto', line },
      { type: 'goto', line },
      { type: 'goto', line },
    ]);
  });

  it('tell the facts of what the pointer rests on, and no longer', async () => {
    await panel.snapshot(viewOf(run));
    await panel.page.locator('.hold').first().hover();
    const tooltip = panel.page.getByRole('tooltip');
    assert.match((await tooltip.textContent()) ?? '', /A: holds.*beyond its lease\s*324 ms.*Open naive\.ts:9/s);
    const box = await tooltip.boundingBox();
    assert.ok(box && box.x >= 0 && box.x + box.width <= 640, 'it is inside the panel');
    await panel.page.mouse.move(5, 5);
    await tooltip.waitFor({ state: 'detached' });
  });

  it('all have a name', async () => {
    const views = [
      viewOf(run),
      viewOf(undefined),
      viewOf(undefined, { phase: 'starting', services: readyRedis.map((s) => ({ ...s, state: 'starting' as const })) }),
      viewOf({ ...run, events: run.events.slice(0, 60) }, { phase: 'running' }),
      viewOf(undefined, { lab: null, phase: 'closed', services: [] }),
    ];
    for (const [i, view] of views.entries()) {
      await panel.snapshot(view, view.phase === 'running' ? 900 * ms : -1);
      const tree = await panel.page.locator('body').ariaSnapshot();
      const nameless = tree
        .split('\n')
        .filter((node) => /- (button|link|radio|slider|radiogroup|img|tooltip)( \[[^\]]*\])*:?$/.test(node));
      assert.deepEqual(nameless, [], `view ${i}:\n${tree}`);
    }
  });

  it('can all be reached by the Tab key, in the order in which they stand', async () => {
    await panel.snapshot(viewOf(run));
    const reached: string[] = [];
    for (let i = 0; i < 20; i++) {
      await panel.page.keyboard.press('Tab');
      reached.push(await panel.page.evaluate<string>('host.focused()'));
    }
    const order = [
      'Scenes 1',
      'Scenes 2',
      'Scenes 3',
      'Scenes 4',
      'Share this run',
      'Guide',
      'Reset',
      'Next scene',
      'Show the whole text',
      'Run scene',
      'naive',
      'How does a real library do?',
    ];
    const then = [
      'Open naive.ts:18',
      '1A stands still',
      'Moment of the run',
      'Previous event',
      'Play',
      'Next event',
      'Speed of replay',
    ];
    assert.deepEqual(
      [...order, ...then].map((name) => reached.findIndex((r) => r.startsWith(name))),
      [...order, ...then].map((_, i) => i),
      reached.join(' | '),
    );
  });
});

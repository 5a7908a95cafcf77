import assert from 'node:assert/strict';
import { beforeEach, describe, it } from 'mocha';
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import type { PanelUnderTest } from '../support/panel/panel-browser.ts';
import { readyRedis, viewOf } from '../support/panel/panel-views.ts';
import { lostReply, oneAtATime, wrongRelease } from '../support/panel/redis-lock-histories.ts';
import { onePanel } from './panel-fixture.ts';

const ms = 1e6;

describe("the panel's controls", () => {
  const open = onePanel();
  let panel: PanelUnderTest;
  const run = wrongRelease('naive');

  beforeEach(async () => {
    panel = await open();
  });

  const press = (name: string): Promise<void> => panel.page.getByRole('button', { name, exact: true }).click();
  const time = (): Promise<string | null> => panel.page.locator('.playhead text').textContent();

  it('post the matching messages to the host', async () => {
    await panel.snapshot(viewOf(run));
    await press('Run scene');
    await press('Reset');
    await press('Guide');
    await press('Share this run');
    await press('Next scene');
    await panel.page.locator('.dots button').first().click();
    await panel.page.getByRole('combobox').selectOption('reference');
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

  it("offer the lab's libraries, and show a client only once the host has selected it", async () => {
    await panel.snapshot(viewOf(run));
    const clients = panel.page.getByRole('combobox');
    await clients.selectOption({ label: 'Redisson' });
    assert.deepEqual(await panel.posted(), [{ type: 'choose', client: 'redisson' }]);
    assert.equal(await clients.inputValue(), 'naive');
    for (const client of ['redisson', 'naive']) {
      await panel.batch([{ type: 'standing', standing: { client } }]);
      assert.equal(await clients.inputValue(), client);
    }
  });

  it('offer the learner’s code after the last scene of a lab without a lesson', async () => {
    await panel.snapshot(viewOf(lostReply()));
    await press('Your turn');
    await panel.batch([{ type: 'standing', standing: { client: 'mine' } }]);
    await press('Check My Code');
    assert.deepEqual(await panel.posted(), [
      { type: 'choose', client: 'mine' },
      { type: 'exercise', action: 'check' },
    ]);
  });

  it('select a client with the arrow keys', async () => {
    await panel.snapshot(viewOf(run));
    await panel.page.getByRole('combobox').press('ArrowDown');
    assert.deepEqual(await panel.posted(), [{ type: 'choose', client: 'reference' }]);
  });

  it('can stop a run, but cannot reset or switch scenes or clients during it', async () => {
    await panel.snapshot(viewOf({ ...run, events: run.events.slice(0, 40) }, { phase: 'running' }), 600 * ms);
    for (const name of ['Reset', /^Scenes 3/]) {
      assert.ok(await panel.page.getByRole('button', { name, exact: true }).isDisabled(), String(name));
    }
    assert.ok(await panel.page.getByRole('combobox').isDisabled());
    await press('Stop');
    assert.deepEqual(await panel.posted(), [{ type: 'abort' }]);
    await panel.batch([{ type: 'standing', standing: { phase: 'stopping' } }], 700 * ms);
    assert.ok(await panel.page.getByRole('button', { name: 'Stopping' }).isDisabled());
  });

  it('inject and heal faults during a run', async () => {
    const quiet = run.events.filter((event) => event.time < 110 * ms);
    await panel.snapshot(viewOf({ ...run, events: quiet }, { phase: 'running' }), 110 * ms);
    await press('Freeze A');
    await press('Cut B’s links');
    await press('Kill C');
    const placed = { type: 'fault', index: 900, time: 120 * ms, phase: 'begin', by: 'learner' } as const;
    const events: HistoryEvent[] = [
      { ...placed, fault: 'freeze', target: 'A', id: 0 },
      { ...placed, fault: 'cut', target: 'B>redis', id: 1 },
      { type: 'life', index: 901, time: 121 * ms, of: 'C', phase: 'exit', reason: 'SIGKILL' },
    ];
    await panel.batch([{ type: 'events', events }], 130 * ms);
    await press('Resume A');
    await press('Heal B’s links');
    assert.ok(await panel.page.getByRole('button', { name: 'Freeze C' }).isDisabled());
    assert.deepEqual(await panel.posted(), [
      { type: 'fault', fault: 'freeze', target: 'A', on: true },
      { type: 'fault', fault: 'cut', target: 'B>redis', on: true },
      { type: 'fault', fault: 'kill', target: 'C', on: true },
      { type: 'fault', fault: 'freeze', target: 'A', on: false },
      { type: 'fault', fault: 'cut', target: 'B>redis', on: false },
    ]);
    // Client A's lease may expire while the test is running, so ignore any note about an expired lease.
    assert.deepEqual(await panel.page.locator('.client .note:not(.bad)').allTextContents(), ['frozen', 'link cut']);
  });

  it('disable fault injection when no run is in progress', async () => {
    await panel.snapshot(viewOf(run));
    await panel.unfold('At this moment');
    for (const name of ['Freeze A', 'Cut A’s links', 'Kill A']) {
      assert.ok(await panel.page.getByRole('button', { name }).isDisabled(), name);
    }
  });

  it('move the playhead with the keyboard', async () => {
    await panel.snapshot(viewOf(run));
    const slider = panel.page.getByRole('slider', { name: 'Playhead' });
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

  it('start, pause and slow down playback', async () => {
    await panel.snapshot(viewOf(oneAtATime()));
    await press('Playback speed: 1×');
    await press('Playback speed: 0.5×');
    const slider = panel.page.getByRole('slider');
    await slider.focus();
    await panel.page.keyboard.press('Space');
    // Playback starts at the first step.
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
    // The speed button wraps around. Press it twice more to restore the default speed for the next test.
    await press('Playback speed: 0.25×');
    await press('Playback speed: 0.1×');
    await press('Play');
    await panel.playheadAt('1.430 s');
    await panel.page.getByRole('button', { name: 'Play', exact: true }).waitFor();
  });

  it('move the playhead by dragging or by clicking a step', async () => {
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
    await panel.page.getByRole('button', { name: 'C: acquires the lock while B still holds it' }).click();
    await panel.playheadAt('1.948 s');
    assert.deepEqual(await panel.posted(), []);
  });

  it("open a command's source line from the timeline, the verdict or the keyboard", async () => {
    await panel.snapshot(viewOf(run));
    const line = { file: 'redis-lock/naive.ts', line: 18 };
    await panel.page.locator('.lane .guilty-text').first().dblclick();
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

  it('show a tooltip only while the pointer is over an item', async () => {
    await panel.snapshot(viewOf(run));
    await panel.page.locator('.hold').first().hover();
    const tooltip = panel.page.getByRole('tooltip');
    assert.match((await tooltip.textContent()) ?? '', /A: holding.*past expiration\s*323 ms.*Open naive\.ts:9/s);
    const box = await tooltip.boundingBox();
    assert.ok(box && box.x >= 0 && box.x + box.width <= 640, 'the tooltip should be inside the panel');
    await panel.page.mouse.move(5, 5);
    await tooltip.waitFor({ state: 'detached' });
  });

  it('all have accessible names', async () => {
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

  it('are reachable with the Tab key in visual order', async () => {
    await panel.snapshot(viewOf(run));
    const reached: string[] = [];
    for (let i = 0; i < 24; i++) {
      await panel.page.keyboard.press('Tab');
      reached.push(await panel.page.evaluate<string>('host.focused()'));
    }
    const order = [
      'Next scene',
      'Run scene',
      'Code that the clients run',
      'Scenes 1',
      'Scenes 2',
      'Scenes 3',
      'Scenes 4',
      'Share this run',
      'Guide',
      'Reset',
      'Show the full description',
    ];
    const then = [
      'Open naive.ts:18',
      'Timeline',
      '5C: acquires',
      'Playhead',
      'Previous event',
      'Play',
      'Next event',
      'Playback speed',
    ];
    assert.deepEqual(
      [...order, ...then].map((name, i) => reached[i]?.slice(0, name.length)),
      [...order, ...then],
      reached.join(' | '),
    );
  });
});

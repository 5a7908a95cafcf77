import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { HistoryEvent } from '../../src/protocol/history.ts';
import type { View } from '../../src/protocol/panel-state.ts';
import { text } from '../../src/protocol/text.ts';
import { en } from '../../webview/strings/en.ts';
import { HistoryBuilder } from '../support/history-builder.ts';
import { readyRedis, viewOf } from '../support/panel-views.ts';
import { crash, lostReply, oneAtATime, wrongRelease } from '../support/redis-lock-histories.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const ms = 1e6;
const results: View['results'] = [
  { scene: 'one-at-a-time', client: 'naive', outcome: 'holds', expected: true },
  { scene: 'one-at-a-time', client: 'reference', outcome: 'holds', expected: true },
  { scene: 'wrong-release', client: 'naive', outcome: 'violated', expected: true },
];

const themes = ['dark', 'light', 'high-contrast', 'high-contrast-light', 'dark-2026', 'light-2026'] as const;

describe('the look of the panel', () => {
  const open = onePanel();

  const broken = viewOf(wrongRelease('naive'), { results });
  const { header, events } = wrongRelease('naive');
  const half = events.filter((event) => event.time < 1700 * ms);
  const aborted: HistoryEvent = {
    type: 'verdict',
    index: 500,
    time: 1710 * ms,
    outcome: 'aborted',
    reason: 'cancelled',
    expected: false,
    sentence: text('The scene was stopped before its end.', '场景在结束前被停止。'),
    operations: [],
  };
  const services = (state: 'starting' | 'failed'): View['services'] => readyRedis.map((one) => ({ ...one, state }));
  const views: Readonly<Record<string, View>> = {
    broken,
    held: viewOf(wrongRelease('reference'), { results }),
    'one-at-a-time': viewOf(oneAtATime(), { results }),
    crash: viewOf(crash(), { results }),
    'lost-reply': viewOf(lostReply(), { results }),
    live: viewOf({ header, events: half }, { phase: 'running' }),
    aborted: viewOf({ header, events: [...half, aborted] }),
    ready: viewOf(undefined, { results }),
    starting: viewOf(undefined, { phase: 'starting', services: services('starting') }),
    failed: viewOf(undefined, { phase: 'closed', services: services('failed') }),
    empty: viewOf(undefined, { lab: null, phase: 'closed', services: [] }),
  };
  for (const [name, view] of Object.entries(views)) {
    it(`fits its width: ${name}`, async () => {
      const panel = await open();
      await panel.snapshot(view, view.phase === 'running' ? 1700 * ms : -1);
      await assertFits(panel, name);
    });
  }

  it('has enough contrast for its words in every theme', async () => {
    const panel = await open();
    await panel.snapshot(broken);
    await assertReadable(panel, themes);
  });

  it('tells how long a client was frozen, and not how long it had stopped to be struck', async () => {
    const tape = new HistoryBuilder('wrong-release', 'naive', ['A']);
    tape.acquire('A', 100, 110, 'a', 600);
    tape.fault('stop', 'A', 250, 260);
    tape.fault('freeze', 'A', 255, 645);
    tape.release('A', 2000, 'redis.del', 0, 'a');
    const panel = await open();
    await panel.snapshot(viewOf(tape.history()));
    const labels = panel.page.locator('svg .frozen-text');
    await labels.first().waitFor();
    assert.deepEqual(await labels.allTextContents(), [`${en.frozen} 390 ms`]);
  });

  it('speaks Chinese throughout', async () => {
    const panel = await open({ language: 'zh-cn' });
    await panel.snapshot(broken);
    const words = await panel.page.locator('body').innerText();
    for (const said of [
      '误删别人的锁',
      '运行场景',
      '朴素写法',
      '客户端以为',
      'Redis 实际状态',
      '同时持有',
      '这正是本实验要展示的',
      'A 卡住不动',
    ]) {
      assert.ok(words.includes(said), `${said} in:\n${words}`);
    }
    // What is left in Latin letters are names, code and units.
    const latin = words.match(/[A-Za-z]{3,}/g) ?? [];
    const names =
      /^(Redis|redis|GC|DEL|SET|EVAL|lock|order|naive|ts|containers|Redisson|redsync|redislock|redlock|semaphore)$/;
    assert.deepEqual(
      latin.filter((word) => !names.test(word)),
      [],
    );
  });

  it('shows outcomes by sign and word, not by colour alone', async () => {
    const panel = await open();
    const signs: string[] = [];
    for (const view of [broken, viewOf(wrongRelease('reference')), viewOf(crash())]) {
      await panel.snapshot(view);
      signs.push((await panel.page.locator('.verdict .sign').getAttribute('aria-label')) ?? '');
    }
    assert.deepEqual(signs, ['It broke', 'It held', 'It held']);
  });

  it('keeps a number on one line with its unit, however narrow the verdict is', async () => {
    const panel = await open();
    await panel.snapshot(broken);
    const lines = await panel.page.evaluate(`(() => {
      const sentence = document.querySelector('.verdict h3');
      Object.assign(sentence.style, { display: 'block', width: '1px' });
      window.find(/[\\d.]+ ms/.exec(sentence.textContent)[0]);
      const found = getSelection().getRangeAt(0);
      return sentence.contains(found.startContainer) && found.getClientRects().length;
    })()`);
    await panel.page.evaluate(`document.querySelector('.verdict h3').removeAttribute('style')`);
    assert.equal(lines, 1);
  });

  it('does not move by itself for those who want no motion', async () => {
    const panel = await open({ reducedMotion: true });
    await panel.snapshot(viewOf({ header, events: half }, { phase: 'running' }), 900 * ms);
    // The axis is at its new end with the first frame that needs it, not on its way there.
    await panel.batch([{ type: 'events', events: [] }], 16_000 * ms);
    const last = await panel.page.locator('.tick').last().textContent();
    const moving = await panel.page.evaluate<string>(
      `getComputedStyle(document.querySelector('.live-sign i')).animationName`,
    );
    assert.deepEqual([last, moving], ['30 s', 'none']);
    await panel.snapshot(viewOf(undefined, { phase: 'starting' }));
    await panel.page.locator('.idle').waitFor();
    assert.equal(await panel.page.locator('vscode-progress-ring').isVisible(), false);
  });

  it('says that runs go on out of sight, and does not wait for clients meanwhile', async () => {
    const panel = await open();
    const told = async (): Promise<[string, number]> => [
      await panel.page.locator('.idle p').innerText(),
      await panel.page.locator('vscode-progress-ring').count(),
    ];
    await panel.snapshot(viewOf(undefined, { phase: 'running' }));
    assert.deepEqual(await told(), [en.waitingForEvents, 1]);
    await panel.batch([{ type: 'standing', standing: { aside: true } }]);
    assert.deepEqual(await told(), [en.runningAside, 0]);
  });
});

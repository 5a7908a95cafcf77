import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import type { View } from '../../src/common/protocol/panel-state.ts';
import { text } from '../../src/common/text/text.ts';
import { stringsOf } from '../../webview/strings/strings.ts';
import { HistoryBuilder } from '../support/histories/history-builder.ts';
import { readyRedis, viewOf } from '../support/panel/panel-views.ts';
import { crash, lostReply, oneAtATime, wrongRelease } from '../support/panel/redis-lock-histories.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const ms = 1e6;
const results: View['results'] = [
  { scene: 'one-at-a-time', client: 'naive', outcome: 'holds', expected: true },
  { scene: 'one-at-a-time', client: 'reference', outcome: 'holds', expected: true },
  { scene: 'wrong-release', client: 'naive', outcome: 'violated', expected: true },
];

const themes = ['dark', 'light', 'high-contrast', 'high-contrast-light', 'dark-2026', 'light-2026'] as const;

describe("the panel's appearance", () => {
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
    sentence: text('The run was stopped before it finished.', '场景在结束前被停止。'),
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
    it(`fits the panel width: ${name}`, async () => {
      const panel = await open();
      await panel.snapshot(view, view.phase === 'running' ? 1700 * ms : -1);
      await assertFits(panel, name);
    });
  }

  it('has enough text contrast in every theme', async () => {
    const panel = await open();
    await panel.snapshot(broken);
    await assertReadable(panel, themes);
  });

  it('shows how long a client was frozen, excluding its wait at the crash point', async () => {
    const builder = new HistoryBuilder('wrong-release', 'naive', ['A']);
    builder.acquire('A', 100, 110, 'a', 600);
    builder.fault('stop', 'A', 250, 260);
    builder.fault('freeze', 'A', 255, 645);
    builder.release('A', 2000, 'redis.del', 0, 'a');
    const panel = await open();
    await panel.snapshot(viewOf(builder.history()));
    const labels = panel.page.locator('svg .frozen-text');
    await labels.first().waitFor();
    assert.deepEqual(await labels.allTextContents(), [`${stringsOf('en').frozen} 390 ms`]);
  });

  it('is fully translated into Chinese', async () => {
    const panel = await open({ language: 'zh-cn' });
    await panel.snapshot(broken);
    const content = await panel.page.locator('body').innerText();
    for (const expected of [
      '误删别人的锁',
      '运行场景',
      '朴素写法',
      '客户端视角',
      'Redis 实际状态',
      '同时持有',
      '预期内的失败',
      'A：冻结',
    ]) {
      assert.ok(content.includes(expected), `${expected} in:\n${content}`);
    }
    // Only names, code and units may remain in Latin script.
    const latin = content.match(/[A-Za-z]{3,}/g) ?? [];
    const names =
      /^(Redis|redis|GC|DEL|SET|EVAL|lock|order|naive|ts|containers|Redisson|redsync|redislock|redlock|semaphore)$/;
    assert.deepEqual(
      latin.filter((word) => !names.test(word)),
      [],
    );
  });

  it('shows outcomes with a labeled icon, not by color alone', async () => {
    const panel = await open();
    const signs: string[] = [];
    for (const view of [broken, viewOf(wrongRelease('reference')), viewOf(crash())]) {
      await panel.snapshot(view);
      signs.push((await panel.page.locator('.verdict .sign').getAttribute('aria-label')) ?? '');
    }
    assert.deepEqual(signs, ['Failed', 'Passed', 'Passed']);
  });

  it('keeps a number and its unit on one line, however narrow the verdict is', async () => {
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

  it('disables animations when the user prefers reduced motion', async () => {
    const panel = await open({ reducedMotion: true });
    await panel.snapshot(viewOf({ header, events: half }, { phase: 'running' }), 900 * ms);
    // The axis jumps to its new end in a single frame instead of animating.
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

  it('reports background runs instead of showing a spinner for starting clients', async () => {
    const panel = await open();
    const idleState = async (): Promise<[string, number]> => [
      await panel.page.locator('.idle p').innerText(),
      await panel.page.locator('vscode-progress-ring').count(),
    ];
    await panel.snapshot(viewOf(undefined, { phase: 'running' }));
    assert.deepEqual(await idleState(), [stringsOf('en').waitingForEvents, 1]);
    await panel.batch([{ type: 'standing', standing: { aside: true } }]);
    assert.deepEqual(await idleState(), [stringsOf('en').runningAside, 0]);
  });
});

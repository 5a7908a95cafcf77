/** Tests the charts that compare measurements across clients. */
import assert from 'node:assert/strict';
import type { View } from '../../src/common/protocol/panel-state.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { oneAtATime } from '../support/panel/redis-lock-histories.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const own = { commands: 12.4, handoverP50: 56e6, handoverP99: 112e6, fairness: 0.5 };
const others: View['results'] = [
  { scene: 'one-at-a-time', client: 'reference', outcome: 'holds', expected: true, figures: { commands: 3.1 } },
  { scene: 'crash', client: 'reference', outcome: 'holds', expected: true, figures: { recovery: 1.5e9 } },
];

/** Returns a view of a finished run with measurements, along with the results of earlier runs. */
function measured(results: View['results']): View {
  const { header, events } = oneAtATime();
  return viewOf(
    { header, events: events.map((event) => (event.type === 'verdict' ? { ...event, figures: own } : event)) },
    { results },
  );
}

describe('the metrics charts in the panel', () => {
  const open = onePanel();

  /** Returns the bar labels, keyed by chart title. */
  async function charts(view: View): Promise<Record<string, string[] | string>> {
    const panel = await open();
    await panel.snapshot(view);
    const read = await panel.page.evaluate<[string, string[]][]>(
      `[...document.querySelectorAll('.chart')].map((chart) => [
        [...chart.querySelector('h5').childNodes].find((node) => node.nodeType === Node.TEXT_NODE).textContent,
        [...chart.querySelectorAll('.bar')].map((bar) => bar.innerText.replace(/\\s+/g, ' ')),
      ])`,
    );
    const others = await panel.page.locator('.not-run').allInnerTexts();
    return { ...Object.fromEntries(read), ...(others[0] === undefined ? {} : { others: others[0] }) };
  }

  it("show the run's measurements and list the clients that have not run yet", async () => {
    assert.deepEqual(await charts(measured([])), {
      'Commands per lock': ['naive 12.4'],
      'Handoff time, p50 · p99': ['naive 56 ms · 112 ms'],
      Fairness: ['naive 0.50'],
      others: 'not run yet: reference',
    });
  });

  it('include measurements from other clients and scenes', async () => {
    assert.deepEqual(await charts(measured(others)), {
      'Commands per lock': ['naive 12.4', 'reference 3.1'],
      'Handoff time, p50 · p99': ['naive 56 ms · 112 ms', 'reference not run yet'],
      Fairness: ['naive 0.50', 'reference not run yet'],
      'Crash recovery time': ['naive not run yet', 'reference 1.50 s'],
    });
  });

  it('scale bars in proportion to their values', async () => {
    const panel = await open();
    await panel.snapshot(measured(others));
    const widths = await panel.page.evaluate<number[]>(
      `[...document.querySelectorAll('.chart:first-child .bar-value')].map((bar) => bar.getBoundingClientRect().width)`,
    );
    assert.equal(Math.round(((widths[1] ?? 0) / (widths[0] ?? 0)) * 100), Math.round((3.1 / 12.4) * 100));
  });

  it('are hidden when nothing was measured', async () => {
    assert.deepEqual(await charts(viewOf(oneAtATime())), {});
  });

  it('fit the panel width and are readable in every theme', async () => {
    const panel = await open();
    await panel.snapshot(measured(others));
    await assertFits(panel, 'comparison', [1000, 360]);
    await assertReadable(panel, ['dark', 'light', 'high-contrast', 'high-contrast-light']);
  });
});

/** What was measured of several clients, side by side. */
import assert from 'node:assert/strict';
import type { View } from '../../src/protocol/panel-state.ts';
import { viewOf } from '../support/panel-views.ts';
import { oneAtATime } from '../support/redis-lock-histories.ts';
import { assertFits, assertReadable, onePanel } from './panel-fixture.ts';

const own = { commands: 12.4, handoverP50: 56e6, handoverP99: 112e6, fairness: 0.5 };
const others: View['results'] = [
  { scene: 'one-at-a-time', client: 'reference', outcome: 'holds', expected: true, figures: { commands: 3.1 } },
  { scene: 'crash', client: 'reference', outcome: 'holds', expected: true, figures: { recovery: 1.5e9 } },
];

/** A run that has ended with figures, with those of earlier runs beside it. */
function measured(results: View['results']): View {
  const { header, events } = oneAtATime();
  return viewOf(
    { header, events: events.map((event) => (event.type === 'verdict' ? { ...event, figures: own } : event)) },
    { results },
  );
}

describe('the comparison in the panel', () => {
  const open = onePanel();

  /** The words of each bar, by the title of its chart. */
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

  it('draws what the run has measured, and says who was not run', async () => {
    assert.deepEqual(await charts(measured([])), {
      'Commands per lock': ['naive 12.4'],
      'Handover, p50 · p99': ['naive 56 ms · 112 ms'],
      Fairness: ['naive 0.50'],
      others: 'not run yet: reference',
    });
  });

  it('puts the figures of other clients and scenes beside it', async () => {
    assert.deepEqual(await charts(measured(others)), {
      'Commands per lock': ['naive 12.4', 'reference 3.1'],
      'Handover, p50 · p99': ['naive 56 ms · 112 ms', 'reference not run yet'],
      Fairness: ['naive 0.50', 'reference not run yet'],
      'Recovery from a crash': ['naive not run yet', 'reference 1.50 s'],
    });
  });

  it('has bars as long as their figures are to each other', async () => {
    const panel = await open();
    await panel.snapshot(measured(others));
    const widths = await panel.page.evaluate<number[]>(
      `[...document.querySelectorAll('.chart:first-child .bar-value')].map((bar) => bar.getBoundingClientRect().width)`,
    );
    assert.equal(Math.round(((widths[1] ?? 0) / (widths[0] ?? 0)) * 100), Math.round((3.1 / 12.4) * 100));
  });

  it('is not there where nothing was measured', async () => {
    assert.deepEqual(await charts(viewOf(oneAtATime())), {});
  });

  it('fits its width, and can be read in every theme', async () => {
    const panel = await open();
    await panel.snapshot(measured(others));
    await assertFits(panel, 'comparison', [1000, 360]);
    await assertReadable(panel, ['dark', 'light', 'high-contrast', 'high-contrast-light']);
  });
});

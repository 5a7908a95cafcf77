/** Checks that the verdict and the main diagram of a finished run are visible together, and that no text is cut off. */
import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import { describeLab } from '../../src/course/catalogue.ts';
import type { Lab } from '../../src/course/lab.ts';
import { labs } from '../../src/labs/index.ts';
import { isFullSuite, quickSubset } from '../support/full-suite.ts';
import { recordedNames } from '../support/histories/read-recording.ts';
import { rechecked } from '../support/histories/recheck-recording.ts';
import { viewOf } from '../support/panel/panel-views.ts';
import { recordedView } from '../support/panel/recorded-view.ts';
import { onePanel } from './panel-fixture.ts';

/** The panel's size beside the sidebar and the code in a 1400 × 900 window, at 150% zoom, and in a 1000 × 700 window. */
const size = { width: 521, height: 798 } as const;
const smallSizes = [
  { width: 347, height: 532 },
  { width: 346, height: 598 },
];

/** A page script that returns the timeline labels covered by a violation badge. */
const covered = `[...document.querySelectorAll('.violation-label rect')].flatMap((rect) => {
  const label = rect.getBoundingClientRect();
  const meets = (box) => box.left < label.right && box.right > label.left && box.top < label.bottom && box.bottom > label.top;
  const others = [...document.querySelectorAll('.timeline text')].filter((one) => !one.closest('.violation-label'));
  return others.filter((one) => meets(one.getBoundingClientRect())).map((one) => one.textContent);
})`;

/** A page script that returns the labels and values that do not fit their box or the diagram. */
const truncated = `[...document.querySelectorAll('.labels > *, .participant, .values-table td')]
  .filter((one) => one.scrollWidth > one.clientWidth + 1 ||
    one.getBoundingClientRect().right > one.closest('.picture').getBoundingClientRect().right + 1)
  .map((one) => one.textContent)`;

/** Returns a page script that lists the selectors whose first element is not entirely in the window. */
const offScreen = (selectors: string[]): string => `${JSON.stringify(selectors)}.flatMap((selector) => {
  const { top, bottom } = document.querySelector(selector).getBoundingClientRect();
  const excess = Math.floor(Math.max(-top, bottom - innerHeight));
  return excess > 0 ? selector + ' is off screen by ' + excess + ' px' : [];
})`;

/** Returns every run in the full suite. Otherwise, returns the failing and the passing run with the longest summary. */
function runsOf(lab: Lab) {
  const length = ({ verdict: { summary } }) => `${summary?.consequence.en}${summary?.explanation.en}`.length;
  const all = recordedNames()
    .filter((name) => name.startsWith(`${lab.id}/`))
    .map((name) => ({ name, ...rechecked(lab, name) }))
    .sort((a, b) => length(b) - length(a));
  assert.ok(all.length > 0);
  return isFullSuite ? all : [...Map.groupBy(all, ({ verdict }) => verdict.outcome).values()].map(([first]) => first);
}

describe('a finished run', function () {
  this.timeout(60_000);
  const open = onePanel();

  it('shows the lanes of all clients in the verdict, rather than the scene description', async () => {
    const panel = await open({ ...size, height: 700 });
    await panel.snapshot(await recordedView('redis-lock/naive/wrong-release'));
    assert.equal(await panel.page.locator('.picture .chip').count(), 3);
    assert.deepEqual(await panel.page.evaluate(offScreen(['.verdict', '.picture .lanes'])), []);
  });

  for (const lab of quickSubset(labs, ({ id }) =>
    ['redis-lock', 'redlock', 'zk-lock', 'saga', 'reliable-message', 'cap'].includes(id),
  )) {
    it(`fits the panel in both languages: ${lab.id}`, async () => {
      const info = await describeLab(lab);
      const panel = await open({ ...size, reducedMotion: true });
      const problems: string[] = [];
      for (const { name, run, verdict } of runsOf(lab)) {
        const selected = verdict.summary?.sideBySide ? [] : ['.row[aria-current=step]'];
        const parts = ['.verdict', ...(lab.track === 'locks' ? ['.picture .lanes'] : ['.picture', ...selected])];
        for (const language of ['en', 'zh-cn'] as const) {
          await panel.send({ type: 'hello', language });
          await panel.snapshot(viewOf(run, { lab: info }));
          const found = await panel.page.evaluate(`[${offScreen(parts)}, ${covered}, ${truncated}].flat()`);
          problems.push(...found.map((problem) => `${name}, ${language}: ${problem}`));
        }
      }
      assert.deepEqual(problems, []);
    });

    it(`keeps the verdict and the main diagram visible in a small window: ${lab.id}`, async () => {
      const info = await describeLab(lab);
      const runs = runsOf(lab).slice(0, isFullSuite ? undefined : 1);
      const problems: string[] = [];
      for (const small of smallSizes) {
        const panel = await open({ ...small, reducedMotion: true });
        for (const { name, run, verdict } of runs) {
          await panel.snapshot(viewOf({ ...run, header: { ...run.header, client: 'mine' } }, { lab: info }));
          const { look } = info.scenes.find(({ id }) => id === run.header.scene);
          const diagram = lab.track !== 'locks' ? '.sequence' : look ? '.picture .lanes' : '#run-view > .card';
          // A table can be taller than a small window.
          const main = verdict.summary?.sideBySide ? '.side-by-side tbody tr' : diagram;
          const found = await panel.page.evaluate(`[${offScreen(['.verdict', main])}, ${truncated}].flat()`);
          problems.push(...found.map((problem) => `${name}, height ${small.height}: ${problem}`));
        }
      }
      assert.deepEqual(problems, []);
    });
  }
});

/** One panel for all tests of a process, emptied before each of them: a page of its own costs a test a second. */
import assert from 'node:assert/strict';
import { after, afterEach } from 'mocha';
import { frugal } from '../support/chromium.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { PanelBrowser, type PanelOptions, type PanelUnderTest, type Theme } from '../support/panel-browser.ts';

let starting: Promise<PanelBrowser> | undefined;
let panel: PanelUnderTest | undefined;

after(async () => (await starting)?.close());

/**
 * Call in a `describe`, whose tests then fail with what went wrong on the page.
 * @returns what empties the panel and has it as a test wants it
 */
export function onePanel(): (options?: PanelOptions) => Promise<PanelUnderTest> {
  afterEach(async function () {
    const faults = panel?.faults.splice(0);
    // Whatever state a test was in that failed, the next one is not to begin with it.
    if (this.currentTest?.isFailed()) {
      await panel?.close();
      panel = undefined;
    }
    assert.deepEqual(faults ?? [], []);
  });
  return async (options) => {
    starting ??= PanelBrowser.start(frugal);
    panel ??= await (await starting).open();
    await panel.reset(options);
    return panel;
  };
}

/** The widest and the narrowest; in the long proof also one between. */
const usualWidths = isFullSuite ? [1000, 360, 300] : [1000, 300];

/** Fails unless what the panel shows fits it in both languages, however wide it is. Keeps a picture by that name. */
export async function assertFits(shown: PanelUnderTest, name: string, widths = usualWidths): Promise<void> {
  await shown.screenshot(name);
  const misfits: string[] = [];
  for (const width of widths) {
    await shown.page.setViewportSize({ width, height: 900 });
    for (const language of ['en', 'zh-cn'] as const) {
      await shown.send({ type: 'hello', language });
      for (const what of await shown.page.evaluate<string[]>('host.misfits()'))
        misfits.push(`${width} ${language}: ${what}`);
    }
  }
  assert.deepEqual(misfits, []);
}

/** Fails unless the words have enough contrast in each theme. */
export async function assertReadable(
  shown: PanelUnderTest,
  themes: readonly Theme[] = ['dark', 'light', 'high-contrast'],
): Promise<void> {
  const weak: string[] = [];
  for (const theme of themes) {
    await shown.dress(theme);
    for (const words of await shown.page.evaluate<string[]>('host.weakWords(4.5)')) weak.push(`${theme}: ${words}`);
  }
  assert.deepEqual(weak, []);
}

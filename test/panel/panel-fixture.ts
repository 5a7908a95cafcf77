/** Shares one panel among all tests in a process, because opening a new page takes about a second. */
import assert from 'node:assert/strict';
import { after, afterEach } from 'mocha';
import { isFullSuite } from '../support/full-suite.ts';
import { frugal } from '../support/panel/chromium.ts';
import { PanelBrowser, type PanelOptions, type PanelUnderTest, type Theme } from '../support/panel/panel-browser.ts';

let starting: Promise<PanelBrowser> | undefined;
let panel: PanelUnderTest | undefined;

after(async () => (await starting)?.close());

/**
 * Provides the shared panel, and fails any test that causes an error in the page. Call inside `describe`.
 * @returns a function that resets the panel with the given options
 */
export function onePanel(): (options?: PanelOptions) => Promise<PanelUnderTest> {
  afterEach(async function () {
    const faults = panel?.faults.splice(0);
    // Discard the page after a failure, so that its state cannot affect the next test.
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

/** Panel widths to test. The default suite tests the two extremes, and the full suite adds an intermediate width. */
const usualWidths = isFullSuite ? [1000, 360, 300] : [1000, 300];

/** Asserts that the content fits the panel at each width in both languages, and saves a screenshot under `name`. */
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

/** Asserts that the text has enough contrast in each theme. */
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

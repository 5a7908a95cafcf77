/** Drives a VS Code window as a user would, through its commands, panel, trees and notifications. */
import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type {
  Browser,
  BrowserContext,
  BrowserContextOptions,
  Frame,
  LaunchOptions,
  Locator,
  Page,
} from 'playwright-core';
import { chromium } from 'playwright-core';
import { root } from '../../../scripts/setup/project-paths.ts';
import { chromiumFlags, chromiumPath, frugal } from '../panel/chromium.ts';
import { chores, oldest } from './code-server.ts';

/** Timeout per test step in milliseconds. The first start on a busy machine is slow. */
const waitLimit = 60_000;

const launch = (...more: string[]): LaunchOptions => ({
  executablePath: chromiumPath(),
  args: [...chromiumFlags, ...more],
});

export function launchChromium(): Promise<Browser> {
  return chromium.launch(launch());
}

export interface Size {
  readonly width?: number;
  readonly height?: number;
}

/**
 * Launches a browser with a temporary profile, so that its windows share cached and compiled scripts and workspace
 * trust decisions.
 */
export async function launchWithProfile(): Promise<BrowserContext> {
  return prepared(await chromium.launchPersistentContext('', { ...launch(...frugal), ...optionsOf() }));
}

function optionsOf({ width = 1400, height = 800 }: Size = {}): BrowserContextOptions {
  return { viewport: { width, height }, permissions: ['clipboard-read', 'clipboard-write'], reducedMotion: 'reduce' };
}

async function prepared(context: BrowserContext): Promise<BrowserContext> {
  context.setDefaultTimeout(waitLimit);
  await context.addInitScript(disableAnimations);
  return context;
}

/**
 * A page script that disables animations. Spinners repaint the whole window 60 times per second, which uses half a core
 * without a GPU.
 */
const disableAnimations = `if (window === top) document.addEventListener('DOMContentLoaded', () => {
  const style = document.createElement('style');
  style.textContent = '.codicon[class*="modifier-spin"]::before, .codicon-loading::before, .codicon[class*="modifier-spin"], .codicon-loading, .progress-bit { animation: none !important } * { backdrop-filter: none !important; transition: none !important }';
  document.head.append(style);
})`;

export class Window {
  readonly page: Page;
  readonly #context: BrowserContext | undefined;
  /** The extension's content security policy violations, as logged by the page and its webviews. */
  readonly violations: string[] = [];

  private constructor(page: Page, context?: BrowserContext) {
    this.#context = context;
    this.page = page;
    page.on('console', (message) => {
      if (/Content Security Policy/.test(message.text()) && message.text().includes('distributed-lab')) {
        this.violations.push(message.text());
      }
    });
  }

  /** Opens a window in a new or shared browser context. Call {@link ready} before running commands. */
  static async open(place: Browser | BrowserContext, url: string, size?: Size): Promise<Window> {
    const own = 'newContext' in place ? await prepared(await place.newContext(optionsOf(size))) : undefined;
    const page = await (own ?? (place as BrowserContext)).newPage();
    const window = new Window(page, own);
    await retryNavigation(() => page.goto(url));
    return window;
  }

  /** Drives a window that is already open, such as that of desktop VS Code. */
  static of(page: Page): Window {
    page.setDefaultTimeout(waitLimit);
    return new Window(page);
  }

  /** Waits until the workbench has rendered and shows the extension's view container. */
  async ready(): Promise<void> {
    const timeout = 2 * waitLimit;
    await this.page.locator('.monaco-workbench .part.statusbar').waitFor({ timeout });
    await this.page.locator('.activitybar [aria-label^="Distributed Lab"]').first().waitFor({ timeout });
  }

  /** Reloads the window, as the browser's reload button does. */
  async reload(): Promise<void> {
    await retryNavigation(() => this.page.reload());
    await this.ready();
  }

  /**
   * Runs a command from the Command Palette by its full title, and selects `answers` in any quick picks that follow.
   * Retries because of three races:
   * - An editor that is opening can steal the focus, which closes the palette.
   * - On a busy machine, the palette can restore the focus after the quick pick opens, which closes the quick pick.
   * - A new window may not have registered the command yet.
   */
  async command(title: string, ...answers: string[]): Promise<void> {
    for (let tries = 4; ; tries--) {
      await this.type(`>${title}`);
      const row = this.row(title).first();
      const timeout = tries > 0 ? 8_000 : waitLimit;
      try {
        await row.click({ timeout });
        for (const answer of answers) await this.pick(answer, timeout);
        return;
      } catch (error) {
        if (tries === 0) throw error;
        await this.page.keyboard.press('Escape');
      }
    }
  }

  /** Playwright's `fill` focuses and types in two steps, so it can type into an editor that takes the focus between them. */
  async #fill(text: string, timeout: number): Promise<void> {
    await this.#quickInput.filter({ visible: true }).evaluate(
      (input, value) => {
        input.focus();
        if (input.ownerDocument.activeElement !== input) throw new Error('The quick input has closed.');
        input.select();
        input.ownerDocument.execCommand(value ? 'insertText' : 'delete', false, value);
      },
      text,
      { timeout },
    );
  }

  /** Retries an action until `expected` is visible. */
  async insist(act: () => Promise<void>, expected: Locator, each = 8_000): Promise<void> {
    for (let tries = 4; ; tries--) {
      await act();
      try {
        return await expected.waitFor({ timeout: tries > 0 ? each : waitLimit });
      } catch (error) {
        if (tries === 0) throw error;
      }
    }
  }

  /** Closes all editors, notifications and the bottom panel. Discards unsaved changes, which outlast a reload. */
  async clear(): Promise<void> {
    const unsaved = this.page.locator('.tab.dirty');
    for (let left = await unsaved.count(); left > 0; left--) {
      await unsaved.first().click();
      await this.page.keyboard.press(chores.discard.key);
      await unsaved.nth(left - 1).waitFor({ state: 'detached' });
    }
    // Test results and the Debug Console open the bottom panel.
    const open = this.page.locator('.tabs-container .tab, .part.panel').or(this.message(''));
    const any = open.filter({ visible: true }).first();
    for (let tries = 6; await any.isVisible(); tries--) {
      assert.ok(tries > 0, 'could not clear the window');
      await this.page.keyboard.press(chores.clear.key);
      // Retry after a timeout, because a page that is closing can swallow the key press.
      await any.waitFor({ state: 'detached', timeout: 8_000 }).catch(() => {});
    }
  }

  /**
   * Opens the palette and enters text, such as '>command' or ':line'. Retries because an editor that is opening can
   * steal the focus, which closes the palette.
   */
  async type(text: string): Promise<void> {
    // If the pointer rests where the palette opens, older versions of VS Code cover the first row with a tooltip.
    await this.page.mouse.move(0, 0);
    for (let tries = 3; ; tries--) {
      try {
        await this.page.keyboard.press('F1');
        await this.#fill(text, 5_000);
        return;
      } catch (error) {
        if (tries === 0) throw error;
      }
    }
  }

  /** Locates a palette or quick pick row by its exact label. */
  row(text: string): Locator {
    return this.page
      .locator('.quick-input-list .monaco-list-row')
      .filter({ has: this.page.getByText(text, { exact: true }) });
  }

  /** Selects a quick pick row. */
  async pick(text: string, timeout = waitLimit): Promise<void> {
    await this.find(text);
    await this.row(text).first().click({ timeout });
  }

  /** Brings a quick pick row into view, filtering the list if necessary. VS Code does not render off-screen rows. */
  async find(text: string): Promise<void> {
    for (let tries = 5; ; tries--) {
      try {
        await this.row(text)
          .first()
          .waitFor({ timeout: tries === 5 ? 500 : 4_000 });
        return;
      } catch (error) {
        if (tries === 0) throw error;
        // On a busy machine, the quick pick may not be open yet.
        await this.#fill(text, 2_000).catch(() => {});
      }
    }
  }

  get #quickInput(): Locator {
    return this.page.locator('.quick-input-widget input[type="text"]');
  }

  /** Waits for the lab panel and returns its frame. */
  panel(): Promise<Frame> {
    return this.#frame('the panel', async (frame) => {
      return (await frame.title()) === 'Distributed Lab' && (await frame.locator('main').isVisible());
    });
  }

  /** Returns the Inspector's frame once its session is in the given phase. */
  inspector(mode: 'sandbox' | 'attach', phase = 'live'): Promise<Frame> {
    return this.#frame(`the ${phase} ${mode} Inspector`, (frame) =>
      frame.locator(`main[data-mode=${mode}][data-phase=${phase}]`).isVisible(),
    );
  }

  async clearClipboard(): Promise<void> {
    await this.page.evaluate(`navigator.clipboard.writeText('empty')`);
  }

  /** Waits until the clipboard contains `part`, and returns its whole text. */
  clipboard(part: string): Promise<string> {
    return this.until(`navigator.clipboard.readText().then((text) => text.includes(${JSON.stringify(part)}) && text)`);
  }

  /**
   * Waits until an expression in the page is truthy. Unlike `waitForFunction`, this method tests the resolved value if
   * the expression returns a promise.
   */
  async until<Value>(expression: string): Promise<Value> {
    for (const deadline = Date.now() + waitLimit; Date.now() < deadline; await this.page.waitForTimeout(100)) {
      const value = await this.page.evaluate<Value>(expression);
      if (value) return value;
    }
    throw new Error(`Timed out waiting for ${expression}`);
  }

  /** Locates an editor tab. */
  tab(name: string | RegExp): Locator {
    return this.page.locator('.tabs-container .tab').filter({ hasText: name });
  }

  /**
   * Clicks a code lens repeatedly until `expected` is visible. VS Code rerenders the lenses whenever an extension
   * updates them. A click has no effect if the lens is rerendered while the mouse button is down.
   */
  async lens(title: string, expected: Locator): Promise<void> {
    await this.insist(() => this.page.locator('.codelens-decoration').getByText(title).click(), expected);
  }

  /** The status bar item that shows the open lab's title, scene and status. */
  get lab(): Locator {
    return this.page.locator('.statusbar-item[id$="distributedLab.status"]');
  }

  /** Locates text in the status bar. */
  status(text: string | RegExp): Locator {
    return this.page.locator('.statusbar-item').getByText(text);
  }

  /** Locates the first editor line that contains `snippet`. */
  line(snippet: string): Locator {
    return this.page.locator('.editor-instance .view-line').filter({ hasText: snippet }).first();
  }

  /** Clicks where a line's breakpoint goes. A redraw replaces the line, so it is found and measured in one step. */
  async clickMargin(snippet: string): Promise<void> {
    const [x, y] = await this.until<[number, number]>(`(() => {
      const line = [...document.querySelectorAll('.editor-instance .view-line')]
        .find((line) => line.textContent.replace(/\\s/g, ' ').includes(${JSON.stringify(snippet)}));
      if (!line) return undefined;
      const margin = line.closest('.monaco-editor').querySelector('.glyph-margin').getBoundingClientRect();
      const { y, height } = line.getBoundingClientRect();
      return [margin.x + margin.width / 2, y + height / 2];
    })()`);
    await this.page.mouse.click(x, y);
  }

  /** Saves the visible editor that has unsaved changes. */
  async save(): Promise<void> {
    const tab = this.page.locator('.tab.active.dirty');
    // After a recent click in a webview, the webview's group can be the active one although the editor has the focus.
    await tab.click();
    await this.page.keyboard.press('Control+s');
    await tab.waitFor({ state: 'detached' });
  }

  /** Pastes `text` over the content of an open, nonempty editor without saving it. */
  async replaceText(name: string | RegExp, text: string): Promise<void> {
    await this.tab(name).click();
    // Wait for the editor to get the focus. Otherwise, another element would receive the key presses.
    await this.page.locator('.monaco-editor.focused').waitFor();
    await this.page.keyboard.press('Control+a');
    const selection = this.page.locator('.monaco-editor.focused .selected-text').first();
    await selection.waitFor({ state: 'attached' });
    await this.page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(text)})`);
    await this.page.keyboard.press('Control+v');
    // Pasting is asynchronous, and the tab may already be dirty.
    await selection.waitFor({ state: 'detached' });
    await this.page.locator('.tab.dirty', { hasText: name }).waitFor();
  }

  /**
   * Repeatedly requests completions in the first editor group until `label` is suggested. Retries are needed because
   * the language server starts slowly and other views can steal the focus.
   */
  async suggestion(label: string): Promise<void> {
    const row = this.page.locator('.suggest-widget .monaco-list-row').filter({ hasText: label });
    for (let tries = 8; ; tries--) {
      await this.page.keyboard.press('Control+1');
      await this.page.keyboard.press('Control+Space');
      try {
        return await row.first().waitFor({ timeout: 5_000 });
      } catch (error) {
        if (tries === 0) throw error;
        await this.page.keyboard.press('Escape');
      }
    }
  }

  /** Locates a notification toast. */
  message(text: string | RegExp): Locator {
    return this.page.locator('.notifications-toasts .notification-list-item').filter({ hasText: text });
  }

  /** Locates a row in a sidebar tree. */
  treeRow(text: string | RegExp): Locator {
    return this.page.locator('.part.sidebar .monaco-list-row').filter({ hasText: text });
  }

  /** Locates a lab's row by its accessible name, because a recycled row briefly keeps its old text. */
  labRow(title: string): Locator {
    return this.page.locator(`.part.sidebar .monaco-list-row[aria-label^="${title} ·"]`).first();
  }

  /** Opens the extension's view container. */
  async openView(): Promise<void> {
    const view = this.page.locator('.part.sidebar .pane-header').filter({ hasText: /^(Home|主页)/ });
    const flask = this.page.locator('.activitybar [aria-label^="Distributed Lab"]').first();
    // If the view was already opening, the click closes it again. Retry until the view is visible.
    await this.insist(async () => void ((await view.isVisible()) || (await flask.click())), view, 3_000);
  }

  /** Clicks a tree row's inline button, which appears on hover. Repeats the hover because a refresh clears it. */
  async press(row: Locator, name: string | RegExp): Promise<void> {
    const button = row.getByRole('button', { name });
    const point = async (): Promise<void> => {
      await this.#scrollTo(row);
      await row.hover();
    };
    await this.insist(point, button, 3_000);
    await button.click();
  }

  /** Scrolls a tree until a row is fully visible. VS Code renders a few more rows than it shows. */
  async #scrollTo(row: Locator): Promise<void> {
    const tree = row.locator('xpath=ancestor::*[@role="tree"]');
    const [seen, wanted] = await Promise.all([tree.boundingBox(), row.boundingBox()]);
    if (!seen || !wanted) return;
    const above = seen.y - wanted.y;
    const below = wanted.y + wanted.height - (seen.y + seen.height);
    if (above <= 0 && below <= 0) return;
    await tree.hover();
    await this.page.mouse.wheel(0, below > 0 ? below : -above);
  }

  /** Scrolls the Home view up until it has a row, because VS Code renders only the rows near the visible ones. */
  async scrollUpTo(row: Locator): Promise<void> {
    const scroll = async (): Promise<void> => {
      await this.page.locator('.part.sidebar [role=tree]').first().hover();
      await this.page.mouse.wheel(0, -1000);
    };
    await this.insist(scroll, row, 1_000);
  }

  /** Expands a tree row without running its command. */
  async expand(row: Locator): Promise<void> {
    const expanded = row.and(this.page.locator('[aria-expanded=true]'));
    const twistie = row.locator('.monaco-tl-twistie');
    await row.waitFor();
    await this.insist(async () => void ((await expanded.isVisible()) || (await twistie.click())), expanded, 3_000);
  }

  /** Opens the Home view, which a lesson may have closed, and lists a lab's scenes. */
  async showScenes(lab = 'Redis lock'): Promise<void> {
    await this.openView();
    await this.expand(this.labRow(lab));
  }

  /** Clicks a lab's row in the Home view until the panel opens. VS Code drops a click if it refreshes the row meanwhile. */
  async startFromTree(row: Locator): Promise<void> {
    await this.insist(() => row.locator('.label-name').click(), this.tab('Distributed Lab').first());
  }

  /** Clicks a scene's Run This Scene button in the tree. */
  async runFromTree(scene: string): Promise<void> {
    await this.press(this.treeRow(scene), 'Run This Scene');
  }

  /** Opens the Redis lock exercise beside the panel with 'mine' selected, regardless of which lab is open. */
  async openExercise(): Promise<void> {
    await this.showScenes();
    await this.press(this.labRow('Redis lock'), 'Open Exercise');
    await this.tab('redis-lock.ts').waitFor();
  }

  /** Waits for a webview that shows `text` and returns its frame. */
  async frameWith(text: string): Promise<Frame> {
    return this.#frame(`a page with '${text}'`, async (frame) => frame.getByText(text).first().isVisible());
  }

  /** Waits for a Markdown preview to show the page with this title. VS Code first loads each page in a hidden frame. */
  async preview(title: string): Promise<Frame> {
    return this.#frame(
      `the page '${title}'`,
      async (frame) =>
        (await frame.locator('h1', { hasText: title }).isVisible()) && (await frame.frameElement()).isVisible(),
    );
  }

  /** Saves a screenshot in out/screenshots. */
  async screenshot(name: string): Promise<void> {
    const folder = join(root, 'out', 'screenshots');
    await mkdir(folder, { recursive: true });
    await this.page.screenshot({ path: join(folder, `${oldest ? 'oldest-editor' : 'e2e'}-${name}.png`) });
  }

  /** Lists the text of the tabs, popups and status bar, for a failure report. */
  async describe(): Promise<string[]> {
    const parts = {
      Tabs: '.tabs-container .tab',
      'Active tabs': '.tab.active',
      'Unsaved tabs': '.tab.dirty',
      Popups: '.monaco-dialog-box, .quick-input-widget, .context-view, .notification-list-item',
      'Status bar': '.statusbar-item',
    };
    const lines = Object.entries(parts).map(async ([name, selector]) => {
      const texts = await this.page.locator(selector).filter({ visible: true }).allInnerTexts();
      return `${name}: ${texts.join(' | ').replace(/\s+/g, ' ') || 'none'}`;
    });
    return Promise.all(lines);
  }

  async close(): Promise<void> {
    await this.page.close();
    await this.#context?.close();
  }

  async #frame(what: string, fits: (frame: Frame) => Promise<boolean>): Promise<Frame> {
    const limit = Date.now() + waitLimit;
    for (;;) {
      const inner = this.page.frames().filter((frame) => frame.parentFrame() !== null);
      // Ignore errors, because a frame can be detached during the query.
      const fitting = await Promise.all(inner.map((frame) => fits(frame).catch(() => false)));
      const found = inner[fitting.indexOf(true)];
      if (found) return found;
      if (Date.now() > limit) throw new Error(`Timed out waiting for ${what}`);
      await this.page.waitForTimeout(50);
    }
  }
}

/** Retries a navigation that Chromium aborted because of a network change, such as a container starting. */
async function retryNavigation(go: () => Promise<unknown>): Promise<void> {
  for (let tries = 5; ; tries--) {
    try {
      await go();
      return;
    } catch (error) {
      if (tries === 0 || !String(error).includes('ERR_NETWORK_CHANGED')) throw error;
    }
  }
}

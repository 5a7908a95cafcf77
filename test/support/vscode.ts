/** One window of VS Code, as a person has it before them: commands, panel, trees, messages, screenshots. */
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
import { root } from '../../scripts/setup/project-paths.ts';
import { chromiumFlags, chromiumPath, frugal } from './chromium.ts';
import { chores, oldest } from './code-server.ts';

/** What a step of a test may take at the most, ms; a first start on a busy machine is slow. */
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
 * A person's browser: what it has loaded and compiled once it keeps, in a profile that goes with it, and all its windows know whom
 * the person trusts.
 */
export async function launchWithProfile(): Promise<BrowserContext> {
  return prepared(await chromium.launchPersistentContext('', { ...launch(...frugal), ...optionsOf() }));
}

function optionsOf({ width = 1400, height = 800 }: Size = {}): BrowserContextOptions {
  return { viewport: { width, height }, permissions: ['clipboard-read', 'clipboard-write'], reducedMotion: 'reduce' };
}

async function prepared(context: BrowserContext): Promise<BrowserContext> {
  context.setDefaultTimeout(waitLimit);
  await context.addInitScript(stillness);
  return context;
}

/**
 * Signs that spin until something is done have the whole window drawn 60 times a second, which without a graphics card takes
 * half a processor.
 */
const stillness = `if (window === top) document.addEventListener('DOMContentLoaded', () => {
  const style = document.createElement('style');
  style.textContent = '.codicon[class*="modifier-spin"]::before, .codicon-loading::before, .codicon[class*="modifier-spin"], .codicon-loading, .progress-bit { animation: none !important } * { backdrop-filter: none !important; transition: none !important }';
  document.head.append(style);
})`;

export class Window {
  readonly page: Page;
  readonly #context: BrowserContext | undefined;
  /** Errors in the console of the page and of its webviews that speak of a refused resource or script. */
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

  /** Opens a window in a browser of its own, or in one that others use too; {@link ready} tells when VS Code takes commands. */
  static async open(place: Browser | BrowserContext, url: string, size?: Size): Promise<Window> {
    const own = 'newContext' in place ? await prepared(await place.newContext(optionsOf(size))) : undefined;
    const page = await (own ?? (place as BrowserContext)).newPage();
    const window = new Window(page, own);
    await insistOnPage(() => page.goto(url));
    return window;
  }

  /** Waits for the workbench: its parts drawn and our view container there, so the extension is known. */
  async ready(): Promise<void> {
    const timeout = 2 * waitLimit;
    await this.page.locator('.monaco-workbench .part.statusbar').waitFor({ timeout });
    await this.page.locator('.activitybar [aria-label^="Distributed Lab"]').first().waitFor({ timeout });
  }

  /** Loads the window anew, as the browser's own button does. */
  async reload(): Promise<void> {
    await insistOnPage(() => this.page.reload());
    await this.ready();
  }

  /**
   * Runs a command from the palette by its full title, and picks these rows where it asks. What is just being opened may take
   * the focus, which closes the palette; on a busy machine the palette gives the focus back only when the command has asked
   * already, which closes the question; and a window that has just been opened does not know the command yet: then it is run again.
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

  /** Does something again until `taken` comes into sight. */
  async insist(act: () => Promise<void>, taken: Locator, each = 8_000): Promise<void> {
    for (let tries = 4; ; tries--) {
      await act();
      try {
        return await taken.waitFor({ timeout: tries > 0 ? each : waitLimit });
      } catch (error) {
        if (tries === 0) throw error;
      }
    }
  }

  /** Closes all editors, messages and the panel at the bottom, where they are open. */
  async clear(): Promise<void> {
    // Results of tests and the debugger's console open the panel.
    const open = this.page.locator('.tabs-container .tab, .part.panel').or(this.message(''));
    const any = open.filter({ visible: true }).first();
    for (let tries = 6; await any.isVisible(); tries--) {
      assert.ok(tries > 0, 'the window cannot be cleared');
      await this.page.keyboard.press(chores.clear.key);
      // A key that goes to a page which is being closed is lost.
      await any.waitFor({ state: 'detached', timeout: 8_000 }).catch(() => {});
    }
  }

  /**
   * Opens the palette with a text in it: '>' and a command, ':' and a line. An editor that is just being opened may take the
   * focus, which closes the palette again.
   */
  async type(text: string): Promise<void> {
    for (let tries = 3; ; tries--) {
      try {
        await this.page.keyboard.press('F1');
        await this.#quickInput.fill(text, { timeout: 5_000 });
        return;
      } catch (error) {
        if (tries === 0) throw error;
      }
    }
  }

  /** A row of the palette or of a quick pick, by the text that it begins with. */
  row(text: string): Locator {
    return this.page
      .locator('.quick-input-list .monaco-list-row')
      .filter({ has: this.page.getByText(text, { exact: true }) });
  }

  /** Picks a row of a quick pick. */
  async pick(text: string, timeout = waitLimit): Promise<void> {
    await this.find(text);
    await this.row(text).first().click({ timeout });
  }

  /** Brings a row of a quick pick into view: VS Code draws no row that is out of sight, and typing leaves only those that fit. */
  async find(text: string): Promise<void> {
    for (let tries = 5; ; tries--) {
      try {
        await this.row(text)
          .first()
          .waitFor({ timeout: tries === 5 ? 500 : 4_000 });
        return;
      } catch (error) {
        if (tries === 0) throw error;
        // On a busy machine a command takes its time to ask.
        await this.#quickInput.fill(text, { timeout: 2_000 }).catch(() => {});
      }
    }
  }

  get #quickInput(): Locator {
    return this.page.locator('.quick-input-widget input[type="text"]');
  }

  /** The frame in which the panel's page is, once it is there. */
  panel(): Promise<Frame> {
    return this.#frame('the panel', async (frame) => {
      return (await frame.title()) === 'Distributed Lab' && (await frame.locator('main').isVisible());
    });
  }

  /** The frame of the Inspector, once its session is in the given phase. */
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

  /** Waits until an expression in the page is truthy. Unlike `waitForFunction`, it awaits a promise before testing it. */
  async until<Value>(expression: string): Promise<Value> {
    for (const deadline = Date.now() + waitLimit; Date.now() < deadline; await this.page.waitForTimeout(100)) {
      const value = await this.page.evaluate<Value>(expression);
      if (value) return value;
    }
    throw new Error(`Timed out waiting for ${expression}`);
  }

  /** The tab of an editor. */
  tab(name: string | RegExp): Locator {
    return this.page.locator('.tabs-container .tab').filter({ hasText: name });
  }

  /**
   * Clicks a lens over the code, until `taken` comes into sight: VS Code draws lenses anew whenever an extension has
   * more to say, and a button that goes between the press and the release of the mouse hears of neither.
   */
  async lens(title: string, taken: Locator): Promise<void> {
    await this.insist(() => this.page.locator('.codelens-decoration').getByText(title).click(), taken);
  }

  /** What the status bar says of the lab that is open: its title, its scene and how that stands. */
  get lab(): Locator {
    return this.page.locator('.statusbar-item[id$="distributedLab.status"]');
  }

  /** Words in the status bar. */
  status(text: string | RegExp): Locator {
    return this.page.locator('.statusbar-item').getByText(text);
  }

  /** A line of the code in an editor, by words in it. */
  line(words: string): Locator {
    return this.page.locator('.editor-instance .view-line').filter({ hasText: words }).first();
  }

  /** Saves the editor that has the focus. */
  async save(): Promise<void> {
    await this.page.keyboard.press('Control+s');
    await this.page.locator('.tab.active.dirty').waitFor({ state: 'detached' });
  }

  /** Writes this text instead of what is in an open editor, as with the keyboard; it is not saved. */
  async replaceText(name: string, text: string): Promise<void> {
    await this.tab(name).click();
    // Keys that come before the focus go elsewhere.
    await this.page.locator('.monaco-editor.focused').waitFor();
    await this.page.keyboard.press('Control+a');
    await this.page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(text)})`);
    await this.page.keyboard.press('Control+v');
    await this.page.locator('.tab.dirty', { hasText: name }).waitFor();
  }

  /**
   * Asks for completions where the cursor in the first column is until this one is among them: the language's server
   * takes its time to start, and what opens meanwhile may take the focus.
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

  /** A message at the bottom right. */
  message(text: string | RegExp): Locator {
    return this.page.locator('.notifications-toasts .notification-list-item').filter({ hasText: text });
  }

  /** A row of one of our trees. */
  treeRow(text: string | RegExp): Locator {
    return this.page.locator('.part.sidebar .monaco-list-row').filter({ hasText: text });
  }

  /** The row of a lab, by the name that it has for a screen reader: a row that VS Code uses again keeps its old text for a moment. */
  labRow(title: string): Locator {
    return this.page.locator(`.part.sidebar .monaco-list-row[aria-label^="${title} "]`);
  }

  /** Opens our view container. */
  async openView(): Promise<void> {
    const view = this.page.locator('.part.sidebar .pane-header').filter({ hasText: /^(Labs|实验)/ });
    const flask = this.page.locator('.activitybar [aria-label^="Distributed Lab"]').first();
    // A view that was just being opened is closed by the click.
    await this.insist(async () => void ((await view.isVisible()) || (await flask.click())), view, 3_000);
  }

  /** Presses a button of a tree's row, which is there under the pointer. A tree that is drawn anew forgets where that is. */
  async press(row: Locator, name: string | RegExp): Promise<void> {
    const button = row.getByRole('button', { name });
    const point = async (): Promise<void> => {
      await this.#scrollTo(row);
      await row.hover();
    };
    await this.insist(point, button, 3_000);
    await button.click();
  }

  /** Scrolls a tree until a row can be seen whole: VS Code draws a few rows more than it shows. */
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

  /** Presses the inline button of a lab in the tree. */
  async startFromTree(row: Locator): Promise<void> {
    await this.press(row, 'Start Lab');
  }

  /** Presses the inline button of a scene in the tree. */
  async runFromTree(scene: string): Promise<void> {
    await this.press(this.treeRow(scene), 'Run This Scene');
  }

  /** Opens the exercise of Redis lock, whatever lab was in sight: its file, the panel beside it, and 'mine' chosen. */
  async openExercise(): Promise<void> {
    await this.openView();
    await this.press(this.labRow('Redis lock'), 'Open Exercise');
    await this.tab('redis-lock.ts').waitFor();
  }

  /** The frame of a webview that shows a text. */
  async frameWith(text: string): Promise<Frame> {
    return this.#frame(`a page with '${text}'`, async (frame) => frame.getByText(text).first().isVisible());
  }

  /** Keeps a picture in out/screenshots. */
  async screenshot(name: string): Promise<void> {
    const folder = join(root, 'out', 'screenshots');
    await mkdir(folder, { recursive: true });
    await this.page.screenshot({ path: join(folder, `${oldest ? 'oldest-editor' : 'e2e'}-${name}.png`) });
  }

  async close(): Promise<void> {
    await this.page.close();
    await this.#context?.close();
  }

  async #frame(what: string, fits: (frame: Frame) => Promise<boolean>): Promise<Frame> {
    const limit = Date.now() + waitLimit;
    for (;;) {
      const inner = this.page.frames().filter((frame) => frame.parentFrame() !== null);
      // A frame can go while it is asked.
      const fitting = await Promise.all(inner.map((frame) => fits(frame).catch(() => false)));
      const found = inner[fitting.indexOf(true)];
      if (found) return found;
      if (Date.now() > limit) throw new Error(`${what} is not in sight`);
      await this.page.waitForTimeout(50);
    }
  }
}

/** Chromium gives up a page while a network comes or goes, as with each container that is started meanwhile: then it goes there again. */
async function insistOnPage(go: () => Promise<unknown>): Promise<void> {
  for (let tries = 5; ; tries--) {
    try {
      await go();
      return;
    } catch (error) {
      if (tries === 0 || !String(error).includes('ERR_NETWORK_CHANGED')) throw error;
    }
  }
}

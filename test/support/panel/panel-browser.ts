/**
 * Runs the panel in a browser with the extension's HTML and content security policy, and real VS Code theme colors. The
 * test acts as the extension host.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename } from 'node:path';
import { build } from 'esbuild';
import { type Browser, type BrowserContext, chromium, type Page } from 'playwright-core';
import type { FromPanel, ToPanel } from '../../../src/common/protocol/panel-messages.ts';
import { emptyView, type View, type ViewMessage } from '../../../src/common/protocol/panel-state.ts';
import type { Language } from '../../../src/common/text/text.ts';
import { panelHtml } from '../../../src/extension/panel/webview-html.ts';
import { chromiumFlags, chromiumPath } from './chromium.ts';
import themes from './themes.json' with { type: 'json' };

export type Theme = keyof typeof themes;

export interface PanelOptions {
  readonly theme?: Theme;
  readonly width?: number;
  readonly height?: number;
  readonly language?: Language;
  /** Whether the user prefers reduced motion. */
  readonly reducedMotion?: boolean;
  /** Whether to bypass the content security policy so that the page can connect to servers. */
  readonly connects?: boolean;
}

export function startBrowser(flags: readonly string[] = []): Promise<Browser> {
  return chromium.launch({ executablePath: chromiumPath(), args: [...chromiumFlags, ...flags] });
}

/** Bundles the entry points and returns the output by URL path, such as '/panel.js' and '/panel.css'. */
export async function bundled(entryPoints: Readonly<Record<string, string>>): Promise<Map<string, string>> {
  const { outputFiles } = await build({
    entryPoints,
    outdir: 'out',
    bundle: true,
    write: false,
    minify: true,
    format: 'iife',
    platform: 'browser',
    target: 'es2024',
    define: { 'process.env.NODE_ENV': '"production"' },
  });
  return new Map(outputFiles.map((file) => [`/${basename(file.path)}`, file.text]));
}

interface Site {
  readonly origin: string;
  /** The bundled source of `panel/browser/host-side.ts`. */
  readonly hostSide: string;
}

/** Serves the panel and opens it in a browser. `close` stops both the server and the browser. */
export class PanelBrowser {
  readonly #browser: Browser;
  readonly #server: Server;
  readonly #site: Site;

  private constructor(browser: Browser, server: Server, hostSide: string) {
    this.#browser = browser;
    this.#server = server;
    this.#site = { origin: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, hostSide };
  }

  /** Bundles the panel as the build does and starts the browser. */
  static async start(flags: readonly string[] = [], entry = 'webview/main.ts'): Promise<PanelBrowser> {
    const files = await bundled({ panel: entry, 'host-side': 'test/panel/browser/host-side.ts' });
    const server = createServer((request, response) => {
      const path = request.url ?? '/';
      const origin = `http://${request.headers.host}`;
      const [type, body] = path.endsWith('.js')
        ? ['text/javascript', files.get(path)]
        : path.endsWith('.css')
          ? ['text/css', files.get(path)]
          : ['text/html', path === '/' ? page(origin) : undefined];
      // Browsers request the favicon automatically.
      if (path === '/favicon.ico') return response.writeHead(204).end();
      response.writeHead(body === undefined ? 404 : 200, { 'content-type': `${type}; charset=utf-8` }).end(body);
    });
    const browser = await startBrowser(flags);
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new PanelBrowser(browser, server, files.get('/host-side.js') ?? '');
  }

  /** Opens a panel and waits until it has rendered and requested its first snapshot. */
  async open(options: PanelOptions = {}): Promise<PanelUnderTest> {
    const context = await this.#browser.newContext({ bypassCSP: options.connects ?? false });
    const panel = new PanelUnderTest(context, await context.newPage());
    await panel.load(this.#site);
    await panel.reset(options);
    return panel;
  }

  async close(): Promise<void> {
    await this.#browser.close();
    this.#server.close();
    this.#server.closeAllConnections();
  }
}

function page(origin: string): string {
  const [script, style] = [`${origin}/panel.js`, `${origin}/panel.css`];
  return panelHtml({ cspSource: origin, nonce: 'test', script, style, language: 'en', title: 'Distributed Lab' });
}

/** A panel open in the browser. Its methods let a test send and receive messages in place of the extension host. */
export class PanelUnderTest {
  readonly page: Page;
  /**
   * Problems that the page reported: console errors, console warnings, uncaught exceptions and content security policy
   * violations.
   */
  readonly faults: string[] = [];
  readonly #context: BrowserContext;
  #site: Site | undefined;
  #seq = 0;

  constructor(context: BrowserContext, page: Page) {
    this.#context = context;
    this.page = page;
    page.on('console', (line) => {
      if (line.type() === 'error' || line.type() === 'warning') this.faults.push(line.text());
    });
    page.on('pageerror', (error) => this.faults.push(String(error)));
  }

  async load(site: Site): Promise<void> {
    this.#site = site;
    await this.page.addInitScript(`{ const theme = ${JSON.stringify(themes.dark)}; ${site.hostSide} }`);
    await this.#begin(site);
  }

  async #begin({ origin }: Site): Promise<void> {
    await this.page.goto(origin);
    await this.until('host.ready()');
  }

  /** Clears the previous test's content from the panel and applies `options`. */
  async reset(options: Omit<PanelOptions, 'connects'> = {}): Promise<void> {
    const { theme = 'dark', width = 640, height = 900, language = 'en', reducedMotion = false } = options;
    // Cards stay expanded or collapsed until the page is reloaded.
    if (this.#site && (await this.page.evaluate('host.keepsSomething()'))) await this.#begin(this.#site);
    await this.page.mouse.move(0, 0);
    await this.page.emulateMedia({ reducedMotion: reducedMotion ? 'reduce' : 'no-preference' });
    await this.page.setViewportSize({ width, height });
    await this.dress(theme);
    const snapshot = { type: 'snapshot', seq: this.#seq, now: -1, view: emptyView } as const;
    const progress = { type: 'exercise', lab: '', scenes: {}, hints: 0, solutionSeen: false } as const;
    await this.send({ type: 'hello', language }, progress, { type: 'view', message: snapshot });
    await this.posted();
  }

  /** Expands a collapsed card. */
  async unfold(title: string): Promise<void> {
    await this.page.locator('.card.is-folded .fold', { hasText: title }).click();
    await this.page.locator('.card:not(.is-folded) .fold', { hasText: title }).waitFor();
  }

  async selectTab(name: string): Promise<void> {
    await this.page.getByRole('tab', { name }).click();
    await this.send();
  }

  /** Switches to another theme. */
  async dress(theme: Theme): Promise<void> {
    await this.page.evaluate(`host.dress(${JSON.stringify(themes[theme])})`);
  }

  /** Waits until a JavaScript expression is true in the page. The content security policy blocks `waitForFunction`. */
  async until(expression: string): Promise<void> {
    await this.page.evaluate(`host.until(() => ${expression})`);
  }

  /** Waits until the playhead's label equals `time`. */
  async playheadAt(time: string): Promise<void> {
    await this.until(`document.querySelector('.playhead text')?.textContent === '${time}'`);
  }

  /** Simulates messages from the extension host, and waits for the panel to render the result. */
  async send(...messages: readonly ToPanel[]): Promise<void> {
    await this.sendRaw(...messages);
  }

  /** Posts arbitrary values, including invalid messages. */
  async sendRaw(...messages: readonly unknown[]): Promise<void> {
    await this.page.evaluate(`host.send(...${JSON.stringify(messages)})`);
  }

  async snapshot(view: View, now = -1): Promise<void> {
    await this.send({ type: 'view', message: { type: 'snapshot', seq: this.#seq, now, view } });
  }

  async batch(changes: Extract<ViewMessage, { type: 'batch' }>['changes'], now = -1): Promise<void> {
    await this.send({ type: 'view', message: { type: 'batch', seq: ++this.#seq, now, changes } });
  }

  /** Skips `count` sequence numbers to simulate lost batches. */
  lose(count: number): void {
    this.#seq += count;
  }

  /** Returns the messages that the panel has posted since the last call, except those that only report the selection. */
  async posted(): Promise<FromPanel[]> {
    return (await this.allPosted()).filter(({ type }) => type !== 'follow');
  }

  allPosted(): Promise<FromPanel[]> {
    return this.page.evaluate('host.take()');
  }

  screenshot(name: string): Promise<unknown> {
    return this.page.screenshot({ path: `out/screenshots/panel-${name}.png`, fullPage: true });
  }

  close(): Promise<void> {
    return this.#context.close();
  }
}

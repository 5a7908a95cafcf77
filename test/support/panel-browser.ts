/** The panel in a real browser, on a page like VS Code's: the host's own HTML and policy, a theme's real colours, a host that is the test. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename } from 'node:path';
import { build } from 'esbuild';
import { type Browser, type BrowserContext, chromium, type Page } from 'playwright-core';
import { panelHtml } from '../../src/host/panel/webview-html.ts';
import type { FromPanel, ToPanel } from '../../src/protocol/panel-messages.ts';
import { emptyView, type View, type ViewMessage } from '../../src/protocol/panel-state.ts';
import type { Language } from '../../src/protocol/text.ts';
import { chromiumFlags, chromiumPath } from './chromium.ts';
import themes from './themes.json' with { type: 'json' };

export type Theme = keyof typeof themes;

export interface PanelOptions {
  readonly theme?: Theme;
  readonly width?: number;
  readonly height?: number;
  readonly language?: Language;
  /** The person has asked for no motion. */
  readonly reducedMotion?: boolean;
  /** The page may connect to servers, in spite of its policy. */
  readonly connects?: boolean;
}

export function startBrowser(flags: readonly string[] = []): Promise<Browser> {
  return chromium.launch({ executablePath: chromiumPath(), args: [...chromiumFlags, ...flags] });
}

/** What the build makes of these entry points, by name: '/panel.js', '/panel.css'. */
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
  /** Source of `panel/browser/host-side.ts`. */
  readonly hostSide: string;
}

/** Serves the panel and opens it in one browser; `close` ends both. */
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
      // Browsers ask for it by themselves.
      if (path === '/favicon.ico') return response.writeHead(204).end();
      response.writeHead(body === undefined ? 404 : 200, { 'content-type': `${type}; charset=utf-8` }).end(body);
    });
    const browser = await startBrowser(flags);
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new PanelBrowser(browser, server, files.get('/host-side.js') ?? '');
  }

  /** A panel that is drawn and has asked for its first snapshot. */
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

/** A panel, and the host's side of its messages. */
export class PanelUnderTest {
  readonly page: Page;
  /** What went wrong on the page: errors on the console, exceptions, refusals by the policy. */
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

  /** Shows no lab any more, in a window of this kind: what the next one looks like does not depend on what was shown before. */
  async reset(options: Omit<PanelOptions, 'connects'> = {}): Promise<void> {
    const { theme = 'dark', width = 640, height = 900, language = 'en', reducedMotion = false } = options;
    // What a person has opened and folded stays as long as the page does.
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

  /** Opens a card that is folded. */
  async unfold(title: string): Promise<void> {
    await this.page.locator('.card.is-folded .fold', { hasText: title }).click();
    await this.page.locator('.card:not(.is-folded) .fold', { hasText: title }).waitFor();
  }

  /** The person has chosen another theme. */
  async dress(theme: Theme): Promise<void> {
    await this.page.evaluate(`host.dress(${JSON.stringify(themes[theme])})`);
  }

  /** Resolves once a JavaScript expression is true in the page. The page's policy allows no other way to wait for one. */
  async until(expression: string): Promise<void> {
    await this.page.evaluate(`host.until(() => ${expression})`);
  }

  /** Resolves once the playhead is at a time, as it is written. */
  async playheadAt(time: string): Promise<void> {
    await this.until(`document.querySelector('.playhead text')?.textContent === '${time}'`);
  }

  /** Posts messages as the host does; resolves when the panel has drawn them. */
  async send(...messages: readonly ToPanel[]): Promise<void> {
    await this.sendRaw(...messages);
  }

  /** The same with anything at all. */
  async sendRaw(...messages: readonly unknown[]): Promise<void> {
    await this.page.evaluate(`host.send(...${JSON.stringify(messages)})`);
  }

  async snapshot(view: View, now = -1): Promise<void> {
    await this.send({ type: 'view', message: { type: 'snapshot', seq: this.#seq, now, view } });
  }

  async batch(changes: Extract<ViewMessage, { type: 'batch' }>['changes'], now = -1): Promise<void> {
    await this.send({ type: 'view', message: { type: 'batch', seq: ++this.#seq, now, changes } });
  }

  /** Leaves out so many numbers: batches that never came. */
  lose(count: number): void {
    this.#seq += count;
  }

  /** What the panel has posted since the last call. */
  posted(): Promise<FromPanel[]> {
    return this.page.evaluate('host.take()');
  }

  screenshot(name: string): Promise<unknown> {
    return this.page.screenshot({ path: `out/screenshots/panel-${name}.png`, fullPage: true });
  }

  close(): Promise<void> {
    return this.#context.close();
  }
}

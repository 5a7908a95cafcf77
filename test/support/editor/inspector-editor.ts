/** Drives the Inspector in a real VS Code window. */
import { execFile } from 'node:child_process';
import { parseEnv, promisify } from 'node:util';
import type { Frame, Locator } from 'playwright-core';
import type { Window } from './vscode.ts';

export async function redisCli(url: string, ...command: string[]): Promise<string> {
  return (await promisify(execFile)('redis-cli', ['--no-auth-warning', '-u', url, ...command])).stdout.trim();
}

export class InspectorEditor {
  readonly #window: Window;

  constructor(window: Window) {
    this.#window = window;
  }

  /** The palette, a quick pick or an input box. */
  get prompt(): Locator {
    return this.#window.page.locator('.quick-input-widget');
  }

  get stopDialog(): Locator {
    return this.#window.page.locator('.monaco-dialog-box', { hasText: 'discard its data' });
  }

  async start(): Promise<Frame> {
    await this.#window.command('Distributed Lab: Start Sandbox');
    return this.#window.inspector('sandbox');
  }

  async stop(): Promise<void> {
    await this.#window.command('Distributed Lab: Stop Sandbox…');
    await this.stopDialog.getByRole('button', { name: 'Stop Sandbox' }).click();
    await this.#window.inspector('sandbox', 'stopped');
  }

  /** Returns the sandbox's environment variables by running the copy command and parsing the clipboard. */
  async variables(): Promise<Record<string, string | undefined>> {
    const window = this.#window;
    await window.clearClipboard();
    await window.command('Distributed Lab: Copy Sandbox URL or Variables…', 'All environment variables');
    return parseEnv(await window.clipboard('REDIS_URL='));
  }

  /** Runs a command in a new sandbox terminal. */
  async runInTerminal(command: string): Promise<void> {
    const { page } = this.#window;
    await (await this.#window.inspector('sandbox')).locator('[data-action=terminal]').first().click();
    const terminal = page.locator('.terminal-wrapper.active .xterm');
    await terminal.locator('.xterm-rows', { hasText: /REDIS_URL.*[$#%>]\s*$/s }).waitFor();
    await terminal.click();
    await page.keyboard.type(`${command}\n`);
  }

  /** Fills in the input box that shows `question`, and accepts it. */
  async reply(question: string | RegExp, value: string): Promise<void> {
    const input = this.prompt.filter({ hasText: question }).locator('.quick-input-box input');
    await input.fill(value);
    await input.press('Enter');
  }

  /** Waits for a matching decoration beside the line that contains `code`, and returns its text. */
  async note(code: string, pattern: RegExp): Promise<string> {
    const find = `[...document.querySelectorAll('.editor-instance .view-line')]
      .filter((line) => line.textContent.replace(/\\s/g, ' ').includes(${JSON.stringify(code)}))
      .flatMap((line) => [...line.querySelectorAll('span')])
      .map((span) => getComputedStyle(span, '::after').content.slice(1, -1).replace(/\\s/g, ' '))
      .find((note) => ${pattern}.test(note))`;
    return this.#window.until<string>(find);
  }
}

/** A page object for the lab panel in a VS Code window. Controls are located by their labels. */
import type { Locator } from 'playwright-core';
import type { Language } from '../../src/common/protocol/text.ts';
import type { Window } from './vscode.ts';

const runs = { en: 'Run scene', 'zh-cn': '运行场景' } as const;

export class PanelPage {
  readonly #window: Window;
  readonly #language: Language;

  constructor(window: Window, language: Language = 'en') {
    this.#window = window;
    this.#language = language;
  }

  async button(name: string): Promise<Locator> {
    return (await this.#window.panel()).getByRole('button', { name, exact: true });
  }

  /** Clicks Run scene once the button is enabled. */
  async run(): Promise<void> {
    const panel = await this.#window.panel();
    await panel.locator('vscode-button.run:not([disabled])', { hasText: runs[this.#language] }).click();
  }

  /** Waits for a run that is starting to end. Until it starts, the panel still shows the previous run's verdict. */
  async runEnded(): Promise<void> {
    const stop = (await this.#window.panel()).locator('vscode-button.run.stop');
    await stop.waitFor();
    await stop.waitFor({ state: 'detached' });
  }

  async choose(client: string): Promise<void> {
    await (await this.#window.panel()).getByRole('radio', { name: client }).click();
  }

  async chosenClient(client: string): Promise<void> {
    await (await this.#window.panel()).locator(`[role=radio][aria-checked=true]:text-is("${client}")`).waitFor();
  }

  /** Selects a scene by its number, starting at 1. */
  async scene(number: number): Promise<void> {
    const panel = await this.#window.panel();
    await panel
      .locator('.dots button')
      .nth(number - 1)
      .click();
    await panel.locator(`#scene-title .number:text-is("${number}")`).waitFor();
  }

  /** Waits for a verdict with the given outcome and returns its sentence. */
  async verdict(outcome: 'Passed' | 'Failed' | 'Aborted' | '没守住'): Promise<string> {
    const panel = await this.#window.panel();
    const card = panel.locator('.verdict', { has: panel.getByRole('img', { name: outcome }) });
    return (await card.locator('h3').textContent()) ?? '';
  }
}

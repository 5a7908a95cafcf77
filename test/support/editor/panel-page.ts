/** A page object for the lab panel in a VS Code window. Controls are located by their labels. */
import type { Locator } from 'playwright-core';
import type { Language } from '../../../src/common/text/text.ts';
import type { Window } from './vscode.ts';

const runs = { en: /run/i, 'zh-cn': /运行/ } as const;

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

  /** Runs the selected scene, skipping its question. */
  async run(): Promise<void> {
    const panel = await this.#window.panel();
    await panel.locator('vscode-button.run:not([disabled])', { hasText: runs[this.#language] }).click();
  }

  /** Takes the offered action once it has this label. */
  async next(label: string): Promise<void> {
    await (await this.#window.panel()).locator('.action-bar .next', { hasText: label }).click();
  }

  /** Waits for a run that is starting to end. Until it starts, the panel still shows the previous run's verdict. */
  async runEnded(): Promise<void> {
    const stop = (await this.#window.panel()).locator('vscode-button.run.stop');
    await stop.waitFor();
    await stop.waitFor({ state: 'detached' });
  }

  async choose(client: string): Promise<void> {
    await (await this.#window.panel()).locator('select.client-choice').selectOption({ label: client });
  }

  async chosenClient(client: string): Promise<void> {
    await (await this.#window.panel())
      .locator(`.client-choice option[selected]:text-is("${client}")`)
      .waitFor({ state: 'attached' });
  }

  /** Selects a scene by its number, starting at 1. */
  async scene(number: number): Promise<void> {
    const panel = await this.#window.panel();
    await panel
      .locator('.dots .dot')
      .nth(number - 1)
      .click();
    await panel.locator(`#scene-title .number:text-is("${number}")`).waitFor();
  }

  /** Waits until step mode has played a number of moves and is ready for the next one. */
  async position(moves: number): Promise<void> {
    await (await this.#window.panel()).locator(`.step-mode[data-moves="${moves}"][aria-busy=false]`).waitFor();
  }

  /** Waits for a verdict with the given outcome and returns its sentence. */
  async verdict(outcome: 'Passed' | 'Failed' | 'Undecided' | '失败'): Promise<string> {
    const panel = await this.#window.panel();
    const card = panel.locator('.verdict', { has: panel.getByRole('img', { name: outcome }) });
    return (await card.locator('h3').textContent()) ?? '';
  }
}

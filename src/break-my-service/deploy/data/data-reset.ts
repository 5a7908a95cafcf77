/** Saves the data and the files that every run starts with, and restores them. */
import { errorMessage, HumanError } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';
import type { AppData } from '../../../servers/core/app-data.ts';
import type { AppSandbox } from '../sandbox.ts';

export class DataReset {
  /** Whether a command has changed a schema since the last reset. */
  hasStructuralChange = false;
  readonly #sandbox: AppSandbox;

  constructor(sandbox: AppSandbox) {
    this.#sandbox = sandbox;
  }

  async save(): Promise<void> {
    this.dropScenario();
    await Promise.all(this.#stores.map((store) => store.save()));
  }

  /** Makes resets return to the current state. Returns false, and drops any such state, if that would not be exact. */
  async saveScenario(): Promise<boolean> {
    this.dropScenario();
    if (this.hasStructuralChange) return false;
    const results = await Promise.all(this.#stores.map((store) => store.saveScenario().catch(() => false)));
    if (results.includes(false)) this.dropScenario();
    return !results.includes(false);
  }

  /** Makes resets return to the state of {@link save} again. */
  dropScenario(): void {
    for (const store of this.#stores) store.dropScenario?.();
  }

  /** @throws HumanError 'app-reset-failed' */
  async restore(): Promise<void> {
    const thorough = this.hasStructuralChange;
    this.hasStructuralChange = false;
    try {
      await Promise.all(this.#stores.map((store) => store.restore(thorough)));
    } catch (error) {
      this.hasStructuralChange = true;
      throw new HumanError(
        'app-reset-failed',
        text(
          `The sandbox's data could not be reset: ${errorMessage(error)}.`,
          `无法重置沙箱中的数据：${errorMessage(error)}。`,
        ),
        text(
          'Check that the scenario does not alter existing tables, then run the test again.',
          '请确认场景不会修改已有表的结构，然后重新运行。',
        ),
      );
    }
  }

  get #stores(): AppData[] {
    return [...this.#sandbox.data.values(), this.#sandbox.files];
  }
}

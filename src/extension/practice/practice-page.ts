/** Shows a page of practice, and runs the actions that the learner chooses on it. */
import type { PracticePage } from '../../common/protocol/practice.ts';
import { cancelledError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Host } from '../actions/host.ts';
import type { LabRequestOptions } from '../processes/lab-process.ts';

export type Action = PracticePage['next'];
export type Part = PracticePage['parts'][number];
/** Returns an action for the page that is being described. */
export type Offer = (id: string, label: Text, run: () => unknown) => Action;

let shown: Practice | undefined;
/** Only the actions on the current page can run, so a second click on a button that has changed does nothing. */
let offered = new Map<string, () => unknown>();

export function runPracticeAction(id: string): unknown {
  return offered.get(id)?.();
}

/** A review or an incident. It runs one check at a time. Until the check has an answer, its page offers only to stop. */
export abstract class Practice {
  protected readonly host: Host;
  #check: { readonly abort: AbortController; status: Text; hasAnswer?: true } | undefined;
  #ended: Promise<unknown> | undefined;

  constructor(host: Host) {
    this.host = host;
  }

  protected abstract describe(offer: Offer, isChecking: boolean): PracticePage;

  protected get isShown(): boolean {
    return shown === this;
  }

  /** Replaces any other practice. */
  protected take(): void {
    if (shown !== this) void shown?.close();
    shown = this;
    this.update();
  }

  async close(): Promise<void> {
    void this.stop();
  }

  /** Cancels the check, and resolves when it has ended. */
  protected async stop(): Promise<void> {
    this.#check?.abort.abort(cancelledError());
    await this.#ended?.catch(() => {});
  }

  /** Gives the page its actions back while the check continues. */
  protected showAnswer(): void {
    if (this.#check) this.#check.hasAnswer = true;
    this.update();
  }

  protected update(): void {
    if (shown !== this) return;
    const actions = new Map<string, () => unknown>();
    const offer: Offer = (id, label, run) => {
      actions.set(id, run);
      return { id, label };
    };
    let page = this.describe(offer, this.#check !== undefined);
    if (this.#check?.hasAnswer) {
      const stop = offer('stop', text('Stop the search', '停止搜索'), () => this.stop());
      page = { ...page, others: [stop], status: this.#check.status };
    } else if (this.#check) {
      actions.clear();
      const next = { ...offer('stop', text('Stop', '停止'), () => this.stop()), skips: true };
      const parts = page.parts.map(({ options, links, ...part }) => part);
      page = { ...page, next, others: [], parts, status: this.#check.status };
    }
    offered = actions;
    this.host.panel.send({ type: 'practice', practice: page });
  }

  /** Runs a check with its progress on the page, unless one is running. */
  protected async check(status: Text, work: (options: LabRequestOptions) => Promise<void>): Promise<void> {
    if (this.#check) return;
    const check = { abort: new AbortController(), status };
    const progress = (message: Text): void => {
      check.status = message;
      this.update();
    };
    this.#check = check;
    this.update();
    try {
      this.#ended = work({ signal: check.abort.signal, progress });
      await this.#ended;
    } finally {
      this.#check = undefined;
      this.update();
    }
  }
}

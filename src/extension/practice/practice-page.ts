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

/** A review or an incident. It runs one check at a time, during which its page offers only to stop. */
export abstract class Practice {
  protected readonly host: Host;
  #check: { readonly abort: AbortController; status: Text } | undefined;

  constructor(host: Host) {
    this.host = host;
  }

  protected abstract describe(offer: Offer): PracticePage;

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
    this.#stop();
  }

  #stop(): void {
    this.#check?.abort.abort(cancelledError());
  }

  protected update(): void {
    if (shown !== this) return;
    const actions = new Map<string, () => unknown>();
    const offer: Offer = (id, label, run) => {
      actions.set(id, run);
      return { id, label };
    };
    let page = this.describe(offer);
    if (this.#check) {
      actions.clear();
      const next = { ...offer('stop', text('Stop', '停止'), () => this.#stop()), skips: true };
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
      await work({ signal: check.abort.signal, progress });
    } finally {
      this.#check = undefined;
      this.update();
    }
  }
}

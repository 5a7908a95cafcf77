/**
 * Scrolls to the element that the host asked for. A page that has just loaded receives its content in several messages,
 * so the element is followed as it moves, until the user interacts with the page or another run is selected.
 */
import type { ScrollTarget, ToPanel } from '../../src/common/protocol/panel-messages.ts';

const selectors: Readonly<Record<ScrollTarget, string>> = {
  hint: '.hints li:last-child details',
  interview: '.interview',
};

export class RequestedScroll {
  #target: ScrollTarget | undefined;
  /** The focus moves only once, because the user may have returned to an editor. */
  #movesFocus = false;

  constructor() {
    const cancel = (): void => {
      this.#target = undefined;
    };
    for (const type of ['wheel', 'pointerdown', 'keydown'])
      addEventListener(type, cancel, { capture: true, passive: true });
  }

  receive(message: ToPanel): void {
    this.#movesFocus ||= message.type === 'scroll' && message.target === 'interview';
    if (message.type === 'scroll') this.#target = message.target;
    else if (message.type === 'chosen' || message.type === 'reveal' || startsRun(message)) this.#target = undefined;
  }

  /** Call after each render. */
  update(root: HTMLElement): void {
    if (this.#movesFocus)
      root.querySelector<HTMLElement>('.interview :is(textarea, .actions > *)')?.focus({ preventScroll: true });
    this.#movesFocus = false;
    const element = this.#target && root.querySelector(selectors[this.#target]);
    if (!element) return;
    if (element instanceof HTMLDetailsElement) element.open = true;
    element.scrollIntoView({ block: element.clientHeight > innerHeight ? 'start' : 'nearest' });
  }
}

function startsRun(message: ToPanel): boolean {
  if (message.type !== 'view' || message.message.type !== 'batch') return false;
  return message.message.changes.some(({ type }) => type === 'run');
}

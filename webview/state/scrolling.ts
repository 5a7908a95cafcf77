/** Scrolls the important parts of a finished run into view. It scrolls only after a change, so the user can scroll away. */

import { isChecking } from '../../src/common/course/exercise-results.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import type { Frame } from './frame.ts';

export class Scrolling {
  #shown: Pick<Frame, 'model' | 'tab'> | undefined;
  #step: string | undefined;
  #parts = 0;
  /** The selected row of each sequence diagram, and that row's position. */
  readonly #rows = new WeakMap<Element, string>();

  /** @param needsScroll whether the view does not fit below the scene's description */
  update(root: Element, { model, tab, live, view, exercise, practice }: Frame, needsScroll: boolean): void {
    const step = [
      view.lab?.id,
      view.scene,
      view.client,
      view.page,
      view.challenge,
      isChecking(exercise),
      practice?.next.id,
    ].join();
    const isSameStep = step === this.#step;
    if (!isSameStep) {
      if (this.#step !== undefined && (view.app?.report || root.querySelector('.action-bar'))) scrollTo(0, 0);
      // The control that switched between the report and a run is gone.
      if (this.#step !== undefined && view.app?.report && document.hasFocus())
        root.querySelector<HTMLElement>('.back-to-report, .finding button')?.focus({ preventScroll: true });
      this.#step = step;
      this.#shown = undefined;
    }
    const parts = practice?.parts.length ?? 0;
    // A new hint is added below the earlier ones.
    if (isSameStep && parts > this.#parts)
      [...root.querySelectorAll('.practice .answer-note')].at(-1)?.scrollIntoView({ block: 'nearest' });
    this.#parts = parts;
    if (live) return;
    for (const list of root.querySelectorAll('.sequence-rows')) this.#revealRow(list);
    if (model !== this.#shown?.model || tab !== this.#shown?.tab) this.#shown = undefined;
    // A check's status and hints are above the run, and must stay in view.
    const showsCheck = practice || (view.client === mine && exercise?.check);
    if (this.#shown || !needsScroll || !root.querySelector('.verdict') || (showsCheck && tab !== 'compare')) return;
    this.#shown = { model, tab };
    for (const part of [
      tab === 'timeline' ? '.picture .lanes' : '.picture',
      tab === 'compare' ? '.tab-bar' : '.verdict',
    ])
      root.querySelector(part)?.scrollIntoView({ block: 'nearest' });
  }

  /** Scrolls only the diagram, whereas `scrollIntoView` would also scroll the page. */
  #revealRow(list: Element): void {
    const row = list.querySelector<HTMLElement>('.row[tabindex="0"]');
    const key = `${row?.textContent} ${row?.offsetTop} ${list.clientHeight}`;
    if (!row || this.#rows.get(list) === key) return;
    this.#rows.set(list, key);
    list.scrollTop = Math.min(
      row.offsetTop,
      Math.max(list.scrollTop, row.offsetTop + row.offsetHeight - list.clientHeight),
    );
  }
}

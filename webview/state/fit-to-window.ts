/** Shrinks the view of a finished run, so that the verdict and the diagram fit in the window together. */
import { isAppRun } from '../../src/common/course/service-lab-info.ts';
import { spansServices } from '../model/http-calls.ts';
import type { RunModel } from '../model/run-model.ts';

/**
 * The timeline lanes drawn in addition to those that the scene lists:
 * - story: all lanes involved in the steps
 * - clients: only the client lanes involved in the steps
 * - none: no additional lanes
 * - cramped: no additional lanes, and only one step is shown at a time
 */
export type Lanes = 'story' | 'clients' | 'none' | 'cramped';

const fewer: Partial<Record<Lanes, Lanes>> = { story: 'clients', clients: 'none', none: 'cramped' };

/**
 * Heights of a sequence diagram in pixels. If less than `comfortable` is available, the page scrolls past the scene's
 * description to make room. The diagram of a user's service has the height `app`, whatever the size of the window, or
 * `calls` if it spans services.
 */
const diagramHeights = { live: 260, comfortable: 220, minimum: 140, app: 680, calls: 1000 } as const;
const bottomMargin = 4;

export class Fit {
  lanes: Lanes = 'story';
  /** The height available to each sequence diagram, in pixels. */
  diagramHeight: number = diagramHeights.live;
  /** Whether the view fits only after the page has scrolled. */
  needsScroll = false;
  #isMeasured = false;
  #fittedFor: string | undefined;
  #model: RunModel | undefined;

  /** Returns to the default layout if the run or the available space has changed. */
  begin(model: RunModel | undefined, layoutKey: string): void {
    if (model === this.#model && layoutKey === this.#fittedFor) return;
    this.#model = model;
    this.#fittedFor = layoutKey;
    this.lanes = 'story';
    this.diagramHeight = diagramHeights[model && spansServices(model) ? 'calls' : isAppRun(model) ? 'app' : 'live'];
    this.needsScroll = false;
    this.#isMeasured = isAppRun(model);
  }

  /** Adjusts the layout to the rendered page. Returns whether the page must be rendered again. */
  adjust(root: Element): boolean {
    const picture = root.querySelector('.picture');
    if (!picture || this.#isMeasured) return false;
    const covered = root.querySelector('.action-bar')?.clientHeight ?? 0;
    /** Returns how far the page can scroll before the action bar covers a part. */
    const topOf = (part: string): number =>
      (root.querySelector(part)?.getBoundingClientRect().top ?? 0) + scrollY - covered;
    // A comparison repeats the headline of each verdict, so it can use the whole window.
    const isComparison = picture.matches('.compared-runs');
    const bottom = picture.getBoundingClientRect().bottom + scrollY;
    const spare = innerHeight - bottom + (isComparison ? topOf('.tab-bar') : 0);
    const diagrams = [...picture.querySelectorAll('.sequence')];
    if (diagrams.length === 0) {
      // The playback controls may fall below the fold. Scroll past the scene's description before hiding any client.
      const lanes = [...picture.querySelectorAll('.lanes')].at(-1) ?? picture;
      const excess = lanes.getBoundingClientRect().bottom + scrollY - bottom - spare;
      const scrollable = isComparison || this.lanes === 'story' ? 0 : topOf('.verdict');
      const next = excess > scrollable ? fewer[this.lanes] : undefined;
      this.lanes = next ?? this.lanes;
      this.needsScroll = isComparison || excess > 0;
      return next !== undefined;
    }
    const room = diagrams.reduce((sum, { clientHeight }) => sum + clientHeight, spare - bottomMargin) / diagrams.length;
    const isCramped = !isComparison && room < diagramHeights.comfortable;
    this.diagramHeight = Math.max(diagramHeights.minimum, Math.floor(room + (isCramped ? topOf('.verdict') : 0)));
    this.needsScroll = isComparison || isCramped;
    this.#isMeasured = true;
    return true;
  }
}

/** Hides lanes and rows that are not involved in the steps, and provides the button that reveals them. */
import { html, nothing, type TemplateResult } from 'lit';
import type { RunModel } from '../model/run-model.ts';
import type { Frame } from '../state/frame.ts';
import { type LaneSelection, sceneLanes, storyLanes } from '../story/relevant-lanes.ts';

/** The storage key for the user's choice to show all lanes. */
export const fold = 'lanes';

/** Returns the scene's optional `look` list, which names the lanes that the learner should watch. */
export function featuredLanesOf({ view }: Frame, { header }: RunModel): readonly string[] | undefined {
  return view.lab?.scenes.find(({ id }) => id === header.scene)?.look;
}

/**
 * Selects the lanes to show. The lanes in the scene's `look` list are always included. Lanes mentioned in the run's
 * steps are added if there is room. Returns undefined if all lanes should be shown.
 */
export function shownLanes(frame: Frame, model: RunModel): LaneSelection | undefined {
  const { folds, lanes } = frame;
  const relevant = storyLanes(model);
  if (folds.isOpen(fold) || (lanes === 'story' && !relevant)) return undefined;
  const requested = sceneLanes(model, featuredLanesOf(frame, model) ?? []);
  if (lanes !== 'story' && lanes !== 'clients') return requested;
  const clients = new Set([...requested.clients, ...(relevant?.clients ?? model.clients)]);
  return lanes === 'story' && relevant
    ? { ...relevant, clients, rows: new Set([...requested.rows, ...relevant.rows]) }
    : { ...requested, clients };
}

/** Renders the toggle for hidden lanes, in the corner below the lane names. */
export function moreLanes(frame: Frame, model: RunModel): TemplateResult | typeof nothing {
  const selection = shownLanes(frame, model);
  const all = frame.folds.isOpen(fold) === true;
  if (!selection && !all) return nothing;
  const rows = model.services.reduce((sum, { keys }) => sum + keys.length, 0) - (selection?.rows.size ?? 0);
  const hidden = model.clients.length - (selection?.clients.size ?? 0) + rows;
  if (hidden === 0 && !all) return nothing;
  const labels = frame.t.moreLanes(hidden);
  const name = all ? frame.t.fewerLanes : labels.whole;
  return html`<button class="more-lanes" title=${name} aria-label=${name} aria-expanded=${all}
    @click=${() => frame.act.fold(fold, !all)}>${all ? '−' : labels.short}</button>`;
}

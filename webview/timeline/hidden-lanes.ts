/** The lanes and rows that the story is not about: how many there are, and what brings them into the picture. */
import { html, nothing, type TemplateResult } from 'lit';
import type { RunModel } from '../model/run-model.ts';
import type { Frame } from '../state/frame.ts';
import { type LaneSelection, sceneLanes, storyLanes } from '../story/relevant-lanes.ts';

/** What the person has opened goes by this name. */
export const fold = 'lanes';

/** The lanes that the scene of a run asks to look at; undefined: it names none. */
export function lookOf({ view }: Frame, { header }: RunModel): readonly string[] | undefined {
  return view.lab?.scenes.find(({ id }) => id === header.scene)?.look;
}

/** Whose lanes are drawn: those that the scene asks for, and as many of the story's as there is room for. undefined: all. */
export function shownLanes(frame: Frame, model: RunModel): LaneSelection | undefined {
  const { folds, lanes } = frame;
  const told = storyLanes(model);
  if (folds.isOpen(fold) || (lanes === 'story' && !told)) return undefined;
  const asked = sceneLanes(model, lookOf(frame, model) ?? []);
  if (lanes !== 'story' && lanes !== 'clients') return asked;
  const clients = new Set([...asked.clients, ...(told?.clients ?? model.clients)]);
  return lanes === 'story' && told
    ? { ...told, clients, rows: new Set([...asked.rows, ...told.rows]) }
    : { ...asked, clients };
}

/** Stands in the corner under the lanes' names. */
export function moreLanes(frame: Frame, model: RunModel): TemplateResult | typeof nothing {
  const selection = shownLanes(frame, model);
  const all = frame.folds.isOpen(fold) === true;
  if (!selection && !all) return nothing;
  const rows = model.services.reduce((sum, { keys }) => sum + keys.length, 0) - (selection?.rows.size ?? 0);
  const hidden = model.clients.length - (selection?.clients.size ?? 0) + rows;
  if (hidden === 0 && !all) return nothing;
  const words = frame.t.moreLanes(hidden);
  const name = all ? frame.t.fewerLanes : words.whole;
  return html`<button class="more-lanes" title=${name} aria-label=${name} aria-expanded=${all}
    @click=${() => frame.act.fold(fold, !all)}>${all ? '−' : words.short}</button>`;
}

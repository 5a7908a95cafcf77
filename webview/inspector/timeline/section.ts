/** The timeline with its controls, the selected span and the legend. */
import { html, nothing, type TemplateResult } from 'lit';
import type { Text } from '../../../src/common/text/text.ts';
import { icons } from '../../parts/icons.ts';
import { bar, cross, horizontal, vertical } from '../../timeline/svg-paths.ts';
import type { SessionView } from '../context.ts';
import { button, type Content, callStack, detailsButton } from '../parts/elements.ts';
import { overflow, section } from '../parts/section.ts';
import { strings } from '../strings.ts';
import { spanText } from './describe.ts';
import { warningMark } from './lane.ts';
import { plot, waiterLanes } from './plot.ts';

const swatch = bar(1, 2, 14, 8, false);
const legend: readonly (readonly [label: Text, style: string, path: string])[] = [
  [strings.held, 'hold-bar c0', swatch],
  [strings.waiting, 'wait-bar c0', horizontal(6, 1, 15)],
  [strings.renewed, 'renewal-mark', vertical(11, 3, 9)],
  [strings.lost, 'killed', cross(10, 6, 3)],
  [strings.transaction, 'transaction-bar c0', swatch],
  [strings.fault, 'fault-bar', swatch],
  [strings.warning, 'warning-bar', warningMark(9, 6)],
];

function crowdControls(view: SessionView): Content {
  const { preferences } = view;
  const largest = Math.max(0, ...preferences.lanes.current.map(({ crowd }) => crowd?.size ?? 0));
  if (largest === 0) return nothing;
  return html`${detailsButton(view, waiterLanes, strings.separateWaiters, 'crowd')}
    ${preferences.expanded.has(waiterLanes) ? overflow(view, waiterLanes, preferences.limitOf(waiterLanes), largest) : nothing}`;
}

export function timelineSection(view: SessionView): TemplateResult {
  const { playback, preferences, localize, change } = view;
  const { selected } = playback;
  const control = (action: string, label: Text, icon: TemplateResult, run: () => void): TemplateResult =>
    button(view, { action, label, icon, run: () => change(run) });
  return section(view, {
    id: 'timeline',
    title: strings.timeline,
    tools: [
      control('previous', strings.previousChange, icons.previous, () => playback.step(-1, preferences.matches)),
      control('next', strings.nextChange, icons.next, () => playback.step(1, preferences.matches)),
      control('zoom-out', strings.zoomOut, icons.dash, () => playback.zoom(2)),
      control('zoom-in', strings.zoomIn, icons.plus, () => playback.zoom(0.5)),
      control('fit', strings.fit, icons.fit, () => playback.fit()),
    ],
    body: () => html`${plot(view)}${crowdControls(view)}
      <p class="selection">${selected ? html`<b>${spanText(view, selected)}</b> ${callStack(view, selected)}` : html`<span class="dim">${localize(strings.timelineHint)}</span>`}</p>
      <ul class="legend">${legend.map(
        ([label, style, path]) =>
          html`<li><svg width="16" height="12" aria-hidden="true"><path class=${style} d=${path}></path></svg>${localize(label)}</li>`,
      )}</ul>`,
  });
}

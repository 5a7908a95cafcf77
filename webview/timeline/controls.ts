/** The row below the playback bar of a finished run, with the legend and the zoom buttons. */
import { html, nothing, type TemplateResult } from 'lit';
import { guard } from 'lit/directives/guard.js';
import type { Text } from '../../src/common/text/text.ts';
import type { RunModel } from '../model/run-model.ts';
import { icons } from '../parts/icons.ts';
import { type Frame, localize, type TimeRange } from '../state/frame.ts';
import { fold as lanesFold } from './hidden-lanes.ts';
import { zoomKey } from './input.ts';
import { legend } from './legend.ts';
import { strings } from './strings.ts';
import { shortestRange, visibleRange, zoomed } from './zoom.ts';

/** In a panel narrower than this many pixels, the legend opens on request. */
const legendWidth = 480;
const legendFold = 'legend';

export function timelineControls(frame: Frame, model: RunModel): TemplateResult {
  const { act, folds, beside } = frame;
  const isNarrow = frame.width < legendWidth;
  const isOpen = !isNarrow || folds.isOpen(legendFold) === true;
  const shownBy = [model, model.size, beside, frame.language, frame.lanes, folds.isOpen(lanesFold)];
  const { from, to } = visibleRange(frame);
  // A button with `aria-disabled` keeps the focus when the zoom reaches its limit.
  const button = (
    name: Text,
    key: string,
    icon: TemplateResult,
    isAtLimit: boolean,
    range?: TimeRange,
  ): TemplateResult =>
    html`<button aria-label=${localize(frame, name)} title=${`${localize(frame, name)} (${key})\n${localize(frame, strings.zoomHint)}`}
      aria-disabled=${isAtLimit} @click=${() => act.zoom(range)}>${icon}</button>`;
  return html`<div class="timeline-controls" @keydown=${(e: KeyboardEvent) => zoomKey(e, frame)}>
    ${isNarrow ? html`<button class="legend-toggle" aria-expanded=${isOpen} @click=${() => act.fold(legendFold, !isOpen)}>${icons.fold}${localize(frame, strings.legend)}</button>` : nothing}
    ${isOpen ? guard(shownBy, () => legend(frame, beside ? [model, beside] : [model])) : nothing}
    <span class="zoom-buttons">
      ${button(strings.zoomOut, '-', icons.dash, !frame.zoom, zoomed(frame, 2))}
      ${button(strings.zoomIn, '+', icons.plus, to - from <= shortestRange, zoomed(frame, 0.5))}
      ${button(strings.fit, '0', icons.fit, !frame.zoom)}
    </span>
  </div>`;
}

/** The time axis and the playhead, shared by the lab and Inspector timelines. */
import { nothing, type SVGTemplateResult, svg } from 'lit';
import type { Scale, Tick } from './scale.ts';
import { pageFonts, textWidth } from './text-width.ts';

/** Vertical positions in pixels. */
export interface AxisLayout {
  /** The baseline of the tick labels. */
  readonly axis: number;
  readonly plotBottom: number;
  readonly track: number;
}

/** @param anchorOf the `text-anchor` of a label, or undefined if the label does not fit */
export function timeAxis(
  scale: Scale,
  layout: AxisLayout,
  ticks: readonly Tick[],
  anchorOf: (tick: Tick, x: number) => string | undefined,
): SVGTemplateResult {
  const lines = ticks
    .map(({ time }) => `M${scale.x(time).toFixed(1)} ${layout.axis + 6}V${layout.plotBottom}`)
    .join('');
  return svg`<g aria-hidden="true"><path class="grid" d=${lines}></path>
    ${ticks.map((tick) => {
      const x = scale.x(tick.time);
      const anchor = anchorOf(tick, x);
      return anchor
        ? svg`<text class="tick" text-anchor=${anchor} x=${x} y=${layout.axis}>${tick.label}</text>`
        : nothing;
    })}</g>`;
}

/** Returns the position and width of the playhead label, in pixels. */
export function playheadBox(scale: Scale, at: number, label: string): { left: number; width: number } {
  // All digits have the same width. Replacing them with zeros lets labels share a cached measurement.
  const width = textWidth(label.replace(/\d/g, '0'), pageFonts().mono) + 12;
  return { left: Math.min(Math.max(scale.x(at) - width / 2, scale.left), scale.right - width), width };
}

export function playhead(
  scale: Scale,
  layout: AxisLayout,
  at: number,
  label: string,
  live: boolean,
): SVGTemplateResult {
  const { left, width } = playheadBox(scale, at, label);
  // Position the label with a transform. Changing its `x` attribute would force the browser to lay out the text again.
  return svg`<g class="playhead ${live ? 'live' : ''}">
    <path transform="translate(${scale.x(at)} 0)" d="M0 ${layout.axis + 5}V${layout.track}"></path>
    <g transform="translate(${left} 0)">
      <rect y=${layout.axis - 11} width=${width} height="16" rx="3"></rect>
      <text x=${width / 2} y=${layout.axis - 3} dy=".34em">${label}</text>
    </g>
  </g>`;
}

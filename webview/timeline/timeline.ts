/** A run's timeline, with client lanes above server lanes on a shared time axis. */
import { html, nothing, type SVGTemplateResult, svg, type TemplateResult } from 'lit';
import { serverName } from '../../src/common/servers/server-kinds.ts';
import { formatTime } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import { type Frame, localize } from '../state/frame.ts';
import { playhead, timeAxis } from './axis.ts';
import { callArrows } from './call-arrows.ts';
import { clientLane } from './client-lane.ts';
import { blamedOps, type Picture } from './drawing-context.ts';
import { shownLanes } from './hidden-lanes.ts';
import { doubleClicked, pointerDown, pointerMoved, wheelTurned, zoomKey } from './input.ts';
import { type Layout, layoutOfClients, margin } from './layout.ts';
import { layoutOfServices } from './layout-services.ts';
import { commandArrows, violationBand, violationLabel } from './overlays.ts';
import { scaleOf, ticksOf } from './scale.ts';
import { scrubber } from './scrubber.ts';
import { keyRow } from './server-lane.ts';
import { strings } from './strings.ts';
import { pageFonts } from './text-width.ts';
import { timeSkips } from './time-skips.ts';
import { visibleRange } from './zoom.ts';

/**
 * Renders a run's timeline.
 * @param parts the time at which this run diverges from the run it is compared with, in nanoseconds
 */
export function timeline(frame: Frame, model: RunModel, parts?: number): TemplateResult {
  const picture = pictureOf(frame, model);
  const { layout, scale } = picture;
  // When zoomed, the scrubber has a different scale, so the playhead line does not lead to its knob.
  const lineEnds = frame.zoom ? { ...layout, track: layout.plotBottom } : layout;
  const title = frame.view.lab?.scenes.find((s) => s.id === model.header.scene)?.title;
  const name = title ? localize(frame, title) : model.header.scene;
  return html`<svg class="timeline" width=${layout.width} height=${layout.height} role="group"
    aria-label=${frame.t.timeline(name)} data-events=${model.size}
    @pointermove=${(e: PointerEvent) => pointerMoved(e, picture)}
    @pointerleave=${() => frame.act.hover(undefined)}
    @dblclick=${(e: MouseEvent) => doubleClicked(e, picture)}
    @mousedown=${keepFocus}
    @wheel=${(e: WheelEvent) => wheelTurned(e, picture)}
    @keydown=${(e: KeyboardEvent) => zoomKey(e, frame)}
    @pointerdown=${(e: PointerEvent) => pointerDown(e, picture)}>
    ${patterns()} ${axis(picture)}
    <g aria-hidden="true">
      ${violationBand(picture)} ${commandArrows(picture)} ${callArrows(picture)} ${captions(picture)} ${lanes(picture)} ${timeSkips(picture)}
      ${parts === undefined || !scale.shows(parts) ? nothing : svg`<path class="parts" d="M${picture.scale.x(parts)} ${layout.axis + 6}V${layout.track}"></path>`}
      ${showsPlayhead(picture) ? playhead(scale, lineEnds, frame.at, formatTime(frame.clock), frame.live) : nothing}
      ${violationLabel(picture)}
    </g>
    ${scrubber(picture)}
  </svg>`;
}

/** Prevents a click from taking the focus away from the scrubber. */
function keepFocus(e: MouseEvent): void {
  e.preventDefault();
}

function showsPlayhead({ frame, scale }: Picture): boolean {
  return !frame.zoom || scale.shows(frame.at);
}

export function layoutOf(frame: Frame, model: RunModel): Layout {
  return (model.header.parts ? layoutOfServices : layoutOfClients)(frame, model, shownLanes(frame, model));
}

function pictureOf(frame: Frame, model: RunModel): Picture {
  const layout = layoutOf(frame, model);
  const { from, to } = visibleRange(frame);
  return {
    // Compared runs share a frame, but each ends at its own time.
    frame: model.verdict ? { ...frame, now: model.end } : frame,
    model,
    layout,
    scale: scaleOf(to, layout.left, layout.right, from),
    overview: scaleOf(frame.axisEnd, layout.left, layout.right),
    blamedIds: blamedOps(model),
    ...pageFonts(),
  };
}

function axis(picture: Picture): SVGTemplateResult {
  const { scale, layout, frame } = picture;
  const ticks = ticksOf(scale);
  const between = scale.x(ticks[1]?.time ?? scale.end) - scale.x(ticks[0]?.time ?? 0);
  // Find the center of the playhead label, so that nearby tick labels can be hidden.
  const taken = Math.min(Math.max(scale.x(frame.at), layout.left + 30), layout.right - 30);
  return timeAxis(scale, layout, ticks, ({ time }, x) => {
    const anchor = time === 0 ? 'start' : x > layout.right - 14 ? 'end' : 'middle';
    // A label at the right edge is right-aligned instead of centered, so it needs more room.
    return (showsPlayhead(picture) && Math.abs(x - taken) < 50) || (anchor === 'end' && between < 72)
      ? undefined
      : anchor;
  });
}

function captions({ layout, frame }: Picture): SVGTemplateResult[] {
  const servers = layout.services.flatMap((group) => {
    if (group.caption === undefined) return [];
    const label = group.shared ? frame.t.serversSay : frame.t.serverSays(serverName(group.service.service));
    return [caption(layout, group.caption, label)];
  });
  const first = layout.services[0]?.caption;
  if (first !== undefined && layout.width - layout.right > margin) {
    const heading = localize(frame, frame.live ? strings.currentValue : strings.finalValue);
    servers.push(svg`<text class="caption" x=${layout.right + margin} y=${first}>${heading}</text>`);
  }
  return layout.caption === undefined ? servers : [caption(layout, layout.caption, frame.t.clientsBelieve), ...servers];
}

function lanes(picture: Picture): SVGTemplateResult[] {
  const { clients, services } = picture.layout;
  const servers = services.flatMap((group) => group.rows.map((row, i) => keyRow(picture, row, i === 0)));
  return [...clients.map((row) => clientLane(picture, row)), ...servers];
}

function caption(layout: Layout, y: number, text: string): SVGTemplateResult {
  return svg`<text class="caption" x="0" y=${y}>${text}</text>
    <path class="caption-line" d="M0 ${y + 5.5}H${layout.width - margin}"></path>`;
}

/** Defines the hatch patterns: red for expired leases and outages, gray for freezes, and orange for link faults. */
function patterns(): SVGTemplateResult {
  const hatch = (id: string, gap: number, width: number): SVGTemplateResult =>
    svg`<pattern id=${id} width=${gap} height=${gap} patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
      <rect width=${width} height=${gap}></rect></pattern>`;
  return svg`<defs>${hatch('hatch-beyond', 6, 2)}${hatch('hatch-frozen', 4, 1.6)}${hatch('hatch-link', 4, 1.6)}${hatch('hatch-down', 7, 2)}</defs>`;
}

/** Renders the empty lanes of a run that has not started. */
export function emptyTimeline(frame: Frame, model: RunModel): TemplateResult {
  const picture = pictureOf({ ...frame, at: 0, now: 0, axisEnd: 1 }, model);
  const { width, height } = picture.layout;
  return html`<svg class="timeline" width=${width} height=${height} aria-hidden="true">
    ${captions(picture)} ${lanes(picture)}
  </svg>`;
}

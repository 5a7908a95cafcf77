/** A run's timeline, with client lanes above server lanes on a shared time axis. */
import { html, nothing, type SVGTemplateResult, svg, type TemplateResult } from 'lit';
import type { LabInfo, SceneInfo } from '../../src/protocol/catalogue.ts';
import { serverName } from '../../src/protocol/server-kinds.ts';
import { refs, tooltipContent } from '../descriptions/tooltip-content.ts';
import { formatTime } from '../model/format.ts';
import { RunModel } from '../model/run-model.ts';
import { lastIndex, startTime } from '../model/sorted-lists.ts';
import { type Frame, say } from '../state/frame.ts';
import { playhead, timeAxis } from './axis.ts';
import { callArrows } from './call-arrows.ts';
import { clientLane } from './client-lane.ts';
import { blamedOps, type Picture } from './drawing-context.ts';
import { shownLanes } from './hidden-lanes.ts';
import { type ClientRow, type Layout, layoutOfClients } from './layout.ts';
import { layoutOfServices } from './layout-services.ts';
import { commandArrows, violationBand, violationLabel } from './overlays.ts';
import { scaleOf, ticksOf } from './scale.ts';
import { scrubber } from './scrubber.ts';
import { drag } from './scrubber-track.ts';
import { keyRow } from './server-lane.ts';
import { pageFonts } from './text-width.ts';
import { timeSkips } from './time-skips.ts';

/** Maximum distance at which the pointer selects a command, in pixels. */
const reach = 6;

/**
 * Renders a run's timeline. Dragging on the timeline or the scrubber moves the playhead. Clicking an element opens the
 * corresponding source line.
 * @param parts the time at which this run diverges from the run it is compared with, in nanoseconds
 */
export function timeline(frame: Frame, model: RunModel, parts?: number): TemplateResult {
  const picture = pictureOf(frame, model);
  const { layout } = picture;
  const title = frame.view.lab?.scenes.find((s) => s.id === model.header.scene)?.title;
  const name = title ? say(frame, title) : model.header.scene;
  return html`<svg class="timeline" width=${layout.width} height=${layout.height} role="group"
    aria-label=${frame.t.timeline(name)} data-events=${model.size}
    @pointermove=${(e: PointerEvent) => pointerMoved(e, picture)}
    @pointerleave=${() => frame.act.hover(undefined)}
    @pointerdown=${(e: PointerEvent) => pointerDown(e, picture)}>
    ${patterns()} ${axis(picture)}
    <g aria-hidden="true">
      ${violationBand(picture)} ${commandArrows(picture)} ${callArrows(picture)} ${captions(picture)} ${lanes(picture)} ${timeSkips(picture)} ${violationLabel(picture)}
      ${parts === undefined ? nothing : svg`<path class="parts" d="M${picture.scale.x(parts)} ${layout.axis + 6}V${layout.track}"></path>`}
      ${playhead(picture.scale, layout, frame.at, formatTime(frame.clock), frame.live)}
    </g>
    ${scrubber(picture)}
  </svg>`;
}

function pictureOf(frame: Frame, model: RunModel): Picture {
  const selection = shownLanes(frame, model);
  const layout = (model.header.parts ? layoutOfServices : layoutOfClients)(model, frame.width, selection);
  return {
    frame,
    model,
    layout,
    scale: scaleOf(frame.axisEnd, layout.left, layout.right),
    guilty: blamedOps(model),
    ...pageFonts(),
  };
}

function axis({ scale, layout, frame }: Picture): SVGTemplateResult {
  const ticks = ticksOf(scale);
  const between = scale.x(ticks[1]?.time ?? scale.end) - layout.left;
  // Find the center of the playhead label, so that nearby tick labels can be hidden.
  const taken = Math.min(Math.max(scale.x(frame.at), layout.left + 30), layout.right - 30);
  return timeAxis(scale, layout, ticks, ({ time }, x) => {
    const anchor = time === 0 ? 'start' : x > layout.right - 14 ? 'end' : 'middle';
    // A label at the right edge is right-aligned instead of centered, so it needs more room.
    return Math.abs(x - taken) < 50 || (anchor === 'end' && between < 72) ? undefined : anchor;
  });
}

function captions({ layout, frame }: Picture): SVGTemplateResult[] {
  const servers = layout.services.flatMap((group) => {
    if (group.caption === undefined) return [];
    const label = group.shared ? frame.t.serversSay : frame.t.serverSays(serverName(group.service.service));
    return [caption(layout, group.caption, label)];
  });
  return layout.caption === undefined ? servers : [caption(layout, layout.caption, frame.t.clientsBelieve), ...servers];
}

function lanes(picture: Picture): SVGTemplateResult[] {
  const { clients, services } = picture.layout;
  const servers = services.flatMap((group) => group.rows.map((row, i) => keyRow(picture, row, i === 0)));
  return [...clients.map((row) => clientLane(picture, row)), ...servers];
}

function caption(layout: Layout, y: number, text: string): SVGTemplateResult {
  return svg`<text class="caption" x="0" y=${y}>${text}</text>
    <path class="caption-line" d="M0 ${y + 5.5}H${layout.right}"></path>`;
}

/** Defines the hatch patterns: red for expired leases and outages, gray for freezes, and orange for link faults. */
function patterns(): SVGTemplateResult {
  const hatch = (id: string, gap: number, width: number): SVGTemplateResult =>
    svg`<pattern id=${id} width=${gap} height=${gap} patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
      <rect width=${width} height=${gap}></rect></pattern>`;
  return svg`<defs>${hatch('hatch-beyond', 6, 2)}${hatch('hatch-frozen', 4, 1.6)}${hatch('hatch-link', 4, 1.6)}${hatch('hatch-down', 7, 2)}</defs>`;
}

function pointerMoved(e: PointerEvent, picture: Picture): void {
  const ref = e.buttons === 0 ? refUnder(e, picture) : undefined;
  picture.frame.act.hover(ref === undefined ? undefined : { ref, x: e.clientX, y: e.clientY });
}

function pointerDown(e: PointerEvent, picture: Picture): void {
  const { frame, model } = picture;
  if (e.button !== 0) return;
  const track = (e.target as Element).closest('.scrubber');
  const ref = track ? undefined : refUnder(e, picture);
  const line = ref === undefined ? undefined : tooltipContent(model, frame.t, ref)?.line;
  if (line) {
    frame.act.post({ type: 'goto', line });
    return;
  }
  if (frame.live) return;
  drag(e, (x) => frame.act.seek(Math.min(picture.scale.time(x), model.end)));
}

/**
 * Returns the reference string that identifies the element under the pointer. Uses the `data-ref` attribute if present.
 * Otherwise, looks up the element by lane and time.
 */
function refUnder(e: PointerEvent, picture: Picture): string | undefined {
  const { layout, scale } = picture;
  const drawn = (e.target as Element).closest('[data-ref]')?.getAttribute('data-ref') ?? undefined;
  if (drawn && drawn !== refs.violation) return drawn;
  const edges = (e.currentTarget as Element).getBoundingClientRect();
  const [x, y] = [e.clientX - edges.left, e.clientY - edges.top];
  if (x < scale.left || x > scale.right) return undefined;
  const time = scale.time(x);
  const client = layout.clients.find((row) => y >= row.top && y < row.bottom);
  if (client) {
    const onBar = y >= client.bar && y < client.bar + client.barHeight;
    const hold = onBar ? lastIndex(client.lane.holds, time, startTime) : -1;
    if (hold >= 0 && !isOver(client.lane.holds[hold]?.until, time)) return refs.hold(client.lane.process, hold);
    return (y >= client.bar ? commandNear(picture, client, x) : undefined) ?? drawn;
  }
  const rows = layout.services.flatMap((group) => group.rows);
  const key = rows.find((row) => y >= row.bar && y < row.bar + row.barHeight);
  const span = key?.lane ? lastIndex(key.lane.spans, time, startTime) : -1;
  if (!key || span < 0 || isOver(key.lane?.spans[span]?.to, time)) return drawn;
  return refs.span(key.service.service, key.index, span);
}

function isOver(end: number | undefined, time: number): boolean {
  return end !== undefined && time >= end;
}

function commandNear({ scale }: Picture, { lane }: ClientRow, x: number): string | undefined {
  const at = lastIndex(lane.commands, scale.time(x), startTime);
  let nearest: string | undefined;
  let distance = reach;
  for (const command of lane.commands.slice(Math.max(0, at), at + 2)) {
    const away = Math.abs(scale.x(command.from) - x);
    if (away >= distance) continue;
    nearest = refs.operation(command.op);
    distance = away;
  }
  return nearest;
}

/** Renders the placeholder shown before a run: empty lanes and a status message. */
export function emptyTimeline(frame: Frame, lab: LabInfo, scene: SceneInfo): TemplateResult {
  const services = lab.services.map((service) => ({ ...service, version: '' }));
  const { processes } = scene;
  const model = new RunModel({ ...emptyHeader, lab: lab.id, scene: scene.id, processes, services });
  const picture = pictureOf({ ...frame, at: 0, now: 0, axisEnd: 1 }, model);
  const { layout } = picture;
  const { t, view } = frame;
  const awaited = view.phase === 'starting' ? t.startingServices : t.waitingForEvents;
  // Background runs can take a minute, and a spinner would take CPU time away from them.
  const busy = (view.phase === 'starting' || view.phase === 'running') && !view.aside;
  const label = busy ? awaited : view.aside ? t.runningAside : t.notRunYet;
  return html`<div class="idle">
    <svg class="timeline" width=${layout.width} height=${layout.height} aria-hidden="true">
      ${captions(picture)} ${lanes(picture)}
    </svg>
    <p role="status">${busy ? html`<vscode-progress-ring aria-hidden="true"></vscode-progress-ring>` : nothing}<span>${label}</span></p>
  </div>`;
}

const emptyHeader = { type: 'run', format: 1, run: '', client: '', runtime: '', startedAt: '' } as const;

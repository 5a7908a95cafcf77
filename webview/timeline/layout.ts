/** The timeline's layout, from top to bottom. All positions are in pixels. */

import { isInViolation } from '../descriptions/violation-label.ts';
import type { RunModel } from '../model/run-model.ts';
import type { ClientLane, KeyLane, ServiceLane } from '../model/run-types.ts';
import { type Frame, localize } from '../state/frame.ts';
import type { LaneSelection } from '../story/relevant-lanes.ts';
import { lineHeight, type RowLabel, wrapText } from './row-labels.ts';
import { finalText } from './row-values.ts';
import { strings } from './strings.ts';
import { pageFonts } from './text-width.ts';

export interface ClientRow {
  readonly lane: ClientLane;
  readonly top: number;
  readonly bottom: number;
  /** Top of the lock bar. */
  readonly bar: number;
  readonly barHeight: number;
  /** Top of the strip below the bar, which shows freezes, link faults and commands in flight. */
  readonly strip: number;
  /** Baseline of the labels, or undefined if there is no room for them. */
  readonly labels: number | undefined;
}

export interface KeyRow {
  readonly service: ServiceLane;
  /** The key's index among the server's keys. */
  readonly index: number;
  /** The key's lane, or undefined if the server has no data yet. */
  readonly lane: KeyLane | undefined;
  /** The row's name, in a run with services. */
  readonly name?: RowLabel;
  /** The row's final value. Locks have none. */
  readonly final?: RowLabel;
  /** Baseline of the key's name in a lock run, or undefined if the name is hidden. */
  readonly caption: number | undefined;
  /** Whether the key's name appears at the right end of the server's caption. */
  readonly beside: boolean;
  readonly bar: number;
  readonly barHeight: number;
  /** Baseline of the labels, or undefined if there is no room for them. */
  readonly labels: number | undefined;
  /** Whether the server shares a caption with other servers and is labeled only by its number. */
  readonly shared: boolean;
}

export interface ServiceGroup {
  readonly service: ServiceLane;
  /** Baseline of the caption, or undefined if an earlier server draws the shared caption. */
  readonly caption: number | undefined;
  /** Whether several servers share the caption. */
  readonly shared: boolean;
  readonly rows: readonly KeyRow[];
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  /** Whether names appear beside the lanes rather than above them. */
  readonly beside: boolean;
  /** Left and right edges of the plot. */
  readonly left: number;
  readonly right: number;
  readonly axis: number;
  /** Baseline of the clients' caption, or undefined if there is none. */
  readonly caption: number | undefined;
  readonly clients: readonly ClientRow[];
  readonly services: readonly ServiceGroup[];
  readonly plotBottom: number;
  readonly track: number;
}

export const axisHeight = 22;
/** Minimum space to the right of the plot. */
export const margin = 12;
const captionHeight = 18;
/** Gap between the violation label and the text of the lane above it. */
const labelGap = 6;
/** Client lane heights, which shrink as the number of clients grows. */
const heights = [
  { maxLanes: 4, row: 49, above: 13, bar: 17 },
  { maxLanes: 8, row: 42, above: 8, bar: 14 },
  { maxLanes: Number.POSITIVE_INFINITY, row: 22, above: 4, bar: 10 },
] as const;
const keyRow = { name: 17, bar: 18, labels: 17 } as const;
/** Maximum number of keys drawn per server. */
const maxKeys = 4;
/** If a run has more servers than this limit, each server is drawn on a single line and shows only its first key. */
const maxServers = 3;
const flatRow = { height: 17, bar: 12 } as const;

/** @param selection the lanes to draw, or undefined for all lanes */
export function layoutOfClients(frame: Frame, model: RunModel, selection: LaneSelection | undefined): Layout {
  const { width } = frame;
  const lanes = model.clients.filter((lane) => selection?.clients.has(lane) ?? true);
  const size = heights.find((h) => lanes.length <= h.maxLanes) ?? heights[2];
  let y = axisHeight + (lanes.length > 0 ? captionHeight : 0);
  const labelled = lanes.findIndex(({ process }) => isInViolation(model, process));
  const clients = lanes.map((lane, i): ClientRow => {
    if (i > 0 && i === labelled) y += labelGap;
    const top = y;
    y += size.row;
    const bar = top + size.above;
    const labels = size.row >= 42 ? top + size.row - 1 : undefined;
    return { lane, top, bottom: y, bar, barHeight: size.bar, strip: bar + size.bar + 3, labels };
  });
  y += 4;
  const flat = model.services.length > maxServers;
  const servers = model.services.filter((service) => selection?.servers.has(service) ?? true);
  const services = servers.map((service, i): ServiceGroup => {
    const holdsRows = model.holdsRows(service.service);
    if (flat && !holdsRows) {
      const caption = i === 0 ? y + 13 : undefined;
      if (i === 0) y += captionHeight + 4;
      const bar = y + (flatRow.height - flatRow.bar) / 2;
      y += flatRow.height;
      const [lane, barHeight, labels] = [service.keys[0], flatRow.bar, undefined];
      const row = { service, index: 0, lane, caption, beside: i === 0, bar, barHeight, labels, shared: true };
      return { service, caption, shared: true, rows: [row] };
    }
    const caption = y + 13;
    y += captionHeight + 2;
    const keys = service.keys.filter((lane) => selection?.rows.has(lane) ?? true).slice(0, maxKeys);
    const rows = (keys.length > 0 ? keys : [undefined]).map((lane, position): KeyRow => {
      const index = lane ? service.keys.indexOf(lane) : 0;
      // Place the first key's name beside the server name. Place every other key's name above that key's row.
      const beside = position === 0;
      const bar = y + (beside ? 6 : keyRow.name);
      const below = bar + keyRow.bar;
      y = below + keyRow.labels;
      const where = { caption: beside ? caption : bar - 4, beside, bar, barHeight: keyRow.bar, labels: below + 13 };
      if (!lane || !holdsRows || frame.live) return { service, index, lane, ...where, shared: false };
      const value = frame.t.speaksOf(localize(frame, strings.finalValue), finalText(lane, frame.language));
      const lines = wrapText(value, pageFonts().font, width - margin);
      y += (lines.length - 1) * lineHeight;
      const final = { lines, x: width - margin, y: where.labels, anchor: 'end' } as const;
      return { service, index, lane, ...where, final, shared: false };
    });
    return { service, caption, shared: false, rows };
  });
  return {
    ...edges(width, y, 36),
    beside: false,
    caption: lanes.length > 0 ? axisHeight + 13 : undefined,
    clients,
    services,
  };
}

/** Returns the outer dimensions of a timeline whose lanes end at `y`. */
export function edges(
  width: number,
  y: number,
  left: number,
): Pick<Layout, 'width' | 'height' | 'left' | 'right' | 'axis' | 'plotBottom' | 'track'> {
  return { width, height: y + 22, left, right: width - margin, axis: 13, plotBottom: y + 2, track: y + 10 };
}

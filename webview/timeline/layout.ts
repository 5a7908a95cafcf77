/** What stands where in the timeline, top to bottom, in px. */

import { isInViolation } from '../descriptions/violation-label.ts';
import type { RunModel } from '../model/run-model.ts';
import type { ClientLane, KeyLane, ServiceLane } from '../model/run-types.ts';
import type { LaneSelection } from '../story/relevant-lanes.ts';

export interface ClientRow {
  readonly lane: ClientLane;
  readonly top: number;
  readonly bottom: number;
  /** The bar of a hold. */
  readonly bar: number;
  readonly barHeight: number;
  /** The strip under the bar: frozen, link cut, a command under way. */
  readonly strip: number;
  /** Base line of the labels; undefined: there is no room for any. */
  readonly labels: number | undefined;
}

export interface KeyRow {
  readonly service: ServiceLane;
  /** Its place among the keys of the service. */
  readonly index: number;
  /** undefined: the server holds nothing yet. */
  readonly lane: KeyLane | undefined;
  /** Base line of the key's name; undefined: it is not written. */
  readonly caption: number | undefined;
  /** The name stands in the caption of the service, at its right. */
  readonly beside: boolean;
  readonly bar: number;
  readonly barHeight: number;
  /** Base line of the labels; undefined: there is no room for any. */
  readonly labels: number | undefined;
  /** It is one of many under a caption that they share, and has its number for a name. */
  readonly shared: boolean;
}

export interface ServiceGroup {
  readonly service: ServiceLane;
  /** Base line of its caption; undefined: it is one of many under a caption that they share. */
  readonly caption: number | undefined;
  /** Its caption is that of many servers. */
  readonly shared: boolean;
  readonly rows: readonly KeyRow[];
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  /** Names stand beside the lanes, and not above them. */
  readonly beside: boolean;
  /** Left and right edge of the plot. */
  readonly left: number;
  readonly right: number;
  readonly axis: number;
  /** Of the clients; undefined: they need none. */
  readonly caption: number | undefined;
  readonly clients: readonly ClientRow[];
  readonly services: readonly ServiceGroup[];
  readonly plotBottom: number;
  readonly track: number;
}

export const axisHeight = 22;
const captionHeight = 18;
/** Keeps the label of a violation off the words of the lane above it. */
const labelGap = 6;
/** Rows of clients get flatter when there are many. */
const heights = [
  { most: 4, row: 49, above: 13, bar: 17 },
  { most: 8, row: 42, above: 8, bar: 14 },
  { most: Number.POSITIVE_INFINITY, row: 22, above: 4, bar: 10 },
] as const;
const keyRow = { name: 17, bar: 18, labels: 17 } as const;
/** So many keys of a server are drawn. */
const mostKeys = 4;
/** More servers than these are drawn as one line each, with the first key of each. */
const mostServers = 3;
const flatRow = { height: 17, bar: 12 } as const;

/** @param width of the whole drawing, px; @param selection those that are drawn; undefined: all */
export function layoutOfClients(model: RunModel, width: number, selection: LaneSelection | undefined): Layout {
  const lanes = model.clients.filter((lane) => selection?.clients.has(lane) ?? true);
  const size = heights.find((h) => lanes.length <= h.most) ?? heights[2];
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
  const flat = model.services.length > mostServers;
  const servers = model.services.filter((service) => selection?.servers.has(service) ?? true);
  const services = servers.map((service, i): ServiceGroup => {
    if (flat) {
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
    const keys = service.keys.filter((lane) => selection?.rows.has(lane) ?? true).slice(0, mostKeys);
    const rows = (keys.length > 0 ? keys : [undefined]).map((lane, place): KeyRow => {
      const index = lane ? service.keys.indexOf(lane) : 0;
      // What a lock is called has room beside the server's name; other names stand above their rows.
      const beside = place === 0;
      const bar = y + (beside ? 6 : keyRow.name);
      const below = bar + keyRow.bar;
      y = below + keyRow.labels;
      const where = { caption: beside ? caption : bar - 4, beside, bar, barHeight: keyRow.bar, labels: below + 13 };
      return { service, index, lane, ...where, shared: false };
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

/** Of the whole drawing, whose lanes end at `y`. */
export function edges(
  width: number,
  y: number,
  left: number,
): Pick<Layout, 'width' | 'height' | 'left' | 'right' | 'axis' | 'plotBottom' | 'track'> {
  return { width, height: y + 22, left, right: width - 12, axis: 13, plotBottom: y + 2, track: y + 10 };
}

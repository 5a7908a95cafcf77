/** What stands where in the timeline of services: many processes and many rows, so each has one line, with its name beside it. */

import { isInViolation } from '../descriptions/violation-label.ts';
import type { RunModel } from '../model/run-model.ts';
import type { LaneSelection } from '../story/relevant-lanes.ts';
import { axisHeight, type ClientRow, edges, type KeyRow, type Layout, type ServiceGroup } from './layout.ts';

/** Room for names: the widest, and its share of a narrow picture. */
const names = { most: 124, share: 0.28 } as const;
const clientRow = { height: 33, above: 3, bar: 11 } as const;
/** The label of a violation has a line of its own, clear of the words above it. */
const label = { gap: 4, room: 12 } as const;
const keyRow = { height: 18, bar: 14 } as const;
const captionHeight = 16;
/** So many rows of a service are drawn. */
const mostKeys = 8;

/** @param width of the whole drawing, px */
export function layoutOfServices(model: RunModel, width: number, selection: LaneSelection | undefined): Layout {
  let y = axisHeight;
  const lanes = model.clients.filter((lane) => selection?.clients.has(lane) ?? true);
  const labelled = lanes.findIndex(({ process }) => isInViolation(model, process));
  const clients = lanes.map((lane, i): ClientRow => {
    if (i === labelled) y += label.gap;
    const top = y;
    if (i === labelled) y += label.room;
    const bar = y + clientRow.above;
    y += clientRow.height;
    const strip = bar + clientRow.bar + 2;
    return { lane, top, bottom: y, bar, barHeight: clientRow.bar, strip, labels: y - 2 };
  });
  const servers = model.services.filter((service) => selection?.servers.has(service) ?? true);
  const shownKeys = new Set([...(selection?.rows ?? [])].map(({ key }) => key));
  const services = servers.flatMap((service): ServiceGroup[] => {
    const keys = service.keys.map((lane, index) => ({ lane, index }));
    const told = keys.filter(({ lane }) => selection?.rows.has(lane) ?? true).slice(0, mostKeys);
    if (told.length === 0 && service.down.length === 0) return [];
    // What was done to a server is told in its first row: of what the others are shown with, if it has that.
    const alike = keys.find(({ lane }) => shownKeys.has(lane.key)) ?? keys[0];
    const shown = told.length === 0 && alike ? [alike] : told;
    const caption = y + 12;
    y += captionHeight;
    const rows = (shown.length > 0 ? shown : [{ lane: undefined, index: 0 }]).map(({ lane, index }): KeyRow => {
      const bar = y + (keyRow.height - keyRow.bar) / 2;
      y += keyRow.height;
      const place = { caption: bar + keyRow.bar - 3, beside: false, bar, barHeight: keyRow.bar, labels: undefined };
      return { service, index, lane, ...place, shared: false };
    });
    return [{ service, caption, shared: false, rows }];
  });
  const left = Math.round(Math.min(names.most, width * names.share));
  return { ...edges(width, y, left), beside: true, caption: undefined, clients, services };
}

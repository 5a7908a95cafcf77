/**
 * Lays out the timeline for runs with services. These runs have many processes and database rows. To save space, each
 * process or row is drawn on the same line as its name.
 */

import { isInViolation } from '../descriptions/violation-label.ts';
import type { RunModel } from '../model/run-model.ts';
import type { LaneSelection } from '../story/relevant-lanes.ts';
import { axisHeight, type ClientRow, edges, type KeyRow, type Layout, type ServiceGroup } from './layout.ts';

/** Limits on the name column's width. `most` is in pixels, and `share` is a fraction of the timeline's width. */
const names = { most: 124, share: 0.28 } as const;
const clientRow = { height: 33, above: 3, bar: 11 } as const;
/** Extra space that keeps the violation label clear of the text above it. */
const label = { gap: 4, room: 12 } as const;
const keyRow = { height: 18, bar: 14 } as const;
const captionHeight = 16;
/** Maximum number of rows drawn per server. */
const mostKeys = 8;

/** @param width the timeline's total width in pixels */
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
    const selected = keys.filter(({ lane }) => selection?.rows.has(lane) ?? true).slice(0, mostKeys);
    if (selected.length === 0 && service.down.length === 0) return [];
    // A server needs at least one row to display its faults. If no row is selected, prefer a key that is already shown
    // for another server.
    const alike = keys.find(({ lane }) => shownKeys.has(lane.key)) ?? keys[0];
    const shown = selected.length === 0 && alike ? [alike] : selected;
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

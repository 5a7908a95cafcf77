/**
 * Lays out the timeline for runs with services. These runs have many processes and database rows. To save space, each
 * process or row is drawn on the same line as its name.
 */

import { isInViolation } from '../descriptions/violation-label.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Frame } from '../state/frame.ts';
import type { LaneSelection } from '../story/relevant-lanes.ts';
import { axisHeight, type ClientRow, edges, type KeyRow, type Layout, margin, type ServiceGroup } from './layout.ts';
import { type Columns, columnPadding, labelsAbove, labelsBeside, rowBarHeight } from './row-labels.ts';
import { finalText } from './row-values.ts';
import { pageFonts, textWidth } from './text-width.ts';

/** Limits on the name column's width. `least` is in pixels, and `share` is a fraction of the timeline's width. */
const names = { least: 124, share: 0.28 } as const;
/** Limits on the width of the column of final values. */
const values = { least: 90, share: 0.22 } as const;
/** A timeline narrower than this many pixels has no column of final values. */
const columnsWidth = 440;
const clientRow = { height: 33, above: 3, bar: 11 } as const;
/** Extra space that keeps the violation label clear of the text above it. */
const label = { gap: 4, room: 12 } as const;
const captionHeight = 16;
/** Maximum number of rows drawn per server. */
const maxKeys = { live: 8, finished: 100 } as const;

export function layoutOfServices(frame: Frame, model: RunModel, selection: LaneSelection | undefined): Layout {
  const columns = columnsOf(frame, model);
  const placeLabels = frame.width < columnsWidth ? labelsAbove : labelsBeside;
  const limit = model.verdict ? maxKeys.finished : maxKeys.live;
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
    const selected = keys.filter(({ lane }) => selection?.rows.has(lane) ?? true).slice(0, limit);
    if (selected.length === 0 && service.down.length === 0) return [];
    // A server needs at least one row to display its faults. If no row is selected, prefer a key that is already shown
    // for another server.
    const alike = keys.find(({ lane }) => shownKeys.has(lane.key)) ?? keys[0];
    const shown = selected.length === 0 && alike ? [alike] : selected;
    const caption = y + 12;
    y += captionHeight;
    const rows = (shown.length > 0 ? shown : [{ lane: undefined, index: 0 }]).map(({ lane, index }): KeyRow => {
      const final = lane ? finalText(lane, frame.language) : '';
      const { bottom, ...labelled } = placeLabels(lane?.key ?? frame.t.noKeys, final, y, columns);
      y = bottom;
      const place = { ...labelled, caption: undefined, beside: false, barHeight: rowBarHeight, labels: undefined };
      return { service, index, lane, ...place, shared: false };
    });
    return [{ service, caption, shared: false, rows }];
  });
  return { ...edges(frame.width, y, columns.left), ...columns, beside: true, caption: undefined, clients, services };
}

/** Sizes the columns to their content. Compared runs get the same columns, and a live run's columns never move. */
function columnsOf(frame: Frame, model: RunModel): Columns {
  const { width, beside, language } = frame;
  if (width < columnsWidth)
    return { width, left: Math.round(Math.min(names.least, width * names.share)), right: width - margin };
  const runs = frame.live ? [] : beside ? [frame.model ?? model, beside] : [model];
  const lanes = runs.flatMap(({ services }) => services.flatMap(({ keys }) => keys.slice(0, maxKeys.finished)));
  const column = ({ least, share }: { least: number; share: number }, texts: readonly string[]): number => {
    const needed = Math.max(least, ...texts.map((text) => textWidth(text, pageFonts().font) + columnPadding));
    return Math.ceil(Math.min(frame.live ? width : needed, width * share));
  };
  const [keys, finals] = [lanes.map(({ key }) => key), lanes.map((lane) => finalText(lane, language))];
  return { width, left: column(names, keys), right: width - column(values, finals) };
}

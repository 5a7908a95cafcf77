/**
 * Draws a bar for each value of a key. A lock has its owner's color, and so does a row that a lock protects. The rows of
 * a service's database are colored by status.
 */
import { type SVGTemplateResult, svg } from 'lit';
import { commandName } from '../model/format.ts';
import type { KeyLane, Span } from '../model/run-types.ts';
import { colourClass, type Picture, showsStatus } from './drawing-context.ts';
import { type Candidate, placeLabels } from './labels.ts';
import type { KeyRow } from './layout.ts';
import { addLeaseShape, addRenewals } from './lease-shape.ts';
import { outcomeOf, statusOf, statusSymbols, valueText } from './row-values.ts';
import { box, Paths, vertical } from './svg-paths.ts';
import { textWidth } from './text-width.ts';

/** Bars less than this many pixels apart are drawn as one. */
const minGap = 3;
const symbolWidth = 13;

interface Label {
  readonly text: string;
  readonly style: string;
}

/** Text inside a bar, with its position in pixels. */
export interface BarLabel extends Label {
  readonly x: number;
  readonly end: number;
}

export function valueBars(
  picture: Picture,
  row: KeyRow,
  lane: KeyLane,
): { drawn: SVGTemplateResult; words: BarLabel[] } {
  const { scale, frame, layout, mono, model } = picture;
  const { bar: y, barHeight: height } = row;
  const [bars, drains, edges, marks] = [new Paths(), new Paths(), new Paths(), new Paths()];
  const [isRow, hasStatus] = [model.holdsRows(lane.service), showsStatus(model, row.service)];
  const rectangle = (left: number, right: number): string => box(left, y, right - left, height);
  const words: BarLabel[] = [];
  const ends: Candidate<Label>[] = [];
  let last = Number.NEGATIVE_INFINITY;
  for (const span of lane.spans) {
    if (!scale.shows(span.from, span.to ?? frame.now)) continue;
    const from = scale.x(span.from);
    const to = Math.max(scale.x(span.to ?? frame.now), from + 1.5);
    if (to - last < minGap && span !== lane.spans.at(-1)) continue;
    last = isRow ? from : to;
    const status = hasStatus ? statusOf(span) : undefined;
    const colour = status ? `row-${status}` : colourClass(model, span.owner);
    bars.addLong(colour, from, to, rectangle);
    if (span.leases.length > 0) addLeaseShape(drains, colour, picture, span, row);
    else if (!status) drains.addLong(colour, from, to, rectangle);
    addRenewals(marks, scale, span.leases, y + 2);
    if (scale.shows(span.from)) edges.add(colour, from, vertical(from, y, y + height));
    const symbol = status && to - from > symbolWidth ? statusSymbols[status] : '';
    if (symbol) words.push({ text: symbol, style: 'status-symbol', x: from + 3, end: from + symbolWidth });
    const x = from + (symbol ? symbolWidth + 3 : 6);
    const text = to - x > 9 ? textsOf(picture, lane, span).find((one) => x + textWidth(one, mono) + 3 < to) : undefined;
    if (text) words.push({ text, style: 'owner', x, end: x + textWidth(text, mono) });
    if (span.to === undefined || !scale.shows(span.to)) continue;
    const outcome = outcomeOf(span);
    if (outcome)
      words.push({
        text: statusSymbols[outcome],
        style: `status-symbol outcome row-${outcome}`,
        x: to + 1,
        end: to + symbolWidth,
      });
    const label = !isRow && row.labels !== undefined && to - from > 10 ? endLabel(picture, span) : undefined;
    if (!label) continue;
    const width = textWidth(label.text, mono);
    ends.push({ x: to - width, width, priority: label.style === 'guilty-text' ? 9 : 1, item: label });
  }
  const labels = placeLabels(ends, layout.left, layout.right).map(
    ({ left, item }) => svg`<text class=${item.style} x=${left} y=${row.labels}>${item.text}</text>`,
  );
  return {
    drawn: svg`${bars.draw('span')}${drains.draw('drain')}${edges.draw('span-edge')}${marks.draw()}${labels}`,
    words,
  };
}

/**
 * Returns the possible labels for a bar, longest first. Column names and trailing columns may be dropped, but a value is
 * never cut, because part of a number or a name could be mistaken for another.
 */
function textsOf({ frame, model }: Picture, lane: KeyLane, span: Span): string[] {
  if (!model.holdsRows(lane.service)) return [span.owner ?? frame.t.ownerUnknown];
  const whole = valueText(lane, span, frame.language);
  const fields = whole.split(' · ');
  const bare = fields.map((field) => field.replace(/^\w+ (?=-?[\d.]+$)/, ''));
  return [whole, bare.join(' · '), ...(fields[0] === bare[0] ? fields.slice(0, 1) : [])];
}

/** Returns the label for a span's end: the command that ended it, or a cause such as expiration. */
function endLabel({ blamedIds, frame }: Picture, span: Span): Label | undefined {
  if (!span.end) return undefined;
  const { by, cause } = span.end;
  if (by) {
    const foreign = span.owner !== null && by.process !== span.owner;
    const text = foreign ? `${by.process}: ${commandName(by.name)}` : commandName(by.name);
    return { text, style: blamedIds.has(by.op) ? 'guilty-text' : 'op-text' };
  }
  return { text: frame.t.ends[cause] ?? cause.toUpperCase(), style: 'op-text' };
}

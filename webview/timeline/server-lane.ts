/**
 * Draws the server lanes, which show the state stored on each server. A lock's bar is drawn in its owner's color and
 * tapers as the lease approaches expiration.
 */
import { nothing, type SVGTemplateResult, svg } from 'lit';
import { refs } from '../descriptions/tooltip-content.ts';
import { commandName, rowText } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { FaultSpan, Span } from '../model/run-types.ts';
import { colourClass, type Picture } from './drawing-context.ts';
import { type Candidate, placeLabels } from './labels.ts';
import type { KeyRow } from './layout.ts';
import { box, horizontal, Paths, px, vertical } from './svg-paths.ts';
import { fitText, textWidth } from './text-width.ts';

/** Bars less than this many pixels apart are drawn as one. */
const minGap = 3;
/**
 * The bar for a repeatedly renewed lease is split into segments of this width, in pixels. Only the last segment has to
 * be redrawn as the run continues.
 */
const piece = 80;

interface Label {
  readonly text: string;
  readonly style: string;
}

/** @param isFirst whether this is the server's first row, which also shows its icon and faults */
export function keyRow(picture: Picture, row: KeyRow, isFirst: boolean): SVGTemplateResult {
  const { layout, frame } = picture;
  const { lane, service, bar, barHeight } = row;
  const key = lane?.key ?? (row.shared ? firstKey(picture.model) : undefined) ?? frame.t.noKeys;
  const name = layout.beside
    ? fitKey(key, picture.mono, layout.left - 14)
    : fitText(key, picture.mono, layout.right - layout.left - (row.beside ? 90 : 0));
  const [x, anchor] = row.beside ? [layout.right, 'end'] : [layout.beside ? 8 : layout.left, 'start'];
  const { drawn, words } = lane ? spans(picture, row, lane.spans) : { drawn: nothing, words: [] };
  return svg`<g class="lane">
    <path class="lane-ground" d=${horizontal(bar + barHeight, layout.left, layout.right)}></path>
    ${row.shared ? shortName(service.service, bar + barHeight / 2) : isFirst && !layout.beside ? cylinder(10, bar + barHeight / 2) : nothing}
    ${row.caption === undefined ? nothing : svg`<text class="key-name" x=${x} y=${row.caption} text-anchor=${anchor}>${name}</text>`}
    ${drawn}
    ${isFirst ? outages(picture, row, service.down, words) : nothing}
    ${words.map(({ text, x }) => svg`<text class="owner" x=${x} y=${bar + barHeight / 2} dy=".36em">${text}</text>`)}
  </g>`;
}

/**
 * Shortens a key to fit within `width`. The table name is truncated before the row ID, which is needed to tell rows
 * apart.
 */
function fitKey(key: string, font: string, width: number): string {
  const [table = '', ...id] = key.split('/');
  if (id.length === 0 || textWidth(key, font) <= width) return fitText(key, font, width);
  const rest = `/${id.join('/')}`;
  return fitText(`${fitText(table, font, width - textWidth(rest, font))}${rest}`, font, width);
}

/**
 * Shortens a row's text to fit within `width`. Column names are dropped first, so 'balance 75.00' becomes '75.00'
 * rather than 'bala…'.
 */
function fitRow(text: string, font: string, width: number): string {
  const fields = text.split(' · ');
  const isFigures = fields.every((field) => /^\w+ -?[\d.]+$/.test(field));
  const fits = textWidth(isFigures ? text : `${fields[0]}…`, font) <= width;
  return fitText(fits ? text : fields.map((field) => field.replace(/^\w+ (?=\S+$)/, '')).join(' · '), font, width);
}

/** Text inside a bar, with its position in pixels. */
interface BarLabel {
  readonly text: string;
  readonly x: number;
  readonly end: number;
}

interface Spans {
  readonly drawn: SVGTemplateResult;
  readonly words: readonly BarLabel[];
}

function spans(picture: Picture, row: KeyRow, all: readonly Span[]): Spans {
  const { scale, frame, layout, mono, model } = picture;
  const { bar: y, barHeight: height } = row;
  const [bars, drains, edges] = [new Paths(), new Paths(), new Paths()];
  const words: BarLabel[] = [];
  const ends: Candidate<Label>[] = [];
  let last = Number.NEGATIVE_INFINITY;
  for (const span of all) {
    const from = scale.x(span.from);
    const to = Math.max(scale.x(span.to ?? frame.now), from + 1.5);
    if (to - last < minGap) continue;
    last = to;
    const colour = colourClass(model, span.owner);
    bars.addLong(colour, from, to, (left, right) => box(left, y, right - left, height));
    addDrain(drains, colour, picture, span, from, to, row);
    edges.add(colour, from, vertical(from, y, y + height));
    const whole = spanText(picture, row, span);
    // Row content may be truncated, but a truncated owner name could be mistaken for another client's.
    const text = model.holdsRows(row.service.service) ? fitRow(whole, mono, to - from - 10) : whole;
    const end = from + 6 + textWidth(text, mono);
    if (text.length > 1 && end + 3 < to) words.push({ text, x: from + 6, end });
    const label = to - from > 10 ? endLabel(picture, span) : undefined;
    if (!label) continue;
    const width = textWidth(label.text, mono);
    ends.push({ x: to - width, width, priority: label.style === 'guilty-text' ? 9 : 1, item: label });
  }
  const drawn = svg`${bars.draw('span')}${drains.draw('drain')}${edges.draw('span-edge')}
    ${
      row.labels === undefined
        ? nothing
        : placeLabels(ends, layout.left, layout.right).map(
            ({ left, item }) => svg`<text class=${item.style} x=${left} y=${row.labels}>${item.text}</text>`,
          )
    }`;
  return { drawn, words };
}

/** Returns a key's owner or a row's content. The bar's color identifies the row's writer. */
function spanText({ frame, model }: Picture, { lane, service }: KeyRow, span: Span): string {
  if (!model.holdsRows(service.service)) return span.owner ?? frame.t.ownerUnknown;
  if (lane?.key.startsWith('prepared/')) return frame.t.doubt.prepared;
  const text = rowText(lane?.key ?? '', span.value);
  return lane?.key.startsWith('waiting/') ? frame.t.flow.waitsFor(text) : text;
}

/**
 * Draws a lease as a shape that starts at full height and tapers to zero when the lease expires. A key without a lease
 * is drawn as a rectangle.
 */
function addDrain(
  paths: Paths,
  colour: string,
  { scale, frame }: Picture,
  { leases, ...span }: Span,
  from: number,
  to: number,
  { bar, barHeight }: KeyRow,
): void {
  if (leases.length === 0) {
    paths.addLong(colour, from, to, (left, right) => box(left, bar, right - left, barHeight));
    return;
  }
  const over = span.to ?? frame.now;
  const full = leases.reduce((most, { left }) => Math.max(most, left), 0);
  const height = (time: number, { from, left }: Span['leases'][number]): string =>
    `L${px(scale.x(time))} ${px(bar + barHeight * (1 - Math.min(1, Math.max(0, from + left - time) / full)))}`;
  let [begun, drawn, edge] = [from, from, ''];
  const close = (x: number): void => {
    paths.add(colour, begun, `M${px(begun)} ${bar + barHeight}${edge}V${bar + barHeight}Z`);
    [begun, edge] = [x, ''];
  };
  for (let i = 0; i < leases.length; i++) {
    const lease = leases[i] as Span['leases'][number];
    const x = scale.x(lease.from);
    // Skip renewals that are too close together to see.
    if (i > 0 && i < leases.length - 1 && x - drawn < minGap) continue;
    drawn = x;
    if (x - begun > piece) close(x);
    const next = leases[i + 1]?.from ?? over;
    edge +=
      height(i === 0 ? span.from : lease.from, lease) + height(Math.min(next, over, lease.from + lease.left), lease);
  }
  close(to);
}

/** Returns the label for a span's end: the command that ended it, or a cause such as expiration. */
function endLabel({ guilty, frame }: Picture, span: Span): Label | undefined {
  if (!span.end) return undefined;
  const { by, cause } = span.end;
  if (by) {
    const foreign = span.owner !== null && by.process !== span.owner;
    const text = foreign ? `${by.process}: ${commandName(by.name)}` : commandName(by.name);
    return { text, style: guilty.has(by.op) ? 'guilty-text' : 'op-text' };
  }
  return { text: frame.t.ends[cause] ?? cause.toUpperCase(), style: 'op-text' };
}

/** @param inBars existing bar labels that the fault labels must avoid */
function outages(
  { scale, frame, layout, font }: Picture,
  row: KeyRow,
  down: readonly FaultSpan[],
  inBars: readonly BarLabel[],
): SVGTemplateResult[] {
  let written = Number.NEGATIVE_INFINITY;
  return down.map((stretch, i) => {
    const from = scale.x(stretch.from);
    const to = Math.max(from + 2, scale.x(stretch.to ?? frame.now));
    const words = stretch.kind === 'pause' ? '' : frame.t.serverFaults[stretch.kind];
    // Move the label to the right of any text that it would overlap. The bar may already contain text, and a server
    // that is both frozen and partitioned has two fault labels.
    const width = textWidth(words, font);
    let x = Math.max(from, written) + 6;
    for (const other of inBars) if (x < other.end + 6 && x + width > other.x) x = other.end + 8;
    const end = x + width;
    const room = end + 4 < Math.min(to, layout.right);
    if (room) written = end;
    return svg`<g data-ref=${refs.down(row.service.service, i)}>
      <rect class="down" x=${from} y=${row.bar} width=${to - from} height=${row.barHeight}></rect>
      ${room ? svg`<text class="down-text" x=${x} y=${row.bar + row.barHeight / 2} dy=".34em">${words}</text>` : nothing}
    </g>`;
  });
}

/** Returns the first key found on any server. This key is displayed when several servers share a caption. */
function firstKey({ services }: RunModel): string | undefined {
  return services.flatMap(({ keys }) => keys)[0]?.key;
}

/** Draws a server's number. Numbers replace the server icons when a run has many servers. */
function shortName(service: string, y: number): SVGTemplateResult {
  return svg`<text class="server-number" x="10" y=${y} dy=".36em">${/\d+$/.exec(service)?.[0] ?? service}</text>`;
}

/** Draws the server icon in the column where clients have their initials. */
function cylinder(x: number, y: number): SVGTemplateResult {
  return svg`<path class="server-sign" d="M${x - 7} ${y - 6}v12c0 1.7 3.1 3 7 3s7-1.3 7-3v-12M${x - 7} ${y}c0 1.7 3.1 3 7 3s7-1.3 7-3"></path>
    <ellipse class="server-sign" cx=${x} cy=${y - 6} rx="7" ry="3"></ellipse>`;
}

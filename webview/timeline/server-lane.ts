/** Draws the server lanes, which show the state stored on each server. */
import { nothing, type SVGTemplateResult, svg } from 'lit';
import { refs } from '../descriptions/tooltip-content.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Picture } from './drawing-context.ts';
import type { KeyRow } from './layout.ts';
import { lineHeight, type RowLabel } from './row-labels.ts';
import { horizontal } from './svg-paths.ts';
import { fitText, textWidth } from './text-width.ts';
import { type BarLabel, valueBars } from './value-bars.ts';

/** @param isFirst whether this is the server's first row, which also shows its icon and faults */
export function keyRow(picture: Picture, row: KeyRow, isFirst: boolean): SVGTemplateResult {
  const { layout } = picture;
  const { lane, service, bar, barHeight } = row;
  const { drawn, words } = lane ? valueBars(picture, row, lane) : { drawn: nothing, words: [] };
  return svg`<g class="lane" data-lane="${service.service} ${lane?.key}">
    <path class="lane-ground" d=${horizontal(bar + barHeight, layout.left, layout.right)}></path>
    ${row.shared ? shortName(service.service, bar + barHeight / 2) : isFirst && !layout.beside ? cylinder(10, bar + barHeight / 2) : nothing}
    ${keyName(picture, row)} ${rowLabel('row-name', row.name)} ${rowLabel('final-value', row.final)}
    ${drawn}
    ${isFirst ? outages(picture, row, words) : nothing}
    ${words.map(({ text, style, x }) => svg`<text class=${style} x=${x} y=${bar + barHeight / 2} dy=".36em">${text}</text>`)}
  </g>`;
}

function keyName({ layout, frame, model, mono }: Picture, row: KeyRow): SVGTemplateResult | typeof nothing {
  if (row.caption === undefined) return nothing;
  const key = row.lane?.key ?? (row.shared ? firstKey(model) : undefined) ?? frame.t.noKeys;
  const name = fitText(key, mono, layout.right - layout.left - (row.beside ? 90 : 0));
  const [x, anchor] = row.beside ? [layout.right, 'end'] : [layout.left, 'start'];
  return svg`<text class="key-name" x=${x} y=${row.caption} text-anchor=${anchor}>${name}</text>`;
}

function rowLabel(style: string, label: RowLabel | undefined): SVGTemplateResult[] {
  if (!label) return [];
  const { lines, x, y, anchor } = label;
  return lines.map(
    (line, i) => svg`<text class=${style} x=${x} y=${y + i * lineHeight} text-anchor=${anchor}>${line}</text>`,
  );
}

/** @param inBars existing bar labels that the fault labels must avoid */
function outages(
  { scale, frame, layout, font }: Picture,
  row: KeyRow,
  inBars: readonly BarLabel[],
): SVGTemplateResult[] {
  let written = Number.NEGATIVE_INFINITY;
  return row.service.down.flatMap((stretch, i) => {
    if (!scale.shows(stretch.from, Math.min(stretch.to, frame.now))) return [];
    const from = scale.x(stretch.from);
    const to = Math.max(from + 2, scale.x(Math.min(stretch.to, frame.now)));
    const words = frame.t.serverFaults[stretch.kind];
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

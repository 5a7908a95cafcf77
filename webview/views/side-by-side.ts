/** The results of one schedule on several servers, statement by statement. */
import { html, nothing, type TemplateResult } from 'lit';
import { text } from '../../src/common/text/text.ts';
import type { RunModel } from '../model/run-model.ts';
import { drawCard } from '../parts/card.ts';
import { type Frame, localize } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';

const strings = {
  title: text('The same schedule on both databases', '同一调度在两个数据库上的结果'),
  statement: text('Statement', '语句'),
};

export function sideBySide(frame: Frame, model: RunModel): TemplateResult | typeof nothing {
  const table = model.verdict?.summary?.sideBySide;
  if (!table) return nothing;
  const columns = [localize(frame, strings.statement), ...table.servers];
  const body = (): TemplateResult => html`<table>
    <thead><tr>${columns.map((name) => html`<th scope="col">${name}</th>`)}</tr></thead>
    <tbody>${table.rows.map(
      ({ process, statement, results }) => html`<tr>
        <th scope="row" class=${process ? colourClass(model, process) : nothing}>${
          process ? html`<b class="chip-html">${process}</b> ` : nothing
        }${localize(frame, statement)}</th>
        ${results.map((result) => html`<td class="is-${result.tone}">${localize(frame, result.text)}</td>`)}
      </tr>`,
    )}</tbody>
  </table>`;
  const title = localize(frame, strings.title);
  // In a small window, the expanded table would push the diagram off screen.
  const hasRoom = innerWidth >= 400 || innerHeight >= 700;
  return drawCard(frame, { id: 'side-by-side', title, now: table.servers.join(' · '), aside: nothing, body }, hasRoom);
}

/** The results of one schedule on several servers, statement by statement. */
import { html, nothing, type TemplateResult } from 'lit';
import { text } from '../../src/common/text/text.ts';
import type { RunModel } from '../model/run-model.ts';
import { type Card, drawCard, inCard } from '../parts/card.ts';
import { type Frame, localize } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';

const strings = {
  title: text('The same schedule on both databases', '同一调度在两个数据库上的结果'),
  statement: text('Statement', '语句'),
  views: text('Diagrams and commands', '图表和命令'),
};

/**
 * Renders the run's table, if it has one, and then its other views. A table replaces them as the main diagram, because
 * they mix the servers. They are then collapsed by default.
 */
export function withSideBySide(frame: Frame, model: RunModel, views: (frame: Frame) => TemplateResult): TemplateResult {
  const table = model.verdict?.summary?.sideBySide;
  if (!table) return views(frame);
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
  const own: Card = { id: 'side-by-side', title, now: table.servers.join(' · '), aside: nothing, body };
  const others: Card = {
    id: 'other-views',
    title: localize(frame, strings.views),
    now: '',
    aside: nothing,
    body: () => views(inCard(frame)),
  };
  const isAlone = !frame.folds.isOpen(others.id);
  // In a small window, the expanded table would push a diagram off screen.
  const hasRoom = innerWidth >= 400 || innerHeight >= 700;
  return html`<div class=${isAlone ? 'picture' : nothing}>${drawCard(frame, own, isAlone || hasRoom)}</div>
    ${drawCard(frame, others, false)}`;
}

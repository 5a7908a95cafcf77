/** The evidence for a finding in the user's service, and the link to the lab that teaches the fix. */
import { html, nothing, type TemplateResult } from 'lit';
import type { AppFinding, CitedStatement, OffendingRows } from '../../src/common/protocol/app/evidence.ts';
import { lessonLabel } from '../../src/common/protocol/app/panel-report.ts';
import type { Outline } from '../../src/common/protocol/outline.ts';
import { outlineTitle } from '../../src/common/verdicts/finding-text.ts';
import { outcomeIcons } from '../parts/icons.ts';
import { callStack, link, stackHost } from '../parts/links.ts';
import { outlineView } from '../parts/outline.ts';
import { type Frame, localize } from '../state/frame.ts';
import { strings } from './strings.ts';

export function outcomeSign(
  frame: Frame,
  outcome: keyof typeof outcomeIcons | 'proposed' | 'unconfirmed',
): TemplateResult {
  const shown = outcome === 'proposed' || outcome === 'unconfirmed' ? 'unknown' : outcome;
  return html`<span class="sign" role="img" aria-label=${frame.t.outcomes[shown]}>${outcomeIcons[shown]}</span>`;
}

export function findingEvidence(
  frame: Frame,
  { rows, output, statements, outlines = [] }: AppFinding,
  showsStatements: boolean,
): TemplateResult {
  return html`${rows?.values.length ? rowsTable(frame, rows) : nothing}
    ${output ? html`<pre class="evidence" tabindex="0" role="group" aria-label=${localize(frame, strings.output)}>${output}</pre>` : nothing}
    ${showsStatements && statements?.length ? html`<ol class="statements" aria-label=${localize(frame, strings.statements)}>${statements.map((one, i) => statementItem(frame, one, i))}</ol>` : nothing}
    ${showsStatements && outlines.length > 0 ? outlineList(frame, outlines) : nothing}`;
}

function outlineList(frame: Frame, outlines: readonly Outline[]): TemplateResult {
  const isOpen = frame.folds.isOpen('outlines') === true;
  const item = (outline: Outline): TemplateResult =>
    html`<div><b>${localize(frame, outlineTitle(outline))}</b>${outlineView(stackHost(frame), outline)}</div>`;
  return html`<div><button class="details-toggle" aria-expanded=${isOpen}
    @click=${() => frame.act.fold('outlines', !isOpen)}>${localize(frame, strings.outlines)}</button></div>
    ${isOpen ? outlines.map(item) : nothing}`;
}

function statementItem(frame: Frame, statement: CitedStatement, index: number): TemplateResult {
  const { caption, text, fullText } = statement;
  const fold = `statement ${index}`;
  const isFull = frame.folds.isOpen(fold) === true;
  const toggle = html`<button class="details-toggle" aria-expanded=${isFull}
    @click=${() => frame.act.fold(fold, !isFull)}>${localize(frame, strings.fullText)}</button>`;
  return html`<li><b>${localize(frame, caption)}</b> <code>${(isFull && fullText) || text}</code>
    ${fullText ? toggle : nothing}${callStack(frame, statement)}</li>`;
}

export function rowsTable(frame: Frame, { columns, values, total }: OffendingRows): TemplateResult {
  return html`<div class="evidence" tabindex="0" role="group" aria-label=${localize(frame, strings.rows)}><table>
      <thead><tr>${columns.map((name) => html`<th scope="col">${name}</th>`)}</tr></thead>
      <tbody>${values.map((row) => html`<tr>${row.map((value) => html`<td>${value ?? html`<i>NULL</i>`}</td>`)}</tr>`)}</tbody>
    </table></div>
    ${total > values.length ? html`<div>${localize(frame, strings.moreRows(total - values.length))}</div>` : nothing}`;
}

/** A shared page cannot open a lab, so it names the lab instead. */
export function lessonLink(frame: Frame, lesson: AppFinding['lesson']): TemplateResult | typeof nothing {
  if (!lesson) return nothing;
  if (frame.isShared) return html`<span>${localize(frame, strings.lab(lesson.lab))}</span>`;
  const label = localize(frame, lessonLabel);
  return link(label, label, () => frame.act.post({ type: 'lesson', lesson }));
}

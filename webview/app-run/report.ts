/** The report on a service, in the panel and on a shared page. */
import { html, nothing, type TemplateResult } from 'lit';
import { repeat } from 'lit/directives/repeat.js';
import type { ReportedFinding, ServiceReport } from '../../src/common/protocol/app/service-report.ts';
import type { Text } from '../../src/common/text/text.ts';
import { endpointLabels, findingLabel, reportTotals } from '../../src/common/verdicts/service-report.ts';
import { type Frame, localize } from '../state/frame.ts';
import { rowsTable } from './finding.ts';
import { strings } from './strings.ts';

export function serviceReport(frame: Frame, report: ServiceReport): TemplateResult {
  const { findings, endpoints, notes } = report;
  const section = (title: Text, items: readonly unknown[], content: TemplateResult): unknown =>
    items.length > 0 ? html`<h3>${localize(frame, title)}</h3>${content}` : nothing;
  // The keys keep the focus on a finding when a worse one arrives.
  const items = repeat(
    findings,
    ({ scenarios }) => scenarios[0],
    (finding, i) => findingItem(frame, finding, i + 1),
  );
  const rows = endpoints.map(
    ({ name, result, reason }) => html`<tr><td class="is-${result}">${localize(frame, endpointLabels[result])}</td>
      <th scope="row" class="mono">${name}</th><td>${localize(frame, reason)}</td></tr>`,
  );
  return html`<section class="service-report" aria-label=${localize(frame, strings.report)}>
    <h2 aria-live="polite">${localize(frame, reportTotals(report))}</h2>
    ${section(strings.findings, findings, html`<ol>${items}</ol>`)}
    ${section(strings.endpoints, endpoints, html`<table class="endpoints">${rows}</table>`)}
    ${section(strings.notes, notes, html`<ul class="app-remarks">${notes.map((note) => html`<li>${localize(frame, note)}</li>`)}</ul>`)}
  </section>`;
}

/** A shared page has only one run, so it shows the evidence in place. */
function findingItem(frame: Frame, finding: ReportedFinding, number: number): TemplateResult {
  const { source, headline, scenarios, proposed, isKnown } = finding;
  const title = html`<b>${number}. ${localize(frame, findingLabel(finding))}</b>${source && html` · <span class="mono">${source}</span>`}
    <span class="line">${localize(frame, headline)}</span>
    <span class="line">${localize(frame, strings.inScenarios(scenarios))}</span>`;
  const open = (): void => frame.act.post({ type: 'report', scenario: scenarios[0] });
  return html`<li class="finding ${proposed || isKnown ? 'is-mild' : ''}">${
    frame.isShared
      ? html`<details><summary>${title}</summary>${evidence(frame, finding)}</details>`
      : html`<button @click=${open}>${title}<span class="line open-run">${localize(frame, strings.openRun)}</span></button>`
  }</li>`;
}

function evidence(frame: Frame, { rows, statements, fault, advice }: ReportedFinding): TemplateResult {
  const items = statements.map(
    ({ caption, text }) => html`<li><b>${localize(frame, caption)}</b> <code>${text}</code></li>`,
  );
  return html`${rows?.values.length ? rowsTable(frame, rows) : nothing}<ol class="statements">${items}</ol>
    ${[fault, advice].map((sentence) => sentence && html`<p>${localize(frame, sentence)}</p>`)}`;
}

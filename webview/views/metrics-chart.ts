/**
 * Renders charts that compare client implementations, using measurements from the current session. The charts appear
 * only if a verdict includes measurements.
 */
import { html, nothing, svg, type TemplateResult } from 'lit';
import { codeChoices } from '../../src/common/course/client-choices.ts';
import { solutionClient } from '../../src/common/protocol/client-ids.ts';
import { formatDuration } from '../../src/common/text/duration.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import { type Frame, localize } from '../state/frame.ts';
import type { Figure } from '../strings/strings.ts';

/** A charted metric and its number format. */
interface Chart {
  readonly name: Figure;
  /**
   * The metric that determines the bar's length. `beyond` names an optional second metric, drawn as a longer, lighter
   * bar. For example, p99 is drawn behind p50.
   */
  readonly figure: string;
  readonly beyond?: string;
  /** The axis maximum. Defaults to the longest bar. */
  readonly full?: number;
  written(value: number): string;
}

const charts: readonly Chart[] = [
  { name: 'commands', figure: 'commands', written: (value) => value.toFixed(1) },
  { name: 'handover', figure: 'handoverP50', beyond: 'handoverP99', written: formatDuration },
  { name: 'fairness', figure: 'fairness', full: 1, written: (value) => value.toFixed(2) },
  { name: 'recovery', figure: 'recovery', written: formatDuration },
  { name: 'changeCommands', figure: 'changeCommands', written: (value) => value.toFixed(1) },
  { name: 'written', figure: 'writtenP50', beyond: 'writtenP99', written: formatDuration },
  { name: 'changeRate', figure: 'changeRate', written: (value) => value.toFixed(0) },
];

type Figures = Readonly<Record<string, number>>;

interface Row {
  readonly title: string;
  /** Whether this is the displayed run's client. */
  readonly current: boolean;
  /** The measurements, or undefined if this client has not run. */
  readonly figures: Figures | undefined;
}

export function metricsView(frame: Frame, model: RunModel): Card[] {
  const rows = rowsOf(frame, model);
  const shown = charts.filter(({ figure }) => rows.some(({ figures }) => figures?.[figure] !== undefined));
  if (shown.length === 0) return [];
  const text = frame.t.comparison;
  const measured = rows.filter(({ figures }) => figures);
  const others = rows.filter(({ figures }) => !figures).map(({ title }) => title);
  return [
    {
      id: 'comparison',
      isAsked: true,
      title: text.title,
      now: measured.map(({ title }) => title).join(' · '),
      aside: nothing,
      body: () => html`<div class="charts">${shown.map((chart) => chartOf(frame, chart, measured))}</div>
        ${others.length > 0 ? html`<p class="dim not-run">${frame.t.speaksOf(text.notRun, others.join(' · '))}</p>` : nothing}`,
    },
  ];
}

/** Returns one row per client implementation, merging its measurements from all scenes. */
function rowsOf(frame: Frame, { header, verdict }: RunModel): Row[] {
  const { lab, results } = frame.view;
  if (!lab) return [];
  return codeChoices(lab).flatMap(({ id, title }) => {
    const current = header.client === id;
    const measured = results.filter(({ client }) => client === id).map(({ figures }) => figures ?? {});
    const figures = Object.assign({}, ...measured, current ? verdict?.figures : {}) as Figures;
    const any = Object.keys(figures).length > 0;
    // The learner's code, the solution and libraries are listed only once they have measurements.
    return any || lab.clients.some((client) => client.id === id && id !== solutionClient)
      ? [{ title: localize(frame, title), current, figures: any ? figures : undefined }]
      : [];
  });
}

function chartOf(frame: Frame, chart: Chart, rows: readonly Row[]): TemplateResult {
  const text = frame.t.comparison;
  const values = rows.flatMap(({ figures }) => [figures?.[chart.figure] ?? 0, figures?.[chart.beyond ?? ''] ?? 0]);
  const full = chart.full ?? Math.max(...values);
  return html`<div class="chart"><h5>${text.charts[chart.name]}<span class="dim">${text.better[chart.name]}</span></h5>
    <dl>${rows.map((row) => bar(frame, chart, row, full))}</dl></div>`;
}

function bar(frame: Frame, chart: Chart, { title, current, figures }: Row, full: number): TemplateResult {
  const value = figures?.[chart.figure];
  const beyond = figures?.[chart.beyond ?? ''];
  const share = (part: number | undefined): string => `${((part ?? 0) / full) * 100}%`;
  const text = value === undefined ? frame.t.comparison.notRun : chart.written(value);
  return html`<div class="bar ${current ? 'is-current' : ''}"><dt>${title}</dt>
    <dd><svg width="100%" height="10" aria-hidden="true"><rect class="bar-ground" width="100%" height="10" rx="2"></rect>
      ${beyond === undefined ? nothing : svg`<rect class="bar-far" width=${share(beyond)} height="10" rx="2"></rect>`}
      ${value === undefined ? nothing : svg`<rect class="bar-value" width=${share(value)} height="10" rx="2"></rect>`}
    </svg><span class=${value === undefined ? 'dim' : 'figure'}>${text}${beyond === undefined ? nothing : html`<span class="dim"> · ${chart.written(beyond)}</span>`}</span></dd></div>`;
}

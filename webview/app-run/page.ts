/** The panel's layout for a run of the user's service. */
import { html, nothing, type TemplateResult } from 'lit';
import { staleLabel } from '../../src/common/course/exercise-results.ts';
import { appTitle } from '../../src/common/course/service-lab-info.ts';
import type { AppReport } from '../../src/common/protocol/app/panel-report.ts';
import type { ServiceReport } from '../../src/common/protocol/app/service-report.ts';
import type { Verdict } from '../../src/common/protocol/history.ts';
import { searchResultKinds } from '../../src/common/verdicts/search-result-kinds.ts';
import { describeTotals, failuresFirst } from '../../src/common/verdicts/three-results.ts';
import type { RunModel } from '../model/run-model.ts';
import { icons } from '../parts/icons.ts';
import { callStack, link } from '../parts/links.ts';
import { tooltip } from '../parts/tooltip.ts';
import { run } from '../run-view.ts';
import { phrase } from '../sequence/model/phrases.ts';
import { type Frame, localize } from '../state/frame.ts';
import { lessonLink, outcomeSign } from './finding.ts';
import { serviceReport } from './report.ts';
import { strings } from './strings.ts';

export function appPage(frame: Frame, model: RunModel): TemplateResult {
  const report = frame.view.app;
  const remarks = report ? remarkList(frame, report) : nothing;
  // The notes on a failure would push its diagram out of view.
  const hasFailed = model.verdict?.outcome === 'violated';
  const overall = report && !hasFailed ? searchVerdict(report) : undefined;
  const belowVerdict = [report && !overall ? summaryLine(frame, report) : nothing, hasFailed ? nothing : remarks];
  const back = localize(frame, strings.backToReport);
  const navigation = report?.report
    ? link(`‹ ${back}`, back, () => frame.act.post({ type: 'report' }), 'back-to-report')
    : report && scenarioList(frame, report);
  return html`${header(frame, model.header.scene, navigation)}
    ${run(frame, model, hasFailed ? remarks : nothing, overall, belowVerdict)} ${tooltip(frame)}`;
}

/** The page of a recorded service file. Its findings and scenarios open their runs. */
export function reportPage(frame: Frame, app: AppReport, report: ServiceReport): TemplateResult {
  const status = app.isRunning ? strings.running : app.stale.searches ? strings.stale : undefined;
  return html`${header(frame, localize(frame, strings.report), html`<p class="dim" role="status">${status && localize(frame, status)}</p>`)}
    ${serviceReport(frame, report)}
    <details><summary>${localize(frame, strings.scenarios)}</summary>${scenarioList(frame, app)}</details>`;
}

function header(frame: Frame, title: string, below: unknown): TemplateResult {
  const { t, act, model } = frame;
  const { app } = frame.view;
  return html`<header class="head app-head">
      <h1><span class="dim">${localize(frame, appTitle)}</span>${app && html`<span class="dim separator" aria-hidden="true">›</span>${app.file}`}</h1>
      <div class="scene-line"><h2 id="scene-title">${title}</h2>
        ${model || app?.searches.length ? html`<vscode-button appearance="icon" title=${t.share} aria-label=${t.share} @click=${() => act.post({ type: 'share' })}>${icons.share}</vscode-button>` : nothing}
        ${app && html`<vscode-button appearance="secondary" @click=${() => act.post({ type: 'search-service' })}>${localize(frame, strings.searchAgain)}</vscode-button>`}
      </div>
      ${below}
    </header>`;
}

/** A search that found no failure has its own verdict, because one passing run says nothing about the others. */
function searchVerdict({ searches, selected = -1, summary }: AppReport): Verdict | undefined {
  const outcome = searches[selected]?.outcome;
  if (outcome === 'proposed' || outcome === 'unconfirmed') return undefined;
  const sentence = outcome === 'holds' ? strings.passed : strings.incomplete;
  const cause = phrase(summary, strings.example);
  return outcome && { type: 'verdict', index: 0, time: 0, operations: [], expected: true, outcome, sentence, cause };
}

function scenarioList(frame: Frame, report: AppReport): TemplateResult | typeof nothing {
  const { searches, untested, selected, stale } = report;
  const rows = [...searches, ...untested.map((scenario) => ({ scenario, outcome: 'unknown' as const }))];
  if (rows.every((_, index) => index === selected)) return nothing;
  const totals = localize(frame, describeTotals(rows.map(({ outcome }) => searchResultKinds[outcome])));
  const buttons = failuresFirst([...rows.entries()], ([, { outcome }]) => searchResultKinds[outcome]).map(
    ([
      index,
      { scenario, outcome },
    ]) => html`<button class=${stale.searches ? 'stale' : outcome} aria-current=${index === selected}
      ?disabled=${!searches[index]} @click=${() => frame.act.post(report.report ? { type: 'report', scenario } : { type: 'scenario', index })}>
      ${outcomeSign(frame, outcome)}${scenario}${searches[index] ? '' : ` · ${localize(frame, strings.untested)}`}${outcome === 'unconfirmed' ? ` · ${localize(frame, strings.unconfirmed)}` : ''}</button>`,
  );
  return html`<nav class="scenarios" aria-label=${localize(frame, strings.scenarios)}>
    <b ?hidden=${report.report !== undefined}>${totals}${stale.searches ? ` · ${localize(frame, staleLabel)}` : ''}</b>${buttons}</nav>`;
}

function summaryLine(frame: Frame, { summary, test }: AppReport): TemplateResult {
  const label = localize(frame, strings.test);
  return html`<p class="search-summary">${localize(frame, summary)}
    ${test && link(label, label, () => frame.act.post({ type: 'goto', line: { file: test, line: 1 } }))}</p>`;
}

function remarkList(frame: Frame, { warnings, notes }: AppReport): TemplateResult | typeof nothing {
  if (warnings.length + notes.length === 0) return nothing;
  return html`<ul class="app-remarks" aria-label=${localize(frame, strings.remarks)}>
    ${warnings.map(
      ({
        message,
        lesson,
        ...site
      }) => html`<li class="is-warning"><b>${localize(frame, strings.warning)}</b> ${localize(frame, message)}
        <span class="verdict-links">${callStack(frame, site)}${lessonLink(frame, lesson)}</span></li>`,
    )}
    ${notes.map((note) => html`<li><b>${localize(frame, strings.note)}</b> ${localize(frame, note)}</li>`)}
  </ul>`;
}

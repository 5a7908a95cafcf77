/** The verdict card, which shows what happened, the source line responsible, and whether the outcome was expected. */

import { html, nothing, type TemplateResult } from 'lit';
import { keyed } from 'lit/directives/keyed.js';
import { libraryIn } from '../../src/common/course/library-list.ts';
import { isAppRun } from '../../src/common/course/service-lab-info.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import type { Verdict } from '../../src/common/protocol/history.ts';
import { isSearchScene } from '../../src/common/protocol/search-scenes.ts';
import { diagnosisRows, withoutAdvice } from '../../src/common/verdicts/diagnosis.ts';
import { reviewNotice, unconfirmedNotice } from '../../src/common/verdicts/finding-text.ts';
import { checkerReportOf, explanationOf, headlineOf } from '../../src/common/verdicts/headline.ts';
import { isUntested, shownOutcome } from '../../src/common/verdicts/scene-evidence.ts';
import { findingEvidence, lessonLink, outcomeSign } from '../app-run/finding.ts';
import { isBusy } from '../lesson/next-action.ts';
import { spansServices } from '../model/http-calls.ts';
import { type Frame, localize } from '../state/frame.ts';
import { storyOf } from '../story/story.ts';
import { checkStrings } from '../strings/exercise.ts';
import { callStack, link, sourceLink } from './links.ts';
import { inline } from './markdown.ts';
import { resultNotice } from './result-notice.ts';

type Definition = readonly [label: string, value: string];

/** The storage key for the expanded state of the verdict's details. */
const detailsFold = 'verdict details';

export function verdictCard(frame: Frame, verdict: Verdict | undefined): TemplateResult | typeof nothing {
  const { t } = frame;
  if (!verdict) {
    if (!frame.live) return nothing;
    // Use a static dot. A spinner would repaint the page twice as often as events arrive.
    return html`<section class="verdict pending"><span class="recording" aria-hidden="true"></span><p>${t.judging}</p></section>`;
  }
  const { proposed, unconfirmed } = verdict.finding ?? {};
  const shown = unconfirmed
    ? 'unconfirmed'
    : proposed
      ? 'proposed'
      : shownOutcome({ ...verdict, untested: isUntested(verdict) });
  const { summary } = verdict;
  // The verdict of a user's service quotes the user's names and responses, which are not Markdown.
  const format = isAppRun(frame.model) ? String : inline;
  const cause = explanationOf(verdict);
  const remark = summary?.lucky ? t.luckyPass : remarkOn(frame, verdict);
  const diagnosis = diagnosisOf(frame, verdict);
  const details = [...diagnosis.collapsed, ...detailsOf(frame, verdict)];
  const showsDetails = frame.folds.isOpen(detailsFold) === true;
  // A diagram across services has the same statements and lines, and their list would push it out of view.
  const showsStatements = showsDetails || !frame.model || !spansServices(frame.model);
  const toggle = html`<button class="details-toggle" aria-expanded=${showsDetails}
    @click=${() => frame.act.fold(detailsFold, !showsDetails)}>${t.details}</button>`;
  const reason = verdict.reason === undefined ? undefined : t.abortReasons[verdict.reason];
  return html`<section class="verdict ${shown} ${verdict.expected ? 'expected' : 'unexpected'} ${summary?.lucky ? 'lucky' : ''}">
    ${outcomeSign(frame, shown)}
    <div>
      ${resultNotice(frame)}
      ${shown === 'proposed' ? html`<div class="review">${localize(frame, reviewNotice)}</div>` : nothing}
      ${unconfirmed ? html`<div class="review"><b>${localize(frame, unconfirmedNotice)}</b></div>` : nothing}
      ${shown === 'unknown' ? html`<div class="review">${t.outcomes.unknown}</div>` : nothing}
      <h3>${format(localize(frame, headlineOf(verdict)))}</h3>
      ${cause ? html`<p>${format(localize(frame, cause))}</p>` : nothing}
      ${verdict.incomplete ? html`<p class="incomplete">${localize(frame, verdict.incomplete.note)}</p>` : nothing}
      ${reason === undefined ? nothing : html`<p class="dim">${reason}</p>`}
      &ensp;<div class="verdict-links">${links(frame, verdict)}${lessonLink(frame, verdict.finding?.lesson)}${remark ? html`<span class="remark">${remark}</span>` : nothing}${details.length > 0 ? toggle : nothing}</div>
      ${verdict.finding ? findingEvidence(frame, verdict.finding, showsStatements) : nothing}
      ${definitionList([...diagnosis.shown, ...(showsDetails ? details : [])], format)}
      ${suggestion(frame, verdict)} ${stepModeButton(frame, verdict)}
    </div>
  </section>`;
}

/** Offers to step through a failure that the fault search found. */
function stepModeButton(frame: Frame, { outcome }: Verdict): TemplateResult | typeof nothing {
  const { t, act, model, isShared } = frame;
  if (isShared || outcome !== 'violated' || !model || isAppRun(model) || !isSearchScene(model.header.scene))
    return nothing;
  return html`<div><vscode-button appearance="secondary" class="open-step-mode" ?disabled=${isBusy(frame)}
    @click=${() => act.post({ type: 'step-mode', request: { action: 'found' } })}>${t.stepMode.open}</vscode-button></div>`;
}

function isExercise({ model }: Frame): boolean {
  return model?.header.client === mine && !isAppRun(model);
}

/** Keeps an exercise's advice closed until the learner asks for it in this run. */
function suggestion(frame: Frame, { diagnosis }: Verdict): unknown {
  if (!diagnosis?.advice || !isExercise(frame)) return nothing;
  return keyed(
    frame.model?.header.run,
    html`<details class="suggestion"><summary>${localize(frame, checkStrings.suggestion)}</summary>
    ${inline(localize(frame, diagnosis.advice))}</details>`,
  );
}

/** The diagram of a user's service shows the fault and the reaction, so only the advice is expanded. */
function diagnosisOf(frame: Frame, verdict: Verdict): Record<'shown' | 'collapsed', Definition[]> {
  const diagnosis = isExercise(frame) ? withoutAdvice(verdict.diagnosis) : verdict.diagnosis;
  const parts: ReturnType<typeof diagnosisOf> = { shown: [], collapsed: [] };
  for (const { label, value } of diagnosis ? diagnosisRows(diagnosis) : []) {
    const isCollapsed = isAppRun(frame.model) && value !== diagnosis?.advice;
    parts[isCollapsed ? 'collapsed' : 'shown'].push([localize(frame, label), localize(frame, value)]);
  }
  return parts;
}

/** Returns the checker's own report, unless the summary repeats it, and the design of a passing reference client. */
function detailsOf(frame: Frame, verdict: Verdict): Definition[] {
  const { t, model, view } = frame;
  const report = checkerReportOf(verdict).map((part) => localize(frame, part));
  const design = verdict.outcome === 'holds' && model?.header.client === 'reference' ? view.lab?.why : undefined;
  const all: Definition[] = [
    [t.checkerReport, report.join(' ')],
    [t.referenceDesign, design ? localize(frame, design) : ''],
  ];
  return all.filter(([, value]) => value !== '');
}

function definitionList(
  rows: readonly Definition[],
  format: (text: string) => unknown,
): TemplateResult | typeof nothing {
  if (rows.length === 0) return nothing;
  return html`<dl class="diagnosis">${rows.map(([label, value]) => html`<div><dt>${label}</dt><dd>${format(value)}</dd></div>`)}</dl>`;
}

function links(frame: Frame, { line, stack, interval }: Verdict): unknown[] {
  const { t, act, model } = frame;
  const made = stack ? [callStack(frame, { stack })] : line ? [sourceLink(frame, line)] : [];
  // Omit the timeline link if the run has a list of steps, because each step already links to the timeline.
  const hasSteps = model !== undefined && storyOf(model).length > 0;
  if (interval && !hasSteps && frame.tab === 'timeline')
    made.push(link(t.stepToIt, t.stepToIt, () => act.seek(interval.to)));
  return made;
}

function remarkOn({ t, model, view, practice }: Frame, { outcome, expected, incomplete }: Verdict): string | undefined {
  if (isUntested({ incomplete })) return t.sceneStates.untested;
  if (isAppRun(model) || model?.position || practice) return undefined;
  // Labs define no expected outcome for third-party libraries.
  if (model && libraryIn(model.header.lab, model.header.client)) return undefined;
  const own = model?.header.client === mine;
  if (own && outcome === 'violated' && !expected) return t.ownViolation;
  if (own && outcome === 'holds') return t.ownHold;
  const scene = view.lab?.scenes.find(({ id }) => id === model?.header.scene);
  if (outcome === 'violated' && scene?.beyond) return t.beyondCode;
  if (outcome === 'violated') return expected ? t.expectedViolation : t.unexpectedViolation;
  if (outcome === 'holds') return expected ? undefined : t.unexpectedHold;
  return undefined;
}

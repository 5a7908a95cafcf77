/** The verdict card, which shows what happened, the source line responsible, and whether the outcome was expected. */

import { html, nothing, type TemplateResult } from 'lit';
import { mine } from '../../src/protocol/catalogue.ts';
import { diagnosisRows } from '../../src/protocol/diagnosis.ts';
import type { Verdict } from '../../src/protocol/history.ts';
import { libraryIn } from '../../src/protocol/library-list.ts';
import { isUntested } from '../../src/protocol/scene-evidence.ts';
import { type Frame, say } from '../state/frame.ts';
import { storyOf } from '../story/story.ts';
import { outcomeIcons } from './icons.ts';
import { link, sourceLink } from './links.ts';
import { inline } from './markdown.ts';

export function verdictCard(frame: Frame, verdict: Verdict | undefined): TemplateResult | typeof nothing {
  const { t } = frame;
  if (!verdict) {
    if (!frame.live) return nothing;
    // Use a static dot. A spinner would repaint the page twice as often as events arrive.
    return html`<section class="verdict pending"><span class="recording" aria-hidden="true"></span><p>${t.judging}</p></section>`;
  }
  const shown = isUntested(verdict) ? 'unknown' : verdict.outcome;
  const why = shown === 'holds' && frame.model?.header.client === 'reference' ? frame.view.lab?.why : undefined;
  const cause = verdict.cause ?? why;
  const remark = why && verdict.expected ? undefined : remarkOn(frame, verdict);
  const reason = verdict.reason === undefined ? undefined : t.abortReasons[verdict.reason];
  return html`<section class="verdict ${shown} ${verdict.expected ? 'expected' : 'unexpected'}">
    <span class="sign" role="img" aria-label=${t.outcomes[shown]}>${outcomeIcons[shown]}</span>
    <div>
      <h3>${inline(say(frame, verdict.sentence))}</h3>
      ${cause ? html`<p>${inline(say(frame, cause))}</p>` : nothing}
      ${verdict.incomplete ? html`<p class="incomplete">${say(frame, verdict.incomplete.note)}</p>` : nothing}
      ${reason === undefined ? nothing : html`<p class="dim">${reason}</p>`}
      &ensp;<div class="verdict-links">${links(frame, verdict)}${remark ? html`<span class="remark">${remark}</span>` : nothing}</div>
      ${diagnosisList(frame, verdict)}
    </div>
  </section>`;
}

function diagnosisList(frame: Frame, { diagnosis }: Verdict): TemplateResult | typeof nothing {
  if (!diagnosis) return nothing;
  return html`<dl class="diagnosis">${diagnosisRows(diagnosis).map(
    ({ label, value }) => html`<div><dt>${say(frame, label)}</dt><dd>${inline(say(frame, value))}</dd></div>`,
  )}</dl>`;
}

function links(frame: Frame, { line, interval }: Verdict): TemplateResult[] {
  const { t, act, model } = frame;
  const made = line ? [sourceLink(frame, line)] : [];
  // Omit the timeline link if the run has a list of steps, because each step already links to the timeline.
  const hasSteps = model !== undefined && storyOf(model).length > 0;
  if (interval && !hasSteps) made.push(link(t.stepToIt, t.stepToIt, () => act.seek(interval.to)));
  return made;
}

function remarkOn({ t, model, view }: Frame, { outcome, expected, incomplete }: Verdict): string | undefined {
  if (isUntested({ incomplete })) return t.sceneStates.untested;
  // Labs define no expected outcome for third-party libraries.
  if (model && libraryIn(model.header.lab, model.header.client)) return undefined;
  const own = model?.header.client === mine;
  if (own && outcome === 'violated' && !expected) return t.ownViolation;
  if (own && outcome === 'holds') return t.ownHold;
  const scene = view.lab?.scenes.find(({ id }) => id === model?.header.scene);
  if (outcome === 'violated' && scene?.beyond) return t.beyondCode;
  if (outcome === 'violated') return expected ? t.expectedViolation : t.unexpectedViolation;
  if (outcome === 'holds') return expected ? t.expectedHold : t.unexpectedHold;
  return undefined;
}

/** The question before a scene's first run, and the answer that the run gives. */
import { html, nothing, type TemplateResult } from 'lit';
import { answerOf } from '../../src/common/course/lesson-steps.ts';
import type { SceneInfo } from '../../src/common/protocol/catalogue.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import type { Verdict } from '../../src/common/protocol/history.ts';
import type { SceneLesson } from '../../src/common/protocol/lab-lesson.ts';
import { link, sourceLink } from '../parts/links.ts';
import { inline } from '../parts/markdown.ts';
import { type Frame, localize } from '../state/frame.ts';
import { shownMarks } from './shown-marks.ts';

export function questionCard(frame: Frame, { question, options }: SceneLesson): TemplateResult {
  const { t, act } = frame;
  // The order in which the options were written could reveal the answer.
  const sorted = [...options.entries()].sort(([, a], [, b]) =>
    a.text.en.localeCompare(b.text.en, 'en', { numeric: true }),
  );
  return html`<section class="prediction" role="group" aria-labelledby="prediction-question">
    <h3 id="prediction-question"><span class="dim">${t.lesson.predict}</span> ${inline(localize(frame, question))}</h3>
    ${sorted.map(([option, { text }]) => html`<button @click=${() => act.post({ type: 'predict', option })}>${inline(localize(frame, text))}</button>`)}
    <p class="dim">${t.lesson.choose}</p>
  </section>`;
}

/** The scene's point is shown only for a run that had one of the results that the lesson describes. */
export function answerNote(frame: Frame, { id, lesson }: SceneInfo, verdict: Verdict): TemplateResult | typeof nothing {
  if (lesson?.client !== frame.view.client) return nothing;
  const { lesson: t } = frame.t;
  const chosen = frame.lesson?.progress.predictions?.[id]?.chosen;
  const answer = verdict.expected ? answerOf(lesson, verdict) : undefined;
  const option = answer === undefined ? undefined : lesson.options[answer];
  if (!option) return chosen === undefined ? nothing : html`<p class="answer-note dim">${t.unanswered}</p>`;
  const marks = shownMarks(frame);
  const line = marks?.ranges[0]?.[0];
  const result = html`<p><b class=${chosen === answer ? 'right' : 'warn'}>${chosen === answer ? t.right : t.wrong}</b>
    ${inline(localize(frame, lesson.question))} ${t.answer} <b>${inline(localize(frame, option.text))}</b></p>`;
  return html`<div class="answer-note">${chosen === undefined ? nothing : result}
    <p><b>${t.why}</b> ${inline(localize(frame, lesson.point))} ${marks && line && sourceLink(frame, { file: marks.file, line })}
      ${lesson.fix ? link(t.tryFirst, t.tryFirst, () => frame.act.post({ type: 'choose', client: mine })) : nothing}</p>
  </div>`;
}

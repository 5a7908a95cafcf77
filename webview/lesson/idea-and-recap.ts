/** The first and last pages of a lesson. Neither needs a server. */
import { html, nothing, type TemplateResult } from 'lit';
import { isSolved } from '../../src/common/course/exercise-results.ts';
import { isWrong } from '../../src/common/course/lesson-steps.ts';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import type { LabLesson, LessonDiagram } from '../../src/common/protocol/lab-lesson.ts';
import type { Text } from '../../src/common/text/text.ts';
import { link } from '../parts/links.ts';
import { inline } from '../parts/markdown.ts';
import { type Frame, localize } from '../state/frame.ts';
import { productionLink } from './fix.ts';
import { languageChoice } from './language.ts';
import { patternChoice } from './pattern-choice.ts';

export function ideaPage(frame: Frame, { idea }: LabLesson): TemplateResult {
  const { lesson: t } = frame.t;
  const requires = (frame.lesson?.requires ?? []).map(({ id, title }) =>
    link(localize(frame, title), localize(frame, title), () => frame.act.post({ type: 'step', lab: id })),
  );
  return html`<section class="lesson idea">
    ${languageChoice(frame)} ${topic(frame, t.problem, idea.problem)} ${topic(frame, t.pattern, idea.pattern)}
    <h2>${t.normalRun}</h2>${normalRun(frame, idea.diagram)}
    <p class="lesson-links">${guideLink(frame)}${requires.length > 0 ? html`<span class="dim">${t.buildsOn}</span>${requires}` : nothing}</p>
  </section>`;
}

export function recapPage(frame: Frame, lab: LabInfo, { recap }: LabLesson): TemplateResult {
  const { lesson: t } = frame.t;
  const answered = Object.values(frame.lesson?.progress.predictions ?? {}).filter(
    ({ chosen, answer }) => chosen !== undefined && answer !== undefined,
  );
  const wrong = answered.filter(isWrong).length;
  return html`<section class="lesson recap">
    ${topic(frame, t.guarantees, recap.guarantees)} ${topic(frame, t.costs, recap.costs)}
    ${topic(frame, t.alternatives, recap.alternatives)}
    <p class="lesson-score dim">${frame.exercise && (isSolved(lab, frame.exercise) ? t.solved : t.unsolved)}
      ${answered.length > 0 ? t.score(answered.length - wrong, answered.length) : nothing} ${wrong > 0 ? t.comesBack : nothing}</p>
    <p class="lesson-links">${guideLink(frame)}${productionLink(frame, lab)}</p>
    ${sampleOffer(frame, recap)} ${recap.choice && patternChoice(frame, recap.choice)}
  </section>`;
}

function sampleOffer(frame: Frame, { sample }: LabLesson['recap']): TemplateResult | typeof nothing {
  if (!sample) return nothing;
  const { practice, addSample } = frame.t.lesson;
  const add = (): void => frame.act.post({ type: 'sample', folder: sample.folder });
  return html`${topic(frame, practice, sample.text)}<p class="lesson-links">${link(addSample, addSample, add)}</p>`;
}

function topic(frame: Frame, title: string, body: Text): TemplateResult {
  return html`<h2>${title}</h2><p>${inline(localize(frame, body))}</p>`;
}

function guideLink({ t, act }: Frame): TemplateResult {
  return link(t.lesson.fullGuide, t.lesson.fullGuide, () => act.post({ type: 'guide' }));
}

/** Each participant takes two grid columns, with its lifeline between them. */
function normalRun(frame: Frame, { participants, steps }: LessonDiagram): TemplateResult {
  const lifeline = (name: string): number => 2 * participants.indexOf(name) + 2;
  const end = 2 * participants.length + 1;
  const rows = steps.map(({ from, to, label }) => {
    const [a, b] = [lifeline(from), lifeline(to ?? from)];
    const [left, right] = [Math.min(a, b), Math.max(a, b)];
    // A label may be wider than its arrow, so it extends toward the side that has more room.
    const side = left - 1 === end - right ? 'center' : left - 1 < end - right ? 'start' : 'end';
    const overhang = a === b ? 1 : 0;
    const columns = { center: '1 / -1', start: `${left - overhang} / -1`, end: `1 / ${right + overhang}` }[side];
    const arrow = html`<i class=${a < b ? 'rightward' : 'leftward'} .style=${`grid-column: ${left} / ${right}`}></i>`;
    return html`<li><span class="spoken">${to ? `${from} → ${to}` : from}: </span>
      <span class=${a === b ? `own-step c${participants.indexOf(from)}` : 'sent-step'} .style=${`grid-column: ${columns}; justify-self: ${side}`}>${inline(localize(frame, label))}</span>
      ${a === b ? nothing : arrow}</li>`;
  });
  return html`<div class="normal-run" .style=${`--participants: ${participants.length}`}>
    <div aria-hidden="true">${participants.map((name, i) => html`<b class="c${i}">${name}</b>`)}</div><ol>${rows}</ol>
  </div>`;
}

/** The choice of a programming language, and the reason why some code is in TypeScript regardless. */
import { html, nothing, type TemplateResult } from 'lit';
import { builtInClient } from '../../src/common/course/client-choices.ts';
import { reviewIn } from '../../src/common/course/code-reviews.ts';
import { languageAt } from '../../src/common/course/lesson-code.ts';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import { exerciseLanguageIds, exerciseLanguages } from '../../src/common/protocol/exercise-languages.ts';
import { link } from '../parts/links.ts';
import { type Frame, localize } from '../state/frame.ts';

export function languageChoice({ t, act, lesson }: Frame): TemplateResult | typeof nothing {
  if (!lesson) return nothing;
  const buttons = exerciseLanguageIds.map(
    (language) => html`<button aria-pressed=${language === lesson.preferred}
      @click=${() => act.post({ type: 'code-language', language })}>${exerciseLanguages[language].name}</button>`,
  );
  return html`<p class="choices language-choice" role="group" aria-labelledby="language-choice">
    <span id="language-choice">${t.lesson.language}</span>${buttons}</p>`;
}

export function languageNote(frame: Frame, lab: LabInfo): TemplateResult | typeof nothing {
  const { t, act, lesson, view } = frame;
  const language = lesson?.preferred ?? 'typescript';
  const isBuiltIn = builtInClient(lab, view.client) || reviewIn(lab, view.client);
  if (!lesson || !isBuiltIn || languageAt(lab, view, lesson.language) === language) return nothing;
  const { name } = exerciseLanguages[language];
  const reason =
    lesson.failure && languageAt(lab, view, language) === language
      ? html`${t.lesson.cannotBuild(name)} ${localize(frame, lesson.failure)}
        ${link(t.lesson.retryLanguage, t.lesson.retryLanguage, () => act.post({ type: 'code-language', language }))}`
      : t.lesson.noPort(name);
  return html`<p class="language-note dim">${reason}</p>`;
}

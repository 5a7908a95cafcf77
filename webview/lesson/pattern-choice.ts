/** The questions that end a track: which pattern fits each situation. */
import { html, nothing, type TemplateResult } from 'lit';
import type { PatternChoice } from '../../src/common/protocol/lab-lesson.ts';
import { inline } from '../parts/markdown.ts';
import { type Frame, localize } from '../state/frame.ts';

export function patternChoice(frame: Frame, { patterns, situations }: PatternChoice): TemplateResult {
  const { t, act, folds } = frame;
  const questions = situations.map(({ text, answer, reason }, i) => {
    const fold = (id: string): string => `situation ${i} ${id}`;
    const chosen = Object.keys(patterns).find((id) => folds.isOpen(fold(id)));
    const buttons = Object.entries(patterns).map(
      ([id, name]) => html`<button aria-pressed=${id === chosen} aria-disabled=${chosen !== undefined}
        @click=${() => chosen ?? act.fold(fold(id), true)}>${localize(frame, name)}</button>`,
    );
    const best = patterns[answer];
    const result = html`<p class="answer-note"><b class=${chosen === answer ? 'right' : 'warn'}>${chosen === answer ? t.lesson.fits : t.lesson.betterFit}
      ${best && localize(frame, best)}</b><br>${inline(localize(frame, reason))}</p>`;
    return html`<li><p id="situation-${i}">${inline(localize(frame, text))}</p>
      <p class="choices" role="group" aria-labelledby="situation-${i}">${buttons}</p>
      <div aria-live="polite">${chosen ? result : nothing}</div></li>`;
  });
  return html`<h2>${t.lesson.whichPattern}</h2><ol class="situations">${questions}</ol>`;
}

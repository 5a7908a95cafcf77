/** The patch that fixes a scene. */
import { html, nothing, type TemplateResult } from 'lit';
import { diffsAt } from '../../src/common/course/lesson-code.ts';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import type { Fix, Hunk } from '../../src/common/protocol/lab-lesson.ts';
import { link, sourceLink } from '../parts/links.ts';
import { inline } from '../parts/markdown.ts';
import { type Frame, localize } from '../state/frame.ts';

export function fixPage(frame: Frame, lab: LabInfo, { text, stillFails }: Fix): TemplateResult {
  const { lesson: t } = frame.t;
  const hunks = diffsAt(lab, frame.view, frame.lesson?.language ?? 'typescript').flatMap(({ before, hunks }) =>
    hunks[frame.language].map(
      (hunk) => html`<p class="diff-files dim">${sourceLink(frame, { file: before, line: hunk.oldStart })}</p>
      ${diffLines(frame, hunk)}`,
    ),
  );
  return html`<section class="lesson fix">
    <h3>${t.fix}</h3><p>${inline(localize(frame, text))}</p>
    <div class="diff">${hunks}</div>
    <p class="dim">${stillFails ? t.moreToCome : t.onlyThisScene} ${productionLink(frame, lab)}</p>
  </section>`;
}

function diffLines({ t }: Frame, { lines }: Hunk): TemplateResult[] {
  return lines.map((line) => {
    const kind = line.startsWith('+') ? 'added' : line.startsWith('-') ? 'removed' : undefined;
    const code = line.slice(1).trimStart();
    const indent = line.slice(1, line.length - code.length);
    // The indentation is shown as a margin, so that a wrapped line keeps it.
    const margin = `margin-left: ${indent.replaceAll('\t', '    ').length / 2}ch`;
    return html`<div class="diff-line ${kind ?? ''}"><span role=${kind ? 'img' : nothing} aria-label=${kind ? t.lesson[kind] : nothing}>${line[0]}</span>
      <code class=${/^(\/[/*]|\*|#)/.test(code) ? 'diff-comment' : ''} .style=${margin}><span class="diff-indent">${indent}</span>${code}</code></div>`;
  });
}

/** Links to the reference client, or else to a pattern that the lab uses. Some labs have only their solution. */
export function productionLink({ t, act }: Frame, { clients, exercise }: LabInfo): TemplateResult | typeof nothing {
  const client =
    clients.find(({ id }) => id === 'reference') ?? clients.findLast(({ file }) => file.includes('patterns/'));
  if (!client || client.file === exercise.solution) return nothing;
  return link(t.lesson.production, t.lesson.production, () =>
    act.post({ type: 'goto', line: { file: client.file, line: 1 } }),
  );
}

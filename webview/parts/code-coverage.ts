/** The code coverage of the last fault search, with links to the lines that it did not test. */
import { html, nothing, type TemplateResult } from 'lit';
import {
  type CoverageGap,
  coverageGaps,
  describeCoverage,
  gapLabels,
} from '../../src/common/protocol/code-coverage.ts';
import { fileName } from '../model/format.ts';
import { type Frame, localize } from '../state/frame.ts';
import { link } from './links.ts';

export function codeCoverage(frame: Frame): TemplateResult | typeof nothing {
  if (!frame.coverage) return nothing;
  const { report, complete } = frame.coverage;
  return html`<div class="code-coverage">
    <p>${localize(frame, describeCoverage(report, complete))}</p>
    ${coverageGaps(report).map((gap) => gapLinks(frame, gap))}
  </div>`;
}

function gapLinks(frame: Frame, { kind, file, ranges }: CoverageGap): TemplateResult {
  const title = localize(frame, gapLabels[kind]);
  const links = ranges.map(({ first, label }, i) => {
    const location = `${fileName(file)}:${label}`;
    const open = (): void => frame.act.post({ type: 'goto', line: { file, line: first } });
    return link(i === 0 ? location : label, frame.t.goTo(location), open);
  });
  return html`<div role="group" aria-label=${title}><span class="dim">${title}</span>${links}</div>`;
}

/** Marks each time skip with a labeled line across all lanes. The axis shows real time, so a skip has no width. */
import { nothing, type SVGTemplateResult, svg } from 'lit';
import { describeTimeSkip } from '../../src/common/text/duration.ts';
import type { Picture } from './drawing-context.ts';
import { textWidth } from './text-width.ts';

export function timeSkips({ model, layout, scale, frame, font }: Picture): SVGTemplateResult[] {
  let labelEnd = Number.NEGATIVE_INFINITY;
  return model.faults.flatMap(({ kind, from, length }) => {
    const x = scale.x(from);
    if (kind !== 'time-skip' || !scale.shows(from)) return [];
    const label = describeTimeSkip(length)[frame.language];
    const width = textWidth(label, font);
    const left = x + 4 + width > layout.right ? x - 4 - width : x + 4;
    const hasRoom = left > labelEnd;
    if (hasRoom) labelEnd = left + width;
    return svg`<g class="time-skip">
      <path d="M${x} ${layout.axis + 6}V${layout.track}" stroke="currentColor" stroke-dasharray="2 3"></path>
      ${hasRoom ? svg`<text x=${left} y=${layout.track - 5}>${label}</text>` : nothing}
    </g>`;
  });
}

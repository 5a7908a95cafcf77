/** The strips below a client's bar, which show freezes and link faults. */
import { type SVGTemplateResult, svg } from 'lit';
import { formatDuration } from '../../src/common/text/duration.ts';
import { refs } from '../descriptions/tooltip-content.ts';
import type { FaultSpan } from '../model/run-types.ts';
import { stopLabel, withErrorCode } from '../strings/strings.ts';
import type { Picture } from './drawing-context.ts';
import type { Candidate } from './labels.ts';
import type { ClientRow } from './layout.ts';
import { vertical } from './svg-paths.ts';
import { textWidth } from './text-width.ts';

/** Faults shorter than this many nanoseconds are labeled without a duration. */
const instant = 5e6;
/** Maximum number of pixels by which a crash point's description may be wider than its fault strip. */
const room = 80;

export interface Label {
  readonly text: string;
  readonly style: string;
  readonly ref: string;
}

interface Strip {
  readonly stretch: FaultSpan;
  readonly words: string;
  readonly kind: 'frozen' | 'breakpoint' | 'link';
  readonly ref: string;
}

export function strips(picture: Picture, row: ClientRow): SVGTemplateResult[] {
  const { scale, frame } = picture;
  return stripsOf(picture, row).map(({ stretch, kind, ref }) => {
    const from = scale.x(stretch.from);
    const to = Math.max(from + 2, scale.x(Math.min(stretch.to, frame.now)));
    const cap = (time: number, x: number): string =>
      scale.shows(time) ? vertical(x, row.strip - 1.5, row.strip + 6.5) : '';
    return svg`<rect class="strip ${kind}" x=${from} y=${row.strip} width=${to - from} height="5" data-ref=${ref}></rect>
      <path class="strip-ends ${kind}" d=${cap(stretch.from, from) + cap(Math.min(stretch.to, frame.now), to)}></path>`;
  });
}

/** Returns the strips' labels, each centered below its strip. */
export function stripLabels(picture: Picture, row: ClientRow): Candidate<Label>[] {
  const { scale, frame, font } = picture;
  const all = stripsOf(picture, row);
  // If a client is stopped at a crash point only to be frozen, both faults cover the same interval. Label only the
  // freeze.
  const isPrelude = ({ kind, from, to }: FaultSpan): boolean =>
    kind === 'stop' &&
    all.some(({ stretch }) => stretch.kind === 'freeze' && stretch.from >= from && stretch.from <= to);
  const named = all.filter(({ stretch }) => !isPrelude(stretch));
  return named.map(({ stretch, words, kind, ref }) => {
    const to = Math.min(stretch.to, frame.now);
    const length = to - stretch.from;
    const [left, right] = [scale.x(stretch.from), scale.x(to)];
    // Use a short label if the crash point's description does not fit. The tooltip still shows the full description.
    const isCrowded = stretch.at !== undefined && textWidth(words, font) > right - left + room;
    const name = isCrowded ? frame.t.paused : words;
    const text = length < instant ? name : `${name} ${formatDuration(length)}`;
    const width = textWidth(text, font);
    const x = (left + right - width) / 2;
    return { x, width, priority: 60, item: { text, style: styles[kind], ref } };
  });
}

function labelOf(t: Picture['frame']['t'], { kind, at }: FaultSpan, debugged: boolean): string {
  if (at) return stopLabel(t, at);
  if (kind !== 'pause') return t.frozen;
  return debugged ? t.breakpoint : t.paused;
}

const styles = { frozen: 'frozen-text', breakpoint: 'breakpoint-text', link: 'warn-text' } as const;

function stripsOf({ frame, model, scale }: Picture, { lane }: ClientRow): Strip[] {
  const { t } = frame;
  const { header } = model;
  const frozen = lane.frozen.map(
    (stretch, i): Strip => ({
      stretch,
      words: labelOf(t, stretch, lane.process === header.debugged),
      kind: stretch.kind === 'pause' && lane.process === header.debugged ? 'breakpoint' : 'frozen',
      ref: refs.frozen(lane.process, i),
    }),
  );
  const links = lane.links.map(
    (stretch, i): Strip => ({
      stretch,
      words: withErrorCode(t.linkFaults[stretch.kind], stretch),
      kind: 'link',
      ref: refs.link(lane.process, i),
    }),
  );
  return [...frozen, ...links].filter(({ stretch }) => scale.shows(stretch.from, Math.min(stretch.to, frame.now)));
}

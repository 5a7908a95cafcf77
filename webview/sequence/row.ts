/** Renders one row of a sequence diagram: its labels, its arrow and its part of each lifeline. */
import { html, nothing, svg, type TemplateResult } from 'lit';
import { timeLabel } from '../descriptions/time-label.ts';
import { sourceLineText } from '../model/format.ts';
import { type Frame, localize } from '../state/frame.ts';
import type { LabelBox } from './label-placement.ts';
import { type DiagramLayout, heights, type Label, type RowLayout } from './layout.ts';
import type { SequenceRow } from './model/sequence-types.ts';
import { roleLabels, strings } from './strings.ts';

export interface RowState {
  /** The row's position among all events, starting at 1. A call that was never made has no number. */
  readonly number: number | undefined;
  /** Whether the preceding row is hidden. */
  readonly followsGap: boolean;
  readonly isSelected: boolean;
  readonly isTabStop: boolean;
  /** The participants that are paused, down or partitioned during this row. */
  readonly impaired: readonly string[];
  /** The services that are handling a call during this row. */
  readonly handlers: readonly string[];
  readonly select: () => void;
}

export function drawRow(frame: Frame, { columns }: DiagramLayout, layout: RowLayout, state: RowState): TemplateResult {
  const { row, lines } = layout;
  const [first = [], ...others] = lines;
  const title = [timeLabel(frame, row.time), row.line && sourceLineText(row.line)].filter(Boolean).join(' · ');
  return html`<li class=${state.followsGap ? 'after-gap' : nothing}>
    <button class="row is-${row.kind} is-${row.status} ${row.isHttp ? 'is-http' : ''} ${row.role ? `has-role is-${row.role}` : ''}" title=${title}
      aria-description=${descriptionOf(frame, row)} aria-current=${state.isSelected ? 'step' : 'false'}
      tabindex=${state.isTabStop ? 0 : -1} @click=${state.select}
      @dblclick=${() => row.line && frame.act.post({ type: 'goto', line: row.line })}>
      ${state.handlers.map((id) => html`<span class="handling" .style=${`left:${columns.get(id)}px`}></span>`)}
      ${state.impaired.map((id) => html`<span class="impaired" .style=${`left:${columns.get(id)}px`}></span>`)}
      ${row.leaders.filter((id) => columns.has(id)).map((id) => html`<span class="leading" .style=${`left:${columns.get(id)}px`}></span>`)}
      <i>${state.number}</i>${labelLine(first)}${arrow(row, columns)}${others.map(labelLine)}
      ${row.to.length === 0 ? html`<span class="note-pin" .style=${`left:${columns.get(row.from)}px`}></span>` : nothing}
    </button></li>`;
}

/** Describes what a row shows only through its position and color. */
function descriptionOf(frame: Frame, { role, kind, from, to }: SequenceRow): string {
  return [
    ...(role ? [roleLabels[role]] : []),
    ...(kind === 'response' ? [strings.response] : []),
    strings.route(from, to),
  ]
    .map((part) => localize(frame, part))
    .join('. ');
}

/** Returns a label's position as CSS. Assign it to the `style` property, because the content policy blocks the attribute. */
export function positionOf(line: readonly LabelBox[], index: number): string {
  const [previous, { left = 0, width = 0 } = {}] = [line[index - 1], line[index]];
  return `margin-left:${left - (previous ? previous.left + previous.width : 0)}px;width:${width}px`;
}

function labelLine(line: readonly Label[]): TemplateResult {
  return html`<span class="labels">${line.map(
    ({ kind, text, reply }, i) =>
      html`<span class="sequence-${kind}" .style=${positionOf(line, i)}>${text}<span class="outcome">${reply}</span></span>`,
  )}</span>`;
}

function arrow(
  { kind, status, from, to }: SequenceRow,
  columns: DiagramLayout['columns'],
): TemplateResult | typeof nothing {
  if (to.length === 0) return nothing;
  const start = columns.get(from) ?? 0;
  const isLost = status === 'undelivered' || (kind !== 'message' && status === 'unanswered');
  const isLink = (kind === 'fault' || kind === 'recovery') && status === 'ok';
  const y = heights.arrow / 2 - 0.5;
  const parts = to.map((id) => {
    const target = columns.get(id) ?? 0;
    const direction = Math.sign(target - start);
    const end = isLost || status === 'delayed' ? target - direction * 16 : target;
    const head = isLost ? `M${end - 4} ${y - 4}l8 8m0 -8l-8 8` : `M${end} ${y}l${-7 * direction} -3v6z`;
    const pauseSign = `M${end} ${y - 4}v8m${4 * direction} 0v-8`;
    return svg`<path class="shaft" d="M${start} ${y}H${end}"></path>
      <path class="head" d=${isLink ? `M${end} ${y - 3}v6` : status === 'delayed' ? pauseSign : head}></path>`;
  });
  return html`<svg class="sequence-arrow" height=${heights.arrow} aria-hidden="true">${parts}<circle cx=${start + 0.5} cy=${y} r="2"></circle></svg>`;
}

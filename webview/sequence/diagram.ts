/** A run's sequence diagram, with a column for each participant and a row for each event. */

import { html, nothing, type TemplateResult } from 'lit';
import { guard } from 'lit/directives/guard.js';
import { repeat } from 'lit/directives/repeat.js';
import { lastIndex, timeOf } from '../../src/common/run-model/sorted-lists.ts';
import { handlersAt, spansServices } from '../model/http-calls.ts';
import type { RunModel } from '../model/run-model.ts';
import type { FaultSpan } from '../model/run-types.ts';
import { covers } from '../model/state-at-time.ts';
import { moveSelection } from '../parts/arrow-keys.ts';
import { lineName } from '../source/line-names.ts';
import { type Frame, localize } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { pageFonts, textWidth } from '../timeline/text-width.ts';
import { type DiagramLayout, type LayoutOptions, layoutOf } from './layout.ts';
import { liveSequenceOf } from './model/live-sequence.ts';
import { sequenceOf } from './model/sequence.ts';
import type { Sequence, SequenceRow } from './model/sequence-types.ts';
import { drawRow, positionOf } from './row.ts';
import { strings } from './strings.ts';
import { decisiveRow, keyRows, latestRows, pageAt } from './visible-rows.ts';

/** The storage key for the user's choice to show every row. */
const allRowsFold = 'all rows';
/** The width reserved for the scrollbar, in pixels. */
const scrollbar = 10;

const isEvent = ({ kind }: SequenceRow): boolean => kind !== 'missing';

function optionsOf({ width, language }: Frame): LayoutOptions {
  const { font, bold } = pageFonts();
  // The diagram's text is one pixel larger than the timeline's.
  const [regular, strong] = [font.replace('11px', '12px'), bold.replace('11px', '12px')];
  return { width: width - scrollbar, language, measure: (text, isBold) => textWidth(text, isBold ? strong : regular) };
}

export function sequenceDiagram(frame: Frame, model: RunModel): TemplateResult {
  const { width, language, diagramHeight, live } = frame;
  // In step mode, the newest row can be later than the last event.
  const at = model.position && frame.at >= model.end ? Infinity : frame.at;
  // The playhead belongs to the displayed run, not to the run that it is compared with.
  const selected = live || model !== frame.model ? -1 : lastIndex(sequenceOf(model).rows, at, timeOf);
  const inputs = [
    model,
    model.size,
    model.position,
    width,
    language,
    diagramHeight,
    live,
    selected,
    frame.folds.isOpen(allRowsFold),
  ];
  return html`<div class="sequence ${live ? 'is-live' : ''}" data-events=${model.size} .style=${`--room:${diagramHeight}px`}>
    ${guard(inputs, () => content(frame, model, selected))}</div>`;
}

/** Renders the processes of a run that has not started. Which servers get a column is not known until then. */
export function emptySequence(frame: Frame, model: RunModel): TemplateResult {
  const processes = model.header.processes.map((id) => ({ id, isServer: false, stores: [] }));
  const layout = layoutOf(processes, [], optionsOf(frame));
  return html`<div class="empty-sequence">${headings(frame, model, layout)}<div>${lifelines(layout)}</div></div>`;
}

function lifelines({ columns }: DiagramLayout): TemplateResult[] {
  return [...new Set(columns.values())].map((x) => html`<span class="lifeline" .style=${`left:${x}px`}></span>`);
}

/** Renders the button that shows the rows that did not fit. */
export function allRowsToggle(frame: Frame, model: RunModel): TemplateResult | typeof nothing {
  if (frame.live) return nothing;
  const sequence = sequenceOf(model);
  const showsAll = frame.folds.isOpen(allRowsFold) === true;
  const { length } = sequence.rows;
  if (!showsAll && keyRows(sequence, frame.diagramHeight, optionsOf(frame)).length === length) return nothing;
  return html`<label class="all-rows"><input type="checkbox" .checked=${showsAll}
    @change=${() => frame.act.fold(allRowsFold, !showsAll)}>${localize(frame, strings.showAll(sequence.rows.filter(isEvent).length))}</label>`;
}

const showsAllRows = ({ model, folds }: Frame): boolean => !!(model?.position ?? folds.isOpen(allRowsFold));

function shownRows(frame: Frame, sequence: Sequence, selected: number): readonly SequenceRow[] {
  if (frame.live) return latestRows(sequence, frame.diagramHeight);
  if (showsAllRows(frame)) return pageAt(sequence, selected);
  const rows = keyRows(sequence, frame.diagramHeight, optionsOf(frame));
  const current = sequence.rows[selected];
  return !current || rows.includes(current) ? rows : [...rows, current].sort((a, b) => a.time - b.time);
}

function content(frame: Frame, model: RunModel, selected: number): TemplateResult {
  const sequence = frame.live ? liveSequenceOf(model) : sequenceOf(model);
  const { rows, participants, omitted } = sequence;
  const shown = shownRows(frame, sequence, selected);
  // The columns stay in place from move to move.
  const pinned = model.position?.actors.flatMap(({ process }) =>
    model.linksOf(process).flatMap((link) => link.split('>')),
  );
  const layout = layoutOf(participants, shown, {
    ...optionsOf(frame),
    pinned,
    nameLine: spansServices(model) ? (line) => lineName(model, line) : undefined,
  });
  const indexes = shown.map(({ time }) => lastIndex(rows, time, timeOf));
  const missing = frame.live ? [] : rows.flatMap((row, index) => (isEvent(row) ? [] : index));
  const eventsUpTo = (index: number): number => index + 1 - missing.filter((one) => one < index).length;
  const tabStop = [rows[selected], decisiveRow(sequence), shown[0]].find((row) => row && shown.includes(row));
  const faults = shownFaults(model, shown).filter(({ target }) => layout.columns.has(target));
  const select = ({ time, line }: SequenceRow): void => {
    if (model === frame.model && !frame.live) frame.act.seek(time, line);
    else frame.act.follow(line);
  };
  const isPaged = model === frame.model && !frame.live && showsAllRows(frame);
  const pageButton = (row: SequenceRow | undefined, label: string): TemplateResult | typeof nothing =>
    isPaged && row ? html`<button class="other-page" @click=${() => select(row)}>${label}</button>` : nothing;
  const [start, end] = [indexes[0] ?? 0, (indexes.at(-1) ?? 0) + 1];
  return html`${headings(frame, model, layout)}
    <div class="sequence-rows"><div>
      ${lifelines(layout)}
      ${pageButton(rows[start - 1], localize(frame, strings.earlier(start)))}
      <ol aria-label=${localize(frame, strings.diagram)} @keydown=${moveSelection}>${repeat(
        layout.rows,
        // In a busy run, updating the elements in place is much cheaper than replacing them.
        ({ row }, i) => (frame.live ? i : row.id),
        (one, i) =>
          drawRow(frame, layout, one, {
            number: model.position
              ? one.row.move
              : isEvent(one.row)
                ? omitted + eventsUpTo(indexes[i] ?? 0)
                : undefined,
            followsGap: indexes[i] !== (indexes[i - 1] ?? -1 - omitted) + 1,
            isSelected: indexes[i] === selected,
            isTabStop: one.row === tabStop,
            impaired: faults.filter((fault) => covers(fault, one.row.time)).map(({ target }) => target),
            handlers: handlersAt(model, one.row.time).filter((id) => layout.columns.has(id)),
            select: () => select(one.row),
          }),
      )}</ol>
      ${pageButton(rows[end], localize(frame, strings.later(rows.length - end)))}
      ${rows.length === 0 ? html`<p class="dim">${localize(frame, strings.empty)}</p>` : nothing}
    </div></div>`;
}

/** Returns the faults that have a visible row. A mark on a lifeline would be unexplained without that row. */
function shownFaults(model: RunModel, shown: readonly SequenceRow[]): FaultSpan[] {
  const indexes = new Set(shown.flatMap(({ kind, events }) => (kind === 'fault' ? events : [])));
  return model.faults.filter(({ begin, end }) => indexes.has(begin.index) || indexes.has(end?.index ?? -1));
}

/** Screen readers skip the headings, because each row names its participants. */
function headings(frame: Frame, model: RunModel, layout: DiagramLayout): TemplateResult {
  return html`<div class="participants" aria-hidden="true">${layout.headings.map(
    (line) =>
      html`<div>${line.map(
        ({ participant: { id, isServer, stores }, isCompact }, i) =>
          html`<span class="participant ${isServer ? 'is-server' : colourClass(model, id)} ${isCompact ? 'is-compact' : ''}" .style=${positionOf(line, i)}
            title=${stores.length > 0 ? localize(frame, strings.storage(stores)) : nothing}>${id}</span>`,
      )}</div>`,
  )}</div>`;
}

/** The Commands tab: a filterable list of a run's commands and calls. It shows the page that contains the playhead. */

import { html, nothing, type TemplateResult } from 'lit';
import { guard } from 'lit/directives/guard.js';
import { ref } from 'lit/directives/ref.js';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import type { Text } from '../../src/common/text/text.ts';
import type { RunModel } from '../model/run-model.ts';
import { callStack } from '../parts/links.ts';
import { type Frame, localize } from '../state/frame.ts';
import { detailsOf } from './command-details.ts';
import { commandRow } from './command-row.ts';
import { commandsOf } from './commands-of-run.ts';
import { type CommandFilter, isBlamed, ListState, pageSize } from './list-state.ts';
import { strings } from './strings.ts';

interface List {
  readonly frame: Frame;
  readonly model: RunModel;
  readonly state: ListState;
  readonly rows: readonly RunOperation[];
  /** The index of the first row on the page. */
  readonly first: number;
  /** The index of the marked row. It changes on selection, because a second key press can precede the next render. */
  current: number;
}

const noFilter: CommandFilter = { text: '', failuresOnly: false };
/** Filters by lab ID, so that a filter still applies when a scene runs again. */
const filters = new Map<string, CommandFilter>();
const states = new WeakMap<RunModel, ListState>();

const keyOffsets = new Map([
  ['ArrowDown', 1],
  ['ArrowUp', -1],
  ['PageDown', 10],
  ['PageUp', -10],
  ['End', Number.POSITIVE_INFINITY],
  ['Home', Number.NEGATIVE_INFINITY],
]);

export function commandList(frame: Frame, model: RunModel): TemplateResult {
  const state = states.get(model) ?? new ListState(model);
  states.set(model, state);
  const rows = state.rows(filterOf(model));
  const current = state.current(rows, frame);
  const first = Math.floor(Math.max(current, 0) / pageSize) * pageSize;
  const list: List = { frame, model, state, rows, first, current };
  const empty = commandsOf(model).length === 0 ? strings.empty : strings.noMatch;
  return html`<div class="command-list">${toolbar(list)}
    ${rows.some(({ invoke }) => invoke.stack) ? html`<p class="command-stack"><span class="dim">${localize(frame, strings.sentFrom)}</span> ${callStack(frame, rows[current]?.invoke)}</p>` : nothing}
    ${rows.length > 0 ? listbox(list) : html`<p class="dim">${localize(frame, empty)}</p>`}</div>`;
}

function filterOf({ header }: RunModel): CommandFilter {
  return filters.get(header.lab) ?? noFilter;
}

function toolbar(list: List): TemplateResult {
  const { frame, model, state, rows } = list;
  const { text, failuresOnly } = filterOf(model);
  const change = (part: Partial<CommandFilter>): void => {
    filters.set(model.header.lab, { ...filterOf(model), ...part });
    frame.act.redraw();
  };
  const showLatest = (): void => {
    state.selected = undefined;
    frame.act.redraw();
  };
  return html`<div class="command-toolbar">
    <input type="search" aria-label=${localize(frame, strings.filter)} placeholder=${localize(frame, strings.filter)} .value=${text}
      @input=${(e: Event) => change({ text: (e.target as HTMLInputElement).value })}>
    <label><input type="checkbox" .checked=${failuresOnly}
      @change=${(e: Event) => change({ failuresOnly: (e.target as HTMLInputElement).checked })}>${localize(frame, strings.failuresOnly)}</label>
    <span class="dim" aria-live=${frame.live ? 'off' : 'polite'}>${localize(frame, strings.count(rows.length, commandsOf(model).length))}</span>
    ${frame.live && state.selected ? html`<button @click=${showLatest}>${localize(frame, strings.latest)}</button>` : nothing}
    ${rows.length > pageSize ? pager(list) : nothing}
  </div>`;
}

function pager(list: List): TemplateResult {
  const { frame, rows, first } = list;
  const end = Math.min(first + pageSize, rows.length);
  const button = (symbol: string, label: Text, index: number): TemplateResult =>
    html`<button aria-label=${localize(frame, label)} title=${localize(frame, label)} aria-disabled=${!rows[index]}
      @click=${() => select(list, index)}>${symbol}</button>`;
  return html`<span>${button('‹', strings.previous, first - 1)} ${first + 1}–${end} ${button('›', strings.next, end)}</span>`;
}

function listbox(list: List): TemplateResult {
  const { frame, state, rows, first, current } = list;
  // Scrolling up stops a live list from following new commands.
  const wheel = {
    passive: true,
    handleEvent: ({ deltaY }: WheelEvent): void => {
      if (frame.live && deltaY < 0) state.selected ??= rows[current];
    },
  };
  return html`<div class="command-rows" role="listbox" tabindex="0" aria-label=${localize(frame, strings.list)}
    aria-activedescendant=${current < 0 ? nothing : `command-${current}`} @keydown=${(e: KeyboardEvent) => onKey(list, e)}
    @wheel=${wheel} ${ref((box) => box && queueMicrotask(() => scrollToCurrent(list, box)))}>
    ${rows.slice(first, first + pageSize).map((command, i) => option(list, command, first + i))}
  </div>`;
}

function option(list: List, command: RunOperation, index: number): TemplateResult {
  const { frame, model, rows, current } = list;
  const details = detailsOf(command);
  const blamed = isBlamed(model, command);
  return html`<div id="command-${index}" class="command-row" role="option" data-status=${details.status} ?data-blamed=${blamed}
    aria-selected=${index === current} aria-posinset=${index + 1} aria-setsize=${frame.live ? -1 : rows.length}
    @click=${() => select(list, index)}>
    ${guard([details, blamed, frame.language, frame.live], () => commandRow(frame, model, command))}
  </div>`;
}

function select(list: List, index: number): void {
  const command = list.rows[index];
  if (!command) return;
  list.current = index;
  list.state.selected = command;
  list.frame.act.seek(command.from, command.line);
}

function onKey(list: List, event: KeyboardEvent): void {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  const offset = keyOffsets.get(event.key);
  const line = list.rows[list.current]?.line;
  if (offset !== undefined) select(list, Math.min(Math.max(list.current + offset, 0), list.rows.length - 1));
  else if (event.key === 'Enter' && line) list.frame.act.post({ type: 'goto', line });
  else return;
  event.preventDefault();
}

/** The row that each list element last scrolled to. */
const scrolledTo = new WeakMap<Element, string>();

/** Scrolls a newly marked row into view. The page itself scrolls only while the list has the focus. */
function scrollToCurrent({ frame, model, rows, current }: List, box: Element): void {
  const key = `${model.header.run} ${current} ${rows[current]?.op} ${rows[current]?.outcome}`;
  if (scrolledTo.get(box) === key) return;
  scrolledTo.set(box, key);
  const row = box.querySelector<HTMLElement>('[aria-selected="true"]');
  if (!row) return box.scrollTo(0, 0);
  if (box === document.activeElement && !frame.live) return row.scrollIntoView({ block: 'nearest' });
  const spare = box.clientHeight - row.offsetHeight;
  const top = row.offsetTop - box.scrollTop;
  if (top < 0 || top > spare) box.scrollTop = row.offsetTop - Math.max(0, spare / 2);
}

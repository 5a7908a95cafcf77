/** Prepared transactions and lock waits at the playhead, with their ages and blockers. */
import { html, nothing, type TemplateResult } from 'lit';
import { formatDuration } from '../../src/protocol/duration.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { type PreparedState, preparedAt, type Waiting } from './models/prepared-transactions.ts';
import { truncatedList } from './truncated-list.ts';

/** Maximum number of items shown per list. */
const most = 12;

export function preparedView(frame: Frame, model: RunModel): Card[] {
  const doubt = preparedAt(model, frame.at);
  if (!doubt) return [];
  const { prepared, waiting } = doubt;
  const labels = frame.t.doubt;
  const quiet = waiting.length === 0 && prepared.every(({ inDoubt }) => !inDoubt);
  const [first] = waiting;
  const open = prepared.filter(({ inDoubt }) => inDoubt);
  const now = quiet
    ? labels.nothing
    : first
      ? waitText(frame, first)
      : frame.t.speaksOf(labels.prepared, open.map(({ service }) => service).join(frame.t.comma));
  const body = (): TemplateResult => html`${quiet ? html`<p class="dim doubt-none">${labels.nothing}</p>` : nothing}
    <ul class="waiting">${truncatedList(frame, waiting, most, (one) => waiter(frame, model, one))}</ul>
    <ul class="prepared">${truncatedList(frame, prepared, most, (one) => transaction(frame, one))}</ul>`;
  return [{ id: 'doubt', title: labels.title, now, body }];
}

function transaction(
  frame: Frame,
  { service, gid, since, inDoubt, end }: PreparedState['prepared'][number],
): TemplateResult {
  const labels = frame.t.doubt;
  const age = formatDuration(Math.max(0, frame.clock - since));
  return html`<li class="prepared-one ${inDoubt ? 'is-open' : 'dim'}"><span class="mono">${service}</span><span class="mono gid">${gid}</span>
    <span class=${inDoubt ? 'warn' : ''}>${inDoubt ? labels.inDoubt(age) : (labels.ends[end ?? ''] ?? end)}</span></li>`;
}

function waiter(frame: Frame, model: RunModel, waiting: Waiting): TemplateResult {
  return html`<li class=${colourClass(model, waiting.process)}>${waitText(frame, waiting)}</li>`;
}

function waitText(frame: Frame, { process, target, since, blockers }: Waiting): string {
  const labels = frame.t.doubt;
  const time = formatDuration(Math.max(0, frame.clock - since));
  const held = blockers.map(({ kind, name }) => labels.heldBy[kind](name));
  return [labels.waits(process, time, target), ...held].join(frame.t.comma);
}

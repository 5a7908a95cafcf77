/** Messages in flight at the playhead: unsent, delivered but unacknowledged, and dead-lettered. */
import { html, nothing, type TemplateResult } from 'lit';
import { formatDuration } from '../../src/protocol/duration.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import type { HalfMessage, HalfMessages } from './models/half-messages.ts';
import { type MessagesState, messagesAt, type Outbox, type Parked, type Stream } from './models/messages.ts';
import type { Notifications, OpenNotification } from './models/notifications.ts';
import { truncatedList } from './truncated-list.ts';

/** Maximum number of messages shown per list. */
const most = 8;

export function messagesView(frame: Frame, model: RunModel): Card[] {
  const messages = messagesAt(model, frame.at, frame.view.lab?.meanings);
  if (!messages) return [];
  const { outboxes, notices, halves, streams, parked } = messages;
  const body = (): TemplateResult =>
    html`<ul>${outboxes.map((one) => outbox(frame, one))}${notices.map((one) => sent(frame, one))}${halves.map((one) => half(frame, one))}${streams.map((one) => stream(frame, one))}${truncatedList(frame, parked, most, (one) => aside(frame, one))}</ul>`;
  return [{ id: 'messages', title: frame.t.messages.title, now: summary(frame, messages), body }];
}

/** Summarizes the outstanding messages of each kind. */
function summary({ t }: Frame, { outboxes, notices, halves, streams, parked }: MessagesState): string {
  const labels = t.messages;
  return [
    ...outboxes.map(({ table, unsent }) =>
      t.speaksOf(table, unsent.length ? labels.unsent(unsent.length) : labels.allSent),
    ),
    ...notices.map(({ unanswered }) => (unanswered.length ? labels.unanswered(unanswered.length) : labels.allAnswered)),
    ...halves.map(({ undecided, decided }) => labels.halves(undecided.length, decided)),
    ...streams.map(({ key, length }) => t.speaksOf(key, labels.entries(length))),
    ...parked.map(({ key, tries }) => t.speaksOf(key, labels.parked(tries))),
  ].join(' · ');
}

function outbox({ t }: Frame, { service, table, rows, unsent }: Outbox): TemplateResult {
  const labels = t.messages;
  return html`<li class="message-line"><span class="mono">${table}</span><span class="dim">${service}</span>
    <span>${labels.rows(rows)}</span><span class=${unsent.length > 0 ? 'warn' : 'dim'}>${unsent.length > 0 ? labels.unsent(unsent.length) : labels.allSent}</span></li>`;
}

function sent(frame: Frame, { service, table, rows, unanswered }: Notifications): TemplateResult {
  const labels = frame.t.messages;
  const one = ({
    name,
    state,
    tries,
    problem,
  }: OpenNotification): TemplateResult => html`<li><span class="mono">${name}</span>
    <span class="warn">${state === 'pending' ? labels.tried(tries) : labels.givenUp(tries)}</span><span class="dim">${problem}</span></li>`;
  return html`<li class="message-line"><span class="mono">${table}</span><span class="dim">${service}</span>
    <span>${labels.notices(rows)}</span><span class=${unanswered.length > 0 ? 'warn' : 'dim'}>${unanswered.length > 0 ? labels.unanswered(unanswered.length) : labels.allAnswered}</span>
    ${unanswered.length > 0 ? html`<ul>${truncatedList(frame, unanswered, most, one)}</ul>` : nothing}</li>`;
}

function half(frame: Frame, { service, stream: key, undecided, decided }: HalfMessages): TemplateResult {
  const labels = frame.t.messages;
  const one = ({ transaction, since, checks, parked }: HalfMessage): TemplateResult => {
    const age = formatDuration(Math.max(0, frame.clock - since));
    return html`<li class="half"><span class="mono">${transaction}</span><span class=${parked ? 'bad-words' : 'warn'}>${parked ? labels.parkedHalf(checks) : labels.checked(checks, age)}</span></li>`;
  };
  return html`<li class="message-line"><span class="mono">${key}</span><span class="dim">${service}</span><span>${labels.halves(undecided.length, decided)}</span>
    ${undecided.length > 0 ? html`<ul>${truncatedList(frame, undecided, most, one)}</ul>` : nothing}</li>`;
}

function stream(frame: Frame, { service, key, length, groups }: Stream): TemplateResult {
  const labels = frame.t.messages;
  return html`<li class="message-line"><span class="mono">${key}</span><span class="dim">${service}</span><span>${labels.entries(length)}</span>
    <ul>${groups.map(
      ({ name, waiting, pending }) => html`<li><span class="dim">${labels.group(name)}</span>
        <span>${labels.waiting(waiting)}</span>
        ${pending.length === 0 ? html`<span class="dim">${labels.allAcknowledged}</span>` : nothing}
        ${pending.length > 0 ? html`<ul>${truncatedList(frame, pending, most, ({ id, consumer, deliveries }) => html`<li class="warn"><span class="mono">${id}</span> ${labels.pending(consumer, deliveries)}</li>`)}</ul>` : nothing}</li>`,
    )}</ul></li>`;
}

function aside({ t }: Frame, { service, key, tries, error }: Parked): TemplateResult {
  return html`<li class="message-line"><span class="mono">${key}</span><span class="dim">${service}</span>
    <span class="warn">${t.messages.parked(tries)}</span><span class="dim">${error ?? ''}</span></li>`;
}

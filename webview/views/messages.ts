/** Messages on their way at the playhead: what waits to be sent, what a stream has handed out, and what was put aside. */
import { html, nothing, type TemplateResult } from 'lit';
import { formatDuration } from '../../src/protocol/duration.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import type { HalfMessage, HalfMessages } from './models/half-messages.ts';
import { type MessagesState, messagesAt, type Outbox, type Parked, type Stream } from './models/messages.ts';
import type { Notifications, OpenNotification } from './models/notifications.ts';
import { truncatedList } from './truncated-list.ts';

/** So many of each kind are told. */
const most = 8;

export function messagesView(frame: Frame, model: RunModel): Card[] {
  const messages = messagesAt(model, frame.at, frame.view.lab?.meanings);
  if (!messages) return [];
  const { outboxes, notices, halves, streams, parked } = messages;
  const body = (): TemplateResult =>
    html`<ul>${outboxes.map((one) => outbox(frame, one))}${notices.map((one) => sent(frame, one))}${halves.map((one) => half(frame, one))}${streams.map((one) => stream(frame, one))}${truncatedList(frame, parked, most, (one) => aside(frame, one))}</ul>`;
  return [{ id: 'messages', title: frame.t.messages.title, now: inShort(frame, messages), body }];
}

/** What is left of each kind. */
function inShort({ t }: Frame, { outboxes, notices, halves, streams, parked }: MessagesState): string {
  const words = t.messages;
  return [
    ...outboxes.map(({ table, unsent }) =>
      t.speaksOf(table, unsent.length ? words.unsent(unsent.length) : words.allSent),
    ),
    ...notices.map(({ unanswered }) => (unanswered.length ? words.unanswered(unanswered.length) : words.allAnswered)),
    ...halves.map(({ undecided, decided }) => words.halves(undecided.length, decided)),
    ...streams.map(({ key, length }) => t.speaksOf(key, words.entries(length))),
    ...parked.map(({ key, tries }) => t.speaksOf(key, words.parked(tries))),
  ].join(' · ');
}

function outbox({ t }: Frame, { service, table, rows, unsent }: Outbox): TemplateResult {
  const words = t.messages;
  return html`<li class="message-line"><span class="mono">${table}</span><span class="dim">${service}</span>
    <span>${words.rows(rows)}</span><span class=${unsent.length > 0 ? 'warn' : 'dim'}>${unsent.length > 0 ? words.unsent(unsent.length) : words.allSent}</span></li>`;
}

function sent(frame: Frame, { service, table, rows, unanswered }: Notifications): TemplateResult {
  const words = frame.t.messages;
  const one = ({
    name,
    state,
    tries,
    problem,
  }: OpenNotification): TemplateResult => html`<li><span class="mono">${name}</span>
    <span class="warn">${state === 'pending' ? words.tried(tries) : words.givenUp(tries)}</span><span class="dim">${problem}</span></li>`;
  return html`<li class="message-line"><span class="mono">${table}</span><span class="dim">${service}</span>
    <span>${words.notices(rows)}</span><span class=${unanswered.length > 0 ? 'warn' : 'dim'}>${unanswered.length > 0 ? words.unanswered(unanswered.length) : words.allAnswered}</span>
    ${unanswered.length > 0 ? html`<ul>${truncatedList(frame, unanswered, most, one)}</ul>` : nothing}</li>`;
}

function half(frame: Frame, { service, stream: key, undecided, decided }: HalfMessages): TemplateResult {
  const words = frame.t.messages;
  const one = ({ transaction, since, checks, parked }: HalfMessage): TemplateResult => {
    const age = formatDuration(Math.max(0, frame.clock - since));
    return html`<li class="half"><span class="mono">${transaction}</span><span class=${parked ? 'bad-words' : 'warn'}>${parked ? words.parkedHalf(checks) : words.checked(checks, age)}</span></li>`;
  };
  return html`<li class="message-line"><span class="mono">${key}</span><span class="dim">${service}</span><span>${words.halves(undecided.length, decided)}</span>
    ${undecided.length > 0 ? html`<ul>${truncatedList(frame, undecided, most, one)}</ul>` : nothing}</li>`;
}

function stream(frame: Frame, { service, key, length, groups }: Stream): TemplateResult {
  const words = frame.t.messages;
  return html`<li class="message-line"><span class="mono">${key}</span><span class="dim">${service}</span><span>${words.entries(length)}</span>
    <ul>${groups.map(
      ({ name, waiting, pending }) => html`<li><span class="dim">${words.group(name)}</span>
        <span>${words.waiting(waiting)}</span>
        ${pending.length === 0 ? html`<span class="dim">${words.allAcknowledged}</span>` : nothing}
        ${pending.length > 0 ? html`<ul>${truncatedList(frame, pending, most, ({ id, consumer, deliveries }) => html`<li class="warn"><span class="mono">${id}</span> ${words.pending(consumer, deliveries)}</li>`)}</ul>` : nothing}</li>`,
    )}</ul></li>`;
}

function aside({ t }: Frame, { service, key, tries, error }: Parked): TemplateResult {
  return html`<li class="message-line"><span class="mono">${key}</span><span class="dim">${service}</span>
    <span class="warn">${t.messages.parked(tries)}</span><span class="dim">${error ?? ''}</span></li>`;
}

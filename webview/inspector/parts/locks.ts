/** The locks at the playhead, with their holders, leases and waiters. */
import { html, nothing, type TemplateResult } from 'lit';
import { collapse, smallestCrowd } from '../../../src/common/inspector/crowds.ts';
import { emptyText, expiryText, labels, lockKindText, renewalsText } from '../../../src/common/inspector/labels.ts';
import type { Holder, LockRecord, Waiter } from '../../../src/common/protocol/inspector/records.ts';
import { serverName } from '../../../src/common/servers/server-kinds.ts';
import type { Text } from '../../../src/common/text/text.ts';
import type { SessionView } from '../context.ts';
import type { Row } from '../model/stable-rows.ts';
import { strings } from '../strings.ts';
import {
  actorName,
  breakable,
  button,
  callStack,
  detailsButton,
  durationFormat,
  elapsed,
  faultButton,
  inferredTag,
  longestWait,
  staleTag,
  tag,
} from './elements.ts';
import { crowdMembers, list, section } from './section.ts';
import { hasLongWaits } from './waits.ts';

const columns = [labels.lock, labels.holder, labels.expires, labels.waiting];

export function locksSection(view: SessionView): TemplateResult {
  const { localize, post, moment, preferences } = view;
  const locks = moment.locks.filter(preferences.matches).sort((a, b) => b.waiters.length - a.waiters.length);
  // Leave room for the wait-for trees below.
  const limit = view.isCompact && hasLongWaits(view) ? 1 : undefined;
  const table = (
    rows: unknown,
  ): TemplateResult => html`<div class="locks" role="table" aria-label=${localize(labels.locks)}>
    <div class="column-names" role="row">${columns.map((name) => html`<span role="columnheader">${localize(name)}</span>`)}</div>${rows}</div>`;
  return section(view, {
    id: 'locks',
    title: labels.locks,
    count: locks.length,
    empty: emptyText('locks', moment),
    tools:
      post &&
      button(view, {
        action: 'edit-patterns',
        label: strings.keyPatterns,
        hint: strings.keyPatternsHint,
        isLink: true,
        run: () => post({ type: 'action', action: 'edit-patterns' }),
      }),
    body: () => list(view, 'locks', locks, (row) => lockRow(view, row), { wrap: table, limit }),
  });
}

function lockRow(view: SessionView, { item: lock, gone }: Row<LockRecord>): TemplateResult {
  const { localize, post } = view;
  const { id, name, server, database, kind, holders, waiters } = lock;
  const facts = [serverName(server), localize(lockKindText(lock)), database && localize(strings.database(database))];
  const ignore = (): void => post?.({ type: 'not-a-lock', name });
  const controls = html`<p class="link-row">
    ${faultButton(view, { kind: 'expire', lock: id }, { isLink: true, disabled: gone || holders.length === 0 })}
    ${kind === 'advisory' ? nothing : button(view, { action: 'not-a-lock', label: strings.notALock, hint: strings.notALockHint, isLink: true, run: ignore })}</p>`;
  return html`<div role="row" class=${gone ? 'gone' : ''} data-row=${id} data-lock=${gone ? nothing : name}>
    <div role="rowheader"><b class="mono clamped" title=${name}>${breakable(name)}</b>
      <p class="note">${facts.filter(Boolean).join(' · ')} ${staleTag(view, server)}</p>
      ${view.status.phase === 'live' ? controls : nothing}</div>
    <div role="cell" class="holders" data-label=${localize(labels.holder)}>
      ${holders.length === 0 ? html`<p class="dim">${localize(strings.notHeld)}</p>` : nothing}
      ${holderLines(view, lock, gone)}</div>
    <div role="cell" class="expiry" data-label=${gone ? nothing : localize(labels.expires)}>${gone || holders.length === 0 ? nothing : expiry(view, lock)}</div>
    <div role="cell" class="waiters" data-label=${gone || waiters.length === 0 ? nothing : localize(labels.waiting)}>${gone ? nothing : waiterLines(view, lock)}</div>
  </div>`;
}

function holderLines(view: SessionView, { id, holders }: LockRecord, gone: boolean): TemplateResult[] {
  const draw = (holder: Holder): TemplateResult => holderLine(view, holder, gone);
  return collapse(holders, () => id).map((members) =>
    members.length === 1
      ? draw(members[0])
      : crowd(view, `holders ${id}`, strings.holders(members.length), members, draw),
  );
}

function waiterLines(view: SessionView, { id, waiters }: LockRecord): TemplateResult[] {
  const draw = (waiter: Waiter): TemplateResult => waiterLine(view, waiter);
  const matching = waiters.length < smallestCrowd ? [] : waiters.filter(view.preferences.matches);
  return collapse(matching.length > 0 ? matching : waiters, () => id).map((members) =>
    members.length === 1
      ? draw(members[0])
      : crowd(view, `waiters ${id}`, strings.waiters(members.length), members, draw),
  );
}

function crowd<T extends Holder & Partial<Waiter>>(
  view: SessionView,
  id: string,
  label: Text,
  members: readonly T[],
  draw: (actor: T) => TemplateResult,
): TemplateResult {
  const starts = members.map(({ since }) => since);
  const isInferred = members.some(({ inferred }) => inferred);
  return html`<p data-crowd=${members.length}>${detailsButton(view, id, label, 'crowd')} ${longestWait(view, starts)} ${inferredTag(view, isInferred)}</p>
    ${crowdMembers(view, id, members, (actor) => html`<li>${draw(actor)}</li>`)}`;
}

function holderLine(view: SessionView, holder: Holder, gone: boolean): TemplateResult {
  const { client, since, sinceFirstSeen, count = 1, shared } = holder;
  const isDisconnected = view.moment.clients.some(({ id, connections }) => id === client && connections === 0);
  const held = gone ? strings.finished : (sinceFirstSeen ? strings.heldAtLeast : strings.heldFor)(elapsed(view, since));
  return html`<p>${actorName(view, holder)} <span class="quantity">${view.localize(held)}</span>
    ${callStack(view, holder)} ${count > 1 ? tag(view, strings.holdCount(count)) : nothing} ${shared ? tag(view, strings.shared) : nothing}
      ${isDisconnected && !gone ? tag(view, labels.disconnected, 'warn') : nothing}</p>`;
}

function waiterLine(view: SessionView, waiter: Waiter): TemplateResult {
  return html`<p>${actorName(view, waiter)} <span class="quantity">${elapsed(view, waiter.since)}</span>
    ${callStack(view, waiter)} ${inferredTag(view, waiter.inferred)}</p>`;
}

function expiry(view: SessionView, lock: LockRecord): TemplateResult {
  const { localize, playback } = view;
  const { lease, renewals } = lock;
  const left = lease && Math.min(1, Math.max(0, (lease.until - playback.at) / Math.max(1, lease.until - lease.from)));
  return html`<p class=${lock.expiry === 'never' ? 'bad-words' : ''}>${localize(expiryText(lock, playback.at, durationFormat(view)))}</p>
    ${left === undefined ? nothing : html`<svg class="lease ${left < 0.2 ? 'low' : ''}" aria-hidden="true"><rect width="${Math.round(left * 100)}%" height="100%"></rect></svg>`}
    ${renewals > 0 ? html`<p class="note">${localize(renewalsText(renewals))}</p>` : nothing}`;
}

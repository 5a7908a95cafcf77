/** The clients at the playhead and, in the sandbox, the controls that inject faults into their connections. */

import { html, nothing, type TemplateResult } from 'lit';
import { faultTable } from '../../../src/common/faults/fault-table.ts';
import { activeFaults, undoLabels } from '../../../src/common/inspector/active-faults.ts';
import { collapse, crowdedParties, isWaiting } from '../../../src/common/inspector/crowds.ts';
import { labels } from '../../../src/common/inspector/labels.ts';
import { maxDelayMs } from '../../../src/common/protocol/inspector/controls.ts';
import type { ClientRecord } from '../../../src/common/protocol/inspector/records.ts';
import type { SessionView } from '../context.ts';
import type { Row } from '../model/stable-rows.ts';
import { strings } from '../strings.ts';
import { actorName, button, type Content, detailsButton, faultButton, offersFaults, tag } from './elements.ts';
import { crowdMembers, list, section } from './section.ts';

const delays = [0, 100, 500, 2000, 5000, 10_000, 30_000, maxDelayMs];
const crowdId = 'waiting clients';
const hasFault = (client: ClientRecord): boolean => activeFaults(client).length > 0;

export function clientsSection(view: SessionView): TemplateResult {
  // Keep listing a disconnected client if it has an active fault, so that the user can remove the fault.
  const clients = view.moment.clients
    .filter((client) => (client.connections > 0 || hasFault(client)) && view.preferences.matches({ client: client.id }))
    .sort((a, b) => Number(hasFault(b)) - Number(hasFault(a)));
  const { trees } = view.moment;
  const waiting = new Set(crowdedParties(trees).map(({ actor }) => actor.client));
  for (const root of trees) if (!isWaiting(root)) waiting.delete(root.party.actor.client);
  const rows = collapse(clients, (client) => (waiting.has(client.id) && !hasFault(client) ? crowdId : undefined)).map(
    (members) => ({ id: members.length > 1 ? crowdId : members[0].id, members }),
  );
  return section(view, {
    id: 'clients',
    title: labels.clients,
    count: clients.length,
    empty: view.status.mode === 'sandbox' ? strings.noClients : strings.noKnownClients,
    body: () =>
      list(view, 'clients', rows, ({ item: { members }, gone }) =>
        members.length === 1 ? clientRow(view, { item: members[0], gone }) : gone ? nothing : crowdRow(view, members),
      ),
  });
}

/** Lists the faults that are active now, even while the view is paused, each with a button that undoes it. */
export function faultBar(view: SessionView): Content {
  const faults = offersFaults(view) ? view.playback.source.latest.clients.flatMap(activeFaults) : [];
  if (faults.length === 0) return nothing;
  return html`<ul class="active-faults" aria-label=${view.localize(strings.activeFaults)}>${faults.map(
    ({ text, undo }) => html`<li><span>${view.localize(text)}</span>
      ${button(view, { action: 'undo', label: undoLabels[undo.kind], isActive: true, run: () => view.post?.({ type: 'fault', fault: undo }) })}</li>`,
  )}</ul>`;
}

function crowdRow(view: SessionView, members: readonly ClientRecord[]): TemplateResult {
  return html`<li data-row=${crowdId} data-crowd=${members.length}>
    ${detailsButton(view, crowdId, strings.waitingClients(members.length), 'crowd')}
    ${crowdMembers(view, crowdId, members, (item) => clientRow(view, { item, gone: false }))}
  </li>`;
}

function clientRow(view: SessionView, { item, gone }: Row<ClientRecord>): TemplateResult {
  const { id, pid, connections } = item;
  const state = gone || connections === 0 ? labels.disconnected : strings.connections(connections);
  const faults = gone ? { cut: false, delayMs: 0, dropNextReply: false } : item.faults;
  return html`<li class="client-row ${gone ? 'gone' : ''}" data-row=${id} data-client=${gone ? nothing : id}>
    <p>${actorName(view, { client: id })} <span class="note">${view.localize(state)}${pid === undefined ? '' : ` · PID ${pid}`}</span></p>
    <div class="controls" role="group" aria-label=${id}>${offersFaults(view) ? faultControls(view, { ...item, faults }, gone) : faultTags(view, item)}</div>
  </li>`;
}

function faultTags(view: SessionView, { faults }: ClientRecord): TemplateResult[] {
  const active = [
    faults.cut && faultTable.cut.inspector.label,
    faults.delayMs > 0 && strings.delay(faults.delayMs),
    faults.dropNextReply && faultTable.sever.inspector.label,
  ];
  return active.flatMap((label) => (label ? tag(view, label, 'warn') : []));
}

function faultControls(view: SessionView, { id: client, faults }: ClientRecord, disabled: boolean): TemplateResult {
  const { localize, post, isLive } = view;
  const { cut, delayMs, dropNextReply } = faults;
  const setDelay = ({ target }: Event): void => {
    const select = target as HTMLSelectElement;
    if (!disabled) post?.({ type: 'fault', fault: { kind: 'delay', client, ms: Number(select.value) } });
    // The control shows a delay only after the sandbox has applied it.
    select.value = String(delayMs);
  };
  const toggle = (kind: 'cut' | 'sever', isActive: boolean): Content =>
    faultButton(
      view,
      { kind, client, on: !isActive },
      { disabled, ...(isActive && { isActive, label: undoLabels[kind], hint: undefined }) },
    );
  return html`${toggle('cut', cut)}
    <select class="control ${delayMs > 0 ? 'active' : ''}" data-action="delay" aria-label=${localize(faultTable.delay.inspector.label)} aria-disabled=${disabled || !isLive} ?disabled=${!isLive} @change=${setDelay}>
      ${[...new Set([...delays, delayMs])].map((ms) => html`<option value=${ms} .selected=${ms === delayMs}>${localize(ms === 0 ? strings.noDelay : strings.delay(ms))}</option>`)}
    </select>
    ${toggle('sever', dropNextReply)}`;
}

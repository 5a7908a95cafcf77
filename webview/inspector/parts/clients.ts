/** The clients at the playhead and, in the sandbox, the controls that inject faults into their connections. */

import { html, nothing, type TemplateResult } from 'lit';
import { faultTable } from '../../../src/common/protocol/fault-table.ts';
import { maxDelayMs } from '../../../src/common/protocol/inspector/controls.ts';
import { labels } from '../../../src/common/protocol/inspector/labels.ts';
import type { ClientRecord } from '../../../src/common/protocol/inspector/records.ts';
import type { SessionView } from '../context.ts';
import type { Row } from '../model/stable-rows.ts';
import { strings } from '../strings.ts';
import { actorName, faultButton, offersFaults, tag } from './elements.ts';
import { list, section } from './section.ts';

const delays = [0, 100, 500, 2000, 5000, 10_000, 30_000, maxDelayMs];
const hasFault = ({ faults }: ClientRecord): boolean => faults.cut || faults.dropNextReply || faults.delayMs > 0;

export function clientsSection(view: SessionView): TemplateResult {
  // Keep listing a disconnected client if it has an active fault, so that the user can remove the fault.
  const clients = view.moment.clients
    .filter((client) => (client.connections > 0 || hasFault(client)) && view.preferences.matches({ client: client.id }))
    .sort((a, b) => Number(hasFault(b)) - Number(hasFault(a)));
  return section(view, {
    id: 'clients',
    title: labels.clients,
    count: clients.length,
    empty: view.status.mode === 'sandbox' ? strings.noClients : strings.noKnownClients,
    body: () => list(view, 'clients', clients, (row) => clientRow(view, row)),
  });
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
    faults.cut && faultTable.cut.inspector.button,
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
  return html`${faultButton(view, { kind: 'cut', client, on: !cut }, { pressed: cut, disabled })}
    <select class="control ${delayMs > 0 ? 'active' : ''}" data-action="delay" aria-label=${localize(faultTable.delay.inspector.label)} aria-disabled=${disabled || !isLive} ?disabled=${!isLive} @change=${setDelay}>
      ${[...new Set([...delays, delayMs])].map((ms) => html`<option value=${ms} .selected=${ms === delayMs}>${localize(ms === 0 ? strings.noDelay : strings.delay(ms))}</option>`)}
    </select>
    ${faultButton(view, { kind: 'sever', client, on: !dropNextReply }, { pressed: dropNextReply, disabled })}`;
}

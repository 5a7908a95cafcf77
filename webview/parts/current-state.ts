/** The card that shows client and server state at the playhead. */
import { html, nothing, type TemplateResult } from 'lit';
import { serverName } from '../../src/common/servers/server-kinds.ts';
import { initials } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { FaultSpan } from '../model/run-types.ts';
import { type ServiceState, serviceStateAt } from '../model/service-state.ts';
import { type ClientState, clientAt } from '../model/state-at-time.ts';
import type { Frame } from '../state/frame.ts';
import { pauseLabel, stopLabel } from '../strings/strings.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import type { Card } from './card.ts';
import { faultButton, isOn } from './fault-button.ts';
import { servers } from './server-state.ts';

/** Client count above which the list uses two columns, if there is room. */
const few = 8;

export function currentStateCard(frame: Frame, model: RunModel): Card {
  const { t, at } = frame;
  const clients = model.clients.map((lane) => clientAt(model, lane, at));
  const body = (): TemplateResult => html`<div class="moment">
    <section class="believes"><h5>${model.header.parts ? t.processes : t.clientsBelieve}</h5>
      <ul class=${clients.length > few ? 'many' : ''}>${clients.map((now) => clientLine(frame, model, now))}</ul></section>
    ${servers(frame, model)}
  </div>`;
  // The line is often truncated, so list the services that are running normally last.
  const isRunning = (client: ClientState): number => Number(serviceState(frame, model, client) === 'running');
  const now = clients
    .toSorted((a, b) => isRunning(a) - isRunning(b))
    .map((client) => `${client.process} ${stateLabel(frame, client, serviceState(frame, model, client))}`)
    .join(' · ');
  return { id: 'now', title: t.thisMoment, now, body };
}

function serviceState({ at }: Frame, model: RunModel, { process }: ClientState): ServiceState | undefined {
  const service = model.header.parts && model.client(process);
  return service && serviceStateAt(model, service, at);
}

const stateLabel = ({ t }: Frame, { belief }: ClientState, state: ServiceState | undefined): string =>
  state ? t.processStates[state] : t.beliefs[belief];

function clientLine(frame: Frame, model: RunModel, now: ClientState): TemplateResult {
  const { t } = frame;
  const notes: TemplateResult[] = [];
  if (now.frozen?.kind === 'pause') {
    const isAtBreakpoint = now.process === model.header.debugged;
    const pause = pauseLabel(t, now.process, model.header.debugged);
    notes.push(html`<span class="note ${isAtBreakpoint ? 'breakpoint' : ''}">${pause}</span>`);
  } else if (now.frozen && (now.frozen.at || !model.header.parts)) {
    notes.push(html`<span class="note">${now.frozen.at ? stopLabel(t, now.frozen.at) : t.frozen}</span>`);
  }
  for (const [kind, links] of Map.groupBy(now.links, (link) => link.kind)) {
    notes.push(html`<span class="note warn">${t.linkFaults[kind]}${linksOf(model, links)}</span>`);
  }
  if (now.contradicted)
    notes.push(
      html`<span class="note bad">${t.contradicted(reportingServers(now.contradicted), now.contradicted.owner)}</span>`,
    );
  else if (now.belief === 'believes')
    notes.push(html`<span class="note bad">${now.hold?.sessionEnded ? t.ends['closeSession'] : t.leaseOut}</span>`);
  if (now.attempts > 1) notes.push(html`<span class="note">${t.attempts(now.attempts)}</span>`);
  const state = serviceState(frame, model, now);
  // A note already describes the paused operation. Both texts together would wrap and move the fault buttons.
  const word = stateLabel(frame, now, state === 'paused' ? 'running' : state);
  return html`<li class="client ${colourClass(model, now.process)} is-${now.belief}">
    <b class="chip-html">${initials(now.process)}</b>${model.header.parts ? html`<span class="process-name">${now.process}</span>` : nothing}
    <span class="belief"><span class="word">${word}</span>${notes}</span>
    ${faultButtons(frame, model, now)}
  </li>`;
}

/** Returns a suffix for a fault label that lists the affected servers. Returns '' if the run has only one server. */
function linksOf({ services }: RunModel, links: readonly FaultSpan[]): string {
  if (services.length < 2) return '';
  return ` · ${links.map(({ target }) => target.slice(target.indexOf('>') + 1)).join(', ')}`;
}

/** Names the server, or range of servers, that reports the lock's owner. */
function reportingServers({ service, of }: NonNullable<ClientState['contradicted']>): string {
  return `${serverName(service)}${of > 1 ? `…${of}` : ''}`;
}

function faultButtons(frame: Frame, model: RunModel, { process }: ClientState): TemplateResult {
  const lane = model.client(process);
  const dead = lane?.exit !== undefined;
  // For a killed service process, the kill button restarts it instead.
  const restarts = dead && model.header.parts?.[process] !== undefined && isOn(model.faults, 'kill', process);
  return html`<span class="faults">
    ${faultButton(frame, 'freeze', process, { heals: isOn(lane?.frozen, 'freeze'), disabled: dead })}
    ${faultButton(frame, 'cut', process, { heals: isOn(lane?.links, 'cut'), disabled: dead, links: model.linksOf(process) })}
    ${faultButton(frame, 'kill', process, { heals: restarts, disabled: dead && !restarts })}
  </span>`;
}

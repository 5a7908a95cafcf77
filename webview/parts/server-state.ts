/**
 * Renders the servers' state at the playhead time. Normally, each server has its own card. If there are many servers of
 * one kind, they share a card with one line per server. In a run with services, all servers share such a card.
 */
import { html, nothing, svg, type TemplateResult } from 'lit';
import { serverName } from '../../src/common/servers/server-kinds.ts';
import { formatDuration } from '../../src/common/text/duration.ts';
import { rowText, shorten } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { KeyLane, ServiceLane } from '../model/run-types.ts';
import { covers, type KeyState, keyAt } from '../model/state-at-time.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { linkFaults, serverFaults } from './fault-button.ts';

/** Servers of the same kind share a card if their number exceeds this limit. */
const maxCards = 2;
/** Maximum number of keys shown per server. */
const maxKeys = 4;

export function servers(frame: Frame, model: RunModel): TemplateResult[] {
  // In a run with services, each service has its own server, so the servers are not grouped by kind.
  if (model.header.parts) return [linesCard(frame, model, model.services)];
  const kinds = Map.groupBy(model.services, ({ kind }) => kind);
  return [...kinds.values()].flatMap((alike) =>
    alike.length > maxCards ? [linesCard(frame, model, alike)] : alike.map((one) => card(frame, model, one)),
  );
}

function card(frame: Frame, model: RunModel, service: ServiceLane): TemplateResult {
  return html`<section class="says"><h5><span>${frame.t.serverSays(serverName(service.service))} ${outage(frame, service)}</span>${serverFaults(frame, service)}</h5>
    ${service.keys.length === 0 ? html`<p class="dim">${frame.t.noKeys}</p>` : service.keys.slice(0, maxKeys).map((lane) => (model.holdsRows(service.service) ? rowLines : keyLines)(frame, model, lane, service))}
  </section>`;
}

function isDown(frame: Frame, { down }: ServiceLane): boolean {
  return down.some((stretch) => stretch.kind !== 'freeze' && covers(stretch, frame.at));
}

function outage(frame: Frame, { down }: ServiceLane): TemplateResult | typeof nothing {
  const now = down.findLast((stretch) => covers(stretch, frame.at));
  return now ? html`<span class="warn">${frame.t.serverFaults[now.kind]}</span>` : nothing;
}

function linesCard(frame: Frame, model: RunModel, alike: readonly ServiceLane[]): TemplateResult {
  // The services' rows are shown in a separate card.
  const rows = model.header.parts !== undefined;
  const key = rows ? undefined : alike.flatMap(({ keys }) => keys)[0]?.key;
  return html`<section class="says lines ${rows ? 'of-rows' : ''}"><h5><span>${rows ? frame.t.servers : frame.t.serversSay}${key ? html` <span class="mono">${key}</span>` : nothing}</span><span>${frame.t.linksAndFaults}</span></h5>
    <ul>${alike.map((service) => line(frame, model, service, key))}</ul>
  </section>`;
}

function line(frame: Frame, model: RunModel, service: ServiceLane, key: string | undefined): TemplateResult {
  const lane = key === undefined ? undefined : service.keys.find((one) => one.key === key);
  const now = lane && keyAt(lane, frame.at);
  return html`<li class="server ${colourClass(model, now?.owner)}">
    <span class="mono server-name">${service.service}</span>
    ${
      model.header.parts
        ? nothing
        : html`<span class="server-holds">${now ? html`<b class="chip-html">${now.owner ?? '?'}</b>` : html`<span class="free">${isDown(frame, service) ? '–' : frame.t.free}</span>`}</span>
    <span class="server-lease">${leaseBar(now !== undefined, now?.lease)}</span>`
    }
    <span class="server-state">${outage(frame, service)}</span>
    ${linkFaults(frame, model, service)} ${serverFaults(frame, service)}
  </li>`;
}

/** Renders a row's content and its writer. */
function rowLines(frame: Frame, model: RunModel, lane: KeyLane): TemplateResult {
  const now = keyAt(lane, frame.at);
  return html`<div class="key ${colourClass(model, now?.owner)}">
    <div class="key-line"><span class="mono key-name">${lane.key}</span>${now?.owner ? html`<b class="chip-html">${now.owner}</b>` : nothing}</div>
    <div class="mono row-content">${now ? rowText(lane.key, now.value) : nothing}</div>
  </div>`;
}

function keyLines(frame: Frame, model: RunModel, lane: KeyLane, { kind }: ServiceLane): TemplateResult {
  const { t } = frame;
  const without = kind === 'zookeeper' ? t.withSession : t.noLease;
  const now = keyAt(lane, frame.at);
  const lease = now?.lease;
  // Use the throttled clock for the lease text. Otherwise, frequent renewals would change the numbers too fast to read.
  const written = keyAt(lane, frame.clock)?.lease ?? lease;
  return html`<div class="key ${colourClass(model, now?.owner)}">
    <div class="key-line"><span class="mono key-name">${lane.key}</span>${
      now
        ? html`<span class="holder"><b class="chip-html">${now.owner ?? '?'}</b>${now.value === now.owner ? nothing : html`<span class="mono dim">${shorten(shownValue(lane, now.value))}</span>`}</span>`
        : html`<span class="free">${t.free}</span>`
    }</div>
    ${leaseBar(now !== undefined, lease)}
    <div class="lease-words dim">${now ? (lease ? `${t.leaseLeft} ${t.leaseOf(formatDuration(written?.left ?? 0), formatDuration(written?.length ?? 0))}` : without) : '\u00a0'}</div>
  </div>`;
}

/**
 * Formats a key's value for display. A queue's value is the path of its first znode, which is shortened to the znode's
 * name.
 */
function shownValue({ key }: KeyLane, value: string): string {
  return value.startsWith(`${key}/`) ? value.slice(key.length + 1) : value;
}

/** Renders the remaining lease as a bar. The bar is full if the key has no lease. */
function leaseBar(held: boolean, lease: KeyState['lease']): TemplateResult {
  const share = lease ? lease.left / lease.length : 1;
  return html`<svg class="lease" width="100%" height="4" aria-hidden="true"><rect class="lease-ground" width="100%" height="4" rx="2"></rect>${
    held ? svg`<rect class="lease-left" width="${share * 100}%" height="4" rx="2"></rect>` : nothing
  }</svg>`;
}

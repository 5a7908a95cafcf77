/** Renders the server list, server errors, and notices about data that the Inspector cannot observe. */

import { html, nothing, type TemplateResult } from 'lit';
import { faultTable } from '../../../src/common/faults/fault-table.ts';
import { discoveryText, followLabel } from '../../../src/common/inspector/discovery-text.ts';
import { serverStates } from '../../../src/common/inspector/labels.ts';
import type { ServerRecord } from '../../../src/common/protocol/inspector/records.ts';
import { serverName } from '../../../src/common/servers/server-kinds.ts';
import { icons } from '../../parts/icons.ts';
import type { SessionView } from '../context.ts';
import { strings } from '../strings.ts';
import { button, type Content, faultButton, offersFaults } from './elements.ts';

const dotStyles = { connected: 'ready', connecting: 'starting', reconnecting: 'failed' } as const;

export function serverList(view: SessionView): TemplateResult {
  const { localize } = view;
  return html`<ul class="servers">${view.playback.source.latest.servers.map(
    ({ id, state, version, address, label }) => {
      const restart = faultButton(
        view,
        { kind: 'restart', server: id },
        { label: faultTable.restart.server.buttons(serverName(id))[0], icon: icons.restart },
      );
      return html`<li class=${dotStyles[state]} data-server=${id} data-state=${state} title=${address}>
      <i class="state-dot" role="img" aria-label=${localize(serverStates[state])}></i><b>${serverName(id)}</b>
      <span class="dim">${label ? `${label} · ` : ''}${state === 'connected' ? version : localize(serverStates[state])} ${view.status.mode === 'attach' && address ? `· ${address}` : ''}</span>
      ${offersFaults(view) ? html`<span data-restart=${id}>${restart}</span>` : nothing}
    </li>`;
    },
  )}</ul>`;
}

/**
 * Returns whether a limitation needs the user's attention. Limitations that are normal for the Inspector's current mode
 * are not urgent.
 */
const isUrgent = ({ code }: ServerRecord['limitations'][number]): boolean =>
  /overload|detail|unreadable|privilege|truncated|tls-unverified|fallback|replay|failover|discovery/.test(code);

function offer(view: SessionView, { id, discovery }: ServerRecord): Content {
  const { localize, post, status } = view;
  if (!discovery) return nothing;
  const run = (): void => post?.({ type: 'follow', server: id });
  const accept =
    post && status.phase === 'live'
      ? button(view, { action: 'follow', label: followLabel, isLink: true, run })
      : nothing;
  return html`<p class="notice caution"><b>${serverName(id)}</b> · ${localize(discoveryText(discovery))} ${accept}</p>`;
}

export function serverNotices(view: SessionView, isOpen = false): TemplateResult {
  const { localize, moment } = view;
  const limitations = moment.servers.flatMap(({ id, limitations: all }) =>
    all.map((one) => ({ ...one, server: serverName(id) })),
  );
  const routine = [
    ...Map.groupBy(
      limitations.filter((one) => !isUrgent(one)),
      ({ text }) => localize(text),
    ),
  ];
  return html`<section><div>
    <div role="alert">
      ${moment.servers.map((server) => offer(view, server))}
      ${moment.servers.map(({ id, error }) =>
        error
          ? html`<p class="notice severe"><b>${serverName(id)}</b> · ${localize(error.text)} ${error.next ? localize(error.next) : nothing}</p>`
          : nothing,
      )}
      ${limitations.filter(isUrgent).map(({ server, code, text }) => html`<p class="notice caution" data-limitation=${code}><b>${server}</b> · ${localize(text)}</p>`)}
    </div>
    ${
      routine.length === 0
        ? nothing
        : html`<details class="note" ?open=${isOpen}><summary>${localize(strings.limitations)} (${routine.length})</summary>
      ${routine.map(([sentence, same]) => html`<p data-limitation=${same[0]?.code}><b>${same.map(({ server }) => server).join(', ')}</b> · ${sentence}</p>`)}</details>`
    }
  </div></section>`;
}

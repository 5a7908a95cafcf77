/** Placeholders shown when no lab is open or a lab's servers failed to start. */
import { html, nothing, type TemplateResult } from 'lit';
import { serverName } from '../../src/common/servers/server-kinds.ts';
import type { Frame } from '../state/frame.ts';

/** Renders the page shown when no lab is open. */
export function emptyPage({ t }: Frame): TemplateResult {
  return html`<section class="empty">
    <svg class="emblem" viewBox="0 0 200 74" aria-hidden="true">
      <path class="lane-ground" d="M0 12H200M0 36H200"></path><path class="lane-ground" d="M0 70H200"></path>
      <rect class="hold c0" x="14" y="4" width="92" height="16" rx="2.5"></rect>
      <path class="attempts c1" d="M46 31v10M62 31v10M78 31v10M94 31v10"></path>
      <rect class="hold c1" x="110" y="28" width="70" height="16" rx="2.5"></rect>
      <path class="drain c0" d="M14 70V54L106 66V70Z"></path><path class="drain c1" d="M110 70V54L180 64V70Z"></path>
    </svg>
    <h1>${t.emptyTitle}</h1>
    <p>${t.emptyText}</p>
    <p class="keys">${t.emptyKeys}</p>
  </section>`;
}

/** Renders an alert if a server failed to start. */
export function failureNote({ t, view }: Frame): TemplateResult | typeof nothing {
  const failed = view.services.find((service) => service.state === 'failed');
  return failed
    ? html`<div class="failure-note" role="alert">${t.serviceFailed(serverName(failed.id))}</div>`
    : nothing;
}

/** Placeholders shown while the panel loads or after a lab's servers failed to start. */
import { html, nothing, type TemplateResult } from 'lit';
import { serverName } from '../../src/common/servers/server-kinds.ts';
import type { Frame } from '../state/frame.ts';

/** The host selects a lab whenever the panel has nothing else to show. */
export function loadingPage({ t }: Frame): TemplateResult {
  return html`<section class="empty"><h1 class="dim">${t.loading}</h1></section>`;
}

/** Renders an alert if a server failed to start. */
export function failureNote({ t, view }: Frame): TemplateResult | typeof nothing {
  const failed = view.services.find((service) => service.state === 'failed');
  return failed
    ? html`<div class="failure-note" role="alert">${t.serviceFailed(serverName(failed.id))}</div>`
    : nothing;
}

/** The tab bar below the verdict, and the container of the selected view. */
import { html, type TemplateResult } from 'lit';
import type { Frame } from '../state/frame.ts';
import { availableTabs } from '../state/tabs.ts';
import { moveSelection } from './arrow-keys.ts';

/** @param controls the selected view's controls, which appear next to the tabs */
export function runTabs(
  { t, act, view, others, tab: selected }: Frame,
  controls: unknown,
  content: unknown,
): TemplateResult {
  return html`<div class="tab-bar">
    <div role="tablist" aria-label=${t.views} @keydown=${moveSelection}>${availableTabs(
      view.lab,
      others.length > 0,
    ).map(
      (tab) =>
        html`<button role="tab" id="tab-${tab}" aria-controls="run-view" aria-selected=${tab === selected}
          tabindex=${tab === selected ? 0 : -1} @click=${() => act.selectTab(tab)}>${t.tabs[tab]}</button>`,
    )}</div>${controls}</div>
    <div role="tabpanel" id="run-view" aria-labelledby="tab-${selected}">${content}</div>`;
}

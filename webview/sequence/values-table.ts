/** The table of the values that a verdict depends on: before the run, after it, and as expected. */
import { html, nothing, type TemplateResult } from 'lit';
import type { RunModel } from '../model/run-model.ts';
import { inline } from '../parts/markdown.ts';
import { type Frame, localize } from '../state/frame.ts';
import { strings } from './strings.ts';

export function valuesTable(frame: Frame, { verdict }: RunModel): TemplateResult | typeof nothing {
  const values = verdict?.summary?.values ?? [];
  if (values.length === 0) return nothing;
  const sign = html`<span role="img" aria-label=${localize(frame, strings.wrong)}>✗&nbsp;</span>`;
  return html`<table class="values-table">
    <thead><tr>${[strings.result, ...strings.columns].map((name) => html`<th scope="col">${localize(frame, name)}</th>`)}</tr></thead>
    <tbody>${values.map(
      ({ label, before, after, expected, wrong }) =>
        html`<tr><th scope="row">${inline(localize(frame, label))}</th><td>${localize(frame, before)}</td>
          <td class=${wrong ? 'is-wrong' : nothing}>${wrong ? sign : nothing}${localize(frame, after)}</td><td>${localize(frame, expected)}</td></tr>`,
    )}</tbody>
  </table>`;
}

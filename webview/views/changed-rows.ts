/** The rows that the run has changed up to the playhead, with their old values, new values and last writer. */
import { html, nothing, type TemplateResult } from 'lit';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { type ChangedRow, type Column, changedRowsAt } from './models/changed-rows.ts';
import { truncatedList } from './truncated-list.ts';

/** Maximum number of rows shown per server. */
const most = 16;

export function rowsView(frame: Frame, model: RunModel): Card[] {
  const rows = changedRowsAt(model, frame.at);
  if (!rows) return [];
  const labels = frame.t.rows;
  const { changed, same } = rows;
  const body =
    (): TemplateResult => html`${changed.length === 0 ? html`<p class="dim rows-none">${labels.nothing}</p>` : nothing}
    ${model.services.map(({ service }) => {
      const own = changed.filter((row) => row.service === service);
      return own.length === 0
        ? nothing
        : html`<h5>${service}</h5><ul>${truncatedList(frame, own, most, (row) => line(frame, model, row))}</ul>`;
    })}
    ${same > 0 ? html`<p class="dim rows-same">${labels.same(same)}</p>` : nothing}`;
  const now = changed.length === 0 ? labels.nothing : changed.map((row) => summary(frame, row)).join(' · ');
  return [{ id: 'rows', title: labels.title, now, body }];
}

/** Summarizes a row change. An updated row lists its new values. */
function summary({ t }: Frame, { key, change, columns }: ChangedRow): string {
  if (change !== 'updated') return `${key} ${t.rows[change]}`;
  return `${key} ${columns.map(({ name, now }) => `${name} ${now}`).join(', ')}`;
}

function line(frame: Frame, model: RunModel, { key, change, columns, by }: ChangedRow): TemplateResult {
  const labels = frame.t.rows;
  const sign = change === 'updated' ? nothing : html`<span class="row-change">${labels[change]}</span>`;
  return html`<li class="row is-${change} ${colourClass(model, by)}"><span class="mono row-key">${key}</span>
    <span class="row-columns">${sign}${columns.map((one) => column(one, change))}</span>
    <span class="row-by">${by === undefined ? '' : labels.by(by)}</span></li>`;
}

function column({ name, before, now }: Column, change: ChangedRow['change']): TemplateResult {
  if (change !== 'updated')
    return html`<span class="row-column"><span class="dim">${name}</span> ${before || now}</span>`;
  return html`<span class="row-column"><span class="dim">${name}</span> ${before || '∅'} → <b>${now || '∅'}</b></span>`;
}

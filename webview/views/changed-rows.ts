/** The rows that the run has changed, at the playhead: what each held, what it holds, and who wrote it last. */
import { html, nothing, type TemplateResult } from 'lit';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { type ChangedRow, type Column, changedRowsAt } from './models/changed-rows.ts';
import { truncatedList } from './truncated-list.ts';

/** So many rows of a service are told. */
const most = 16;

export function rowsView(frame: Frame, model: RunModel): Card[] {
  const rows = changedRowsAt(model, frame.at);
  if (!rows) return [];
  const words = frame.t.rows;
  const { changed, same } = rows;
  const body =
    (): TemplateResult => html`${changed.length === 0 ? html`<p class="dim rows-none">${words.nothing}</p>` : nothing}
    ${model.services.map(({ service }) => {
      const own = changed.filter((row) => row.service === service);
      return own.length === 0
        ? nothing
        : html`<h5>${service}</h5><ul>${truncatedList(frame, own, most, (row) => line(frame, model, row))}</ul>`;
    })}
    ${same > 0 ? html`<p class="dim rows-same">${words.same(same)}</p>` : nothing}`;
  const now = changed.length === 0 ? words.nothing : changed.map((row) => inShort(frame, row)).join(' · ');
  return [{ id: 'rows', title: words.title, now, body }];
}

/** A row that was there before tells by what it has now. */
function inShort({ t }: Frame, { key, change, columns }: ChangedRow): string {
  if (change !== 'updated') return `${key} ${t.rows[change]}`;
  return `${key} ${columns.map(({ name, now }) => `${name} ${now}`).join(', ')}`;
}

function line(frame: Frame, model: RunModel, { key, change, columns, by }: ChangedRow): TemplateResult {
  const words = frame.t.rows;
  const sign = change === 'updated' ? nothing : html`<span class="row-change">${words[change]}</span>`;
  return html`<li class="row is-${change} ${colourClass(model, by)}"><span class="mono row-key">${key}</span>
    <span class="row-columns">${sign}${columns.map((one) => column(one, change))}</span>
    <span class="row-by">${by === undefined ? '' : words.by(by)}</span></li>`;
}

function column({ name, before, now }: Column, change: ChangedRow['change']): TemplateResult {
  if (change !== 'updated')
    return html`<span class="row-column"><span class="dim">${name}</span> ${before || now}</span>`;
  return html`<span class="row-column"><span class="dim">${name}</span> ${before || '∅'} → <b>${now || '∅'}</b></span>`;
}

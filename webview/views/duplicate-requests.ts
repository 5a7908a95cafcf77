/**
 * Renders the card for duplicate requests. For each copy of a request, the card shows the instance that handled it and
 * the response. The card also shows whether all responses match.
 */
import { html, nothing, type TemplateResult } from 'lit';
import { formatTime, rowText } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { listWindow } from './list-window.ts';
import { type Handling, type Request, repliesAt } from './models/duplicate-requests.ts';

export function repliesView(frame: Frame, model: RunModel): Card[] {
  // The table covers the whole run. Entries after the playhead are dimmed.
  const requests = repliesAt(model, frame.view.lab?.meanings ?? {}, frame.now);
  const last = requests.at(-1);
  if (!last) return [];
  const all = requests.flatMap(({ handlings }) => handlings).sort((a, b) => a.time - b.time);
  const shown = new Set(listWindow(all, frame.at, frame.lanes));
  const visible = requests.filter(({ handlings }) => handlings.some((one) => shown.has(one)));
  const more = all.length - shown.size;
  const { alike, unlike, title } = frame.t.replies;
  const comparison = last.alike === undefined ? '' : last.alike ? alike : unlike;
  return [
    {
      id: 'replies',
      isAsked: true,
      title,
      now: frame.t.speaksOf(last.key, comparison),
      body: () => html`${visible.map((one) => request(frame, model, one, shown))}
        ${more > 0 ? html`<p class="dim more">${frame.t.andMore(more)}</p>` : nothing}`,
    },
  ];
}

function request(
  frame: Frame,
  model: RunModel,
  { key, handlings, alike }: Request,
  shown: ReadonlySet<Handling>,
): TemplateResult {
  const { alike: same, unlike } = frame.t.replies;
  const comparison =
    alike === undefined ? nothing : html`<b class=${alike ? '' : 'bad-words'}>${alike ? same : unlike}</b>`;
  return html`<p class="request"><span class="mono">${key}</span> ${comparison}</p>
    <table><tbody>${handlings.filter((one) => shown.has(one)).map((one) => row(frame, model, one))}</tbody></table>`;
}

function row({ t, at }: Frame, model: RunModel, { process, time, state, reply }: Handling): TemplateResult {
  return html`<tr class="${colourClass(model, process)} ${time > at ? 'later' : ''}"><td class="dim time">${formatTime(time)}</td><td class="who">${process}</td>
    <td class="mono reply">${reply === undefined ? '–' : responseText(reply)}</td><td class="dim">${t.replies.states[state]}</td></tr>`;
}

/** Formats a response, such as '201 · charge 1 · amount 2500'. */
function responseText(reply: unknown): string {
  const { status, body = reply } = (reply ?? {}) as { readonly status?: unknown; readonly body?: unknown };
  const text = rowText('', JSON.stringify(body) ?? '');
  return typeof status === 'number' ? `${status} · ${text}` : text;
}

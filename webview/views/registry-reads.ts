/** Who leads an ensemble by whose word, and a table of what was asked at which server: the answer, and whether it was right. */
import { html, nothing, type TemplateResult } from 'lit';
import { formatDuration } from '../../src/protocol/duration.ts';
import { formatTime } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import { colourClass } from '../timeline/drawing-context.ts';
import { listWindow } from './list-window.ts';
import { type Member, type RegistryRead, readsAt } from './models/registry-reads.ts';

export function registryReadsView(frame: Frame, model: RunModel): Card[] {
  const moment = readsAt(model, frame.at);
  if (!moment) return [];
  const words = frame.t.answers;
  // The table is of the whole run: what lies behind the playhead, and, dimmed, what lies before it.
  const { answers } = readsAt(model, frame.now) ?? moment;
  const members = moment.members.filter(
    ({ service }) => !isMixed(model) || answers.some((one) => one.service === service),
  );
  // Where room is short, of several systems what each said last is compared.
  const shown =
    isMixed(model) && frame.lanes !== 'story'
      ? answers.slice(-new Set(answers.map(({ process }) => process)).size)
      : listWindow(answers, frame.at, frame.lanes);
  const now = members.map(({ service, role }) => `${service} ${words.roles[role] ?? role}`).join(' · ');
  const body = (): TemplateResult => html`<ul class="ensemble">${members.map((one) => member(frame, one))}</ul>
    ${
      answers.length === 0
        ? nothing
        : html`<table><thead><tr>${words.columns.map((name) => html`<th>${name}</th>`)}</tr></thead>
      <tbody>${shown.map((one) => row(frame, model, one))}</tbody></table>`
    }
    ${answers.length > shown.length ? html`<p class="dim more">${frame.t.andMore(answers.length - shown.length)}</p>` : nothing}`;
  return [{ id: 'answers', isAsked: true, title: words.title, now, body }];
}

/** Servers of several kinds: there is room only for those that are asked. */
const isMixed = ({ services }: RunModel): boolean => services.some(({ kind }) => kind !== services[0]?.kind);

function member({ t }: Frame, { service, role, value, faults }: Member): TemplateResult {
  const notes = faults.map((kind) => html`<span class="warn">${t.serverFaults[kind]}</span>`);
  return html`<li class="${role === 'leader' ? 'leads' : ''}"><span class="mono">${service}</span>
    <b>${t.answers.roles[role] ?? role}</b><span class="mono">${value ?? t.free}</span><span class="notes">${notes}</span></li>`;
}

function row({ t, at }: Frame, model: RunModel, answer: RegistryRead): TemplateResult {
  const words = t.answers;
  const { process, service, role = '', time, value, outdated, times } = answer;
  const right =
    value === undefined
      ? html`<td class="dim">${words.unknown(times)}</td>`
      : outdated === undefined
        ? html`<td>${words.right}</td>`
        : html`<td class="bad-words">${words.outdated(formatDuration(outdated))}</td>`;
  return html`<tr class="${colourClass(model, process)} ${time > at ? 'later' : ''}"><td class="dim time">${formatTime(time)}</td><td class="who">${process}</td>
    <td><span class="mono">${service}</span> <span class="dim">${isMixed(model) ? '' : (words.roles[role] ?? role)}</span></td><td class="mono">${value ?? '–'}</td>${right}</tr>`;
}

/** Each registry server's reported role, and a table of lookups with their responses and staleness. */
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
  const labels = frame.t.answers;
  // List the lookups from the whole run. Lookups that occur after the playhead time are dimmed.
  const { answers } = readsAt(model, frame.now) ?? moment;
  const members = moment.members.filter(
    ({ service }) => !isMixed(model) || answers.some((one) => one.service === service),
  );
  // If the run compares several systems, compact layouts show only each system's last response.
  const shown =
    isMixed(model) && frame.lanes !== 'story'
      ? answers.slice(-new Set(answers.map(({ process }) => process)).size)
      : listWindow(answers, frame.at, frame.lanes);
  const now = members.map(({ service, role }) => `${service} ${labels.roles[role] ?? role}`).join(' · ');
  const body = (): TemplateResult => html`<ul class="ensemble">${members.map((one) => member(frame, one))}</ul>
    ${
      answers.length === 0
        ? nothing
        : html`<table><thead><tr>${labels.columns.map((name) => html`<th>${name}</th>`)}</tr></thead>
      <tbody>${shown.map((one) => row(frame, model, one))}</tbody></table>`
    }
    ${answers.length > shown.length ? html`<p class="dim more">${frame.t.andMore(answers.length - shown.length)}</p>` : nothing}`;
  return [{ id: 'answers', isAsked: true, title: labels.title, now, body }];
}

/**
 * Returns whether the run uses several kinds of servers. If so, the list shows only the queried servers to save space.
 */
const isMixed = ({ services }: RunModel): boolean => services.some(({ kind }) => kind !== services[0]?.kind);

function member({ t }: Frame, { service, role, value, faults }: Member): TemplateResult {
  const notes = faults.map((kind) => html`<span class="warn">${t.serverFaults[kind]}</span>`);
  return html`<li class="${role === 'leader' ? 'leads' : ''}"><span class="mono">${service}</span>
    <b>${t.answers.roles[role] ?? role}</b><span class="mono">${value ?? t.free}</span><span class="notes">${notes}</span></li>`;
}

function row({ t, at }: Frame, model: RunModel, answer: RegistryRead): TemplateResult {
  const labels = t.answers;
  const { process, service, role = '', time, value, outdated, times } = answer;
  const right =
    value === undefined
      ? html`<td class="dim">${labels.unknown(times)}</td>`
      : outdated === undefined
        ? html`<td>${labels.right}</td>`
        : html`<td class="bad-words">${labels.outdated(formatDuration(outdated))}</td>`;
  return html`<tr class="${colourClass(model, process)} ${time > at ? 'later' : ''}"><td class="dim time">${formatTime(time)}</td><td class="who">${process}</td>
    <td><span class="mono">${service}</span> <span class="dim">${isMixed(model) ? '' : (labels.roles[role] ?? role)}</span></td><td class="mono">${value ?? '–'}</td>${right}</tr>`;
}

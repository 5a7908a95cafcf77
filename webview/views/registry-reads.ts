/** Each registry server's reported role, and a table of lookups with their responses and staleness. */
import { html, nothing, type TemplateResult } from 'lit';
import { formatDuration } from '../../src/common/text/duration.ts';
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
  // List the lookups from the whole run, so that the table agrees with the verdict at any playhead position.
  const { answers } = readsAt(model, frame.now) ?? moment;
  const members = moment.members.filter(
    ({ service }) => !isMixed(model) || answers.some((one) => one.service === service),
  );
  const shown = shownReads(frame, model, answers);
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

/** Selects the rows that fit, or one per system if the run compares systems. The first stale response is always shown. */
function shownReads({ at, lanes }: Frame, model: RunModel, reads: readonly RegistryRead[]): RegistryRead[] {
  const isStale = ({ outdated }: RegistryRead): boolean => outdated !== undefined;
  const selected = isMixed(model)
    ? [...Map.groupBy(reads, ({ process }) => process).values()].map((own) => own.find(isStale) ?? own.at(-1))
    : [...listWindow(reads, at, lanes), reads.find(isStale)];
  return reads.filter((one) => selected.includes(one));
}

function member({ t }: Frame, { service, role, value, faults }: Member): TemplateResult {
  const notes = faults.map((kind) => html`<span class="warn">${t.serverFaults[kind]}</span>`);
  return html`<li class="${role === 'leader' ? 'leads' : ''}"><span class="mono">${service}</span>
    <b>${t.answers.roles[role] ?? role}</b><span class="mono">${value === undefined ? t.free : t.answers.stores(value)}</span><span class="notes">${notes}</span></li>`;
}

function row({ t }: Frame, model: RunModel, answer: RegistryRead): TemplateResult {
  const labels = t.answers;
  const { process, service, role = '', time, value, outdated, times } = answer;
  const right =
    value === undefined
      ? html`<td>${labels.unknown(times)}</td>`
      : outdated === undefined
        ? html`<td>${labels.right}</td>`
        : html`<td class="bad-words">${labels.outdated(formatDuration(outdated))}</td>`;
  return html`<tr class="${colourClass(model, process)}"><td class="dim time">${formatTime(time)}</td><td class="who">${process}</td>
    <td><span class="mono">${service}</span> <span class="dim">${isMixed(model) ? '' : (labels.roles[role] ?? role)}</span></td><td class="mono">${value ?? '–'}</td>${right}</tr>`;
}

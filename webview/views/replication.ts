/** Replication roles and replica lag at the playhead. */
import { html, nothing, type TemplateResult } from 'lit';
import { formatTime } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import { faultButton } from '../parts/fault-button.ts';
import type { Frame } from '../state/frame.ts';
import { type MemberState, membersAt } from './models/replication.ts';

export function replicationView(frame: Frame, model: RunModel): Card[] {
  const members = membersAt(model, frame.at);
  if (members.length === 0) return [];
  const labels = frame.t.replication;
  const states = members.map(({ service, role, isDown }) => `${service}: ${isDown ? labels.down : labels.roles[role]}`);
  const body = (): TemplateResult => html`<ul class="members">${members.map((member) => line(frame, member))}</ul>`;
  return [{ id: 'replication', title: labels.title, now: states.join(' · '), body }];
}

function line(frame: Frame, { service, role, offset, isDown, isCut, promoted, behind }: MemberState): TemplateResult {
  const { t, at } = frame;
  const labels = t.replication;
  const leads = role === 'primary' && !isDown;
  const notes = [
    ...(isDown ? [html`<span class="warn">${labels.down}</span>`] : []),
    ...(isCut ? [html`<span class="warn">${labels.cut}</span>`] : []),
    ...(promoted !== undefined && promoted <= at ? [html`<span>${labels.promoted(formatTime(promoted))}</span>`] : []),
    ...(behind !== undefined && promoted === undefined
      ? [html`<span class=${behind > 0 ? 'warn' : 'dim'}>${behind > 0 ? labels.behind(behind) : labels.inStep}</span>`]
      : []),
  ];
  return html`<li class="member ${leads ? 'leads' : ''}">
    <span class="mono">${service}</span><b class="role">${isDown ? nothing : labels.roles[role]}</b>
    <span class="notes">${notes}</span><span class="dim offset">${labels.offset(offset)}</span>
    ${role === 'replica' ? faultButton(frame, 'promote', service, { disabled: isDown || promoted !== undefined }) : nothing}
  </li>`;
}

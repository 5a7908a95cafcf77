/** The content of one row in the command list. */
import { html, nothing, type TemplateResult } from 'lit';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import type { Text } from '../../src/common/text/text.ts';
import { formatTime } from '../model/format.ts';
import { httpCallOf } from '../model/http-calls.ts';
import type { RunModel } from '../model/run-model.ts';
import { lineName } from '../source/line-names.ts';
import { type Frame, localize } from '../state/frame.ts';
import { detailsOf } from './command-details.ts';
import { isBlamed } from './list-state.ts';
import { strings } from './strings.ts';

export function commandRow(frame: Frame, model: RunModel, command: RunOperation): TemplateResult {
  const { from, process, service, line, error } = command;
  const { status, statement, parameters, reply, rowCount } = detailsOf(command);
  const statusText = status === 'pending' && !frame.live ? strings.noReply : strings.status[status];
  const result = rowCount === undefined ? reply : `${localize(frame, strings.rows(rowCount))}\n${reply}`.trim();
  return html`<div class="command-heading">
      <time>${formatTime(from)}</time>
      <span class="command-route">${process} → ${service}</span>
      ${isBlamed(model, command) ? html`<b class="command-blame">${localize(frame, strings.blamed)}</b>` : nothing}
      ${line ? html`<span>${lineName(model, line)}</span>` : nothing}
      <b class="command-status">${localize(frame, statusText)}</b>
    </div>
    <div class="command-text">${statement}</div>
    ${field(frame, strings.parameters, parameters)}
    ${field(frame, strings.idempotencyKey, httpCallOf(command)?.idempotencyKey ?? '')}
    ${field(frame, error === undefined ? strings.reply : strings.error, result)}`;
}

function field(frame: Frame, label: Text, value: string): TemplateResult | typeof nothing {
  if (value === '') return nothing;
  return html`<div class="command-text"><span class="command-label">${localize(frame, label)}</span> ${value}</div>`;
}

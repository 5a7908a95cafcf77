/** Each transaction's state in each service at the playhead, as a table or, in a narrow panel, as a list. */
import { html, nothing, type TemplateResult } from 'lit';
import { formatDuration } from '../../src/protocol/duration.ts';
import type { TransactionState } from '../../src/protocol/lab-data-annotations.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Card } from '../parts/card.ts';
import type { Frame } from '../state/frame.ts';
import {
  type Branch,
  type BranchesState,
  branchesAt,
  isOpen,
  type Transaction,
} from './models/transaction-branches.ts';

/** Number of most recent transactions shown. */
const most = 10;

/** Symbols that show the outcome at a glance. States that are still in progress have no entry. */
const signs: Partial<Record<TransactionState, string>> = {
  committed: '✓',
  confirmed: '✓',
  done: '✓',
  ended: '■',
  refused: '✕',
  cancelled: '✕',
  compensated: '↩',
};

export function branchesView(frame: Frame, model: RunModel): Card[] {
  const moment = branchesAt(model, frame.view.lab?.meanings, frame.at);
  if (!moment) return [];
  const { transactions } = moment;
  const labels = frame.t.branches;
  const earlier = transactions.length - most;
  const body =
    (): TemplateResult => html`<table><thead><tr><td></td>${moment.hasWhole ? html`<th scope="col">${labels.whole}</th>` : nothing}${moment.services.map((service) => html`<th scope="col" class="mono">${service}</th>`)}</tr></thead>
      <tbody>${transactions.slice(-most).map((one) => line(frame, moment, one))}${aside(frame, moment)}</tbody></table>
    ${transactions.length === 0 ? html`<p class="dim branches-none">${labels.nothing}</p>` : nothing}
    ${earlier > 0 ? html`<p class="dim more">${frame.t.andMore(earlier)}</p>` : nothing}`;
  return [{ id: 'branches', title: labels.title, now: lastOf(frame, transactions), body }];
}

/** Summarizes the latest transaction's state in each service. */
function lastOf({ t }: Frame, transactions: readonly Transaction[]): string {
  const last = transactions.findLast(({ branches }) => branches.size > 0);
  if (!last) return t.branches.nothing;
  const states = [...last.branches].map(([service, { state }]) => `${service} ${t.branches.states[state]}`);
  return t.speaksOf(last.name, states.join(' · '));
}

function line(frame: Frame, { services, hasWhole }: BranchesState, one: Transaction): TemplateResult {
  const labels = frame.t.branches;
  const cells = services.map((service) => cell(frame, service, one.branches.get(service)));
  return html`<tr data-transaction=${one.name}><th scope="row" class="mono">${one.name}</th>${hasWhole ? cell(frame, labels.whole, one.whole) : nothing}${cells}</tr>`;
}

/** @param of the column name. In a narrow panel, the name is displayed inside the cell. */
function cell(frame: Frame, of: string, branch: Branch | undefined): TemplateResult {
  if (!branch) return html`<td data-of=${of} class="is-nothing">–</td>`;
  const { state, since, times } = branch;
  const open = isOpen(branch);
  const age = open ? html` <span class="age">${formatDuration(Math.max(0, frame.clock - since))}</span>` : nothing;
  const often = times > 1 ? html` <b class="bad-words">× ${times}</b>` : nothing;
  return html`<td data-of=${of} class="is-${open ? 'open' : state}"><span class="sign" aria-hidden="true">${signs[state] ?? '◌'}</span> ${frame.t.branches.states[state]}${age}${often}</td>`;
}

/**
 * Renders the reserved amounts. They need a separate table row, because the database does not track them per
 * transaction.
 */
function aside({ t }: Frame, { services, hasWhole, aside: all }: BranchesState): TemplateResult | typeof nothing {
  if (all.length === 0) return nothing;
  return html`<tr class="aside"><th scope="row">${t.branches.aside}</th>${hasWhole ? html`<td class="is-nothing"></td>` : nothing}${services.map(
    (service) => {
      const own = all.filter((one) => one.service === service);
      if (own.length === 0) return html`<td data-of=${service} class="is-nothing">–</td>`;
      return html`<td data-of=${service} class="is-open">${own.map(({ key, amount }) => html`<span class=${amount.startsWith('-') ? 'bad-words' : ''}><span class="mono">${key}</span> ${amount}</span> `)}</td>`;
    },
  )}</tr>`;
}

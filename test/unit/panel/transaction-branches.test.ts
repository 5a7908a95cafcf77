import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'mocha';
import { parseHistory } from '../../../src/history/read.ts';
import { meanings as sagaMeanings } from '../../../src/labs/saga/display-hints.ts';
import { meanings as tccMeanings } from '../../../src/labs/tcc/display-hints.ts';
import type { HistoryEvent } from '../../../src/protocol/history.ts';
import type { DataAnnotations } from '../../../src/protocol/lab-data-annotations.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { type BranchesState, branchesAt } from '../../../webview/views/models/transaction-branches.ts';

const ms = 1e6;

function recorded(name: string): RunModel {
  const { header, events } = parseHistory(readFileSync(`test/fixtures/${name}.jsonl`)).history;
  return new RunModel(header, events);
}

const tcc = recorded('tcc-dead-service-naive');
const saga = recorded('saga-dead-coordinator-reference');

function at(model: RunModel, meanings: DataAnnotations, t: number): BranchesState {
  const moment = branchesAt(model, meanings, t);
  assert.ok(moment);
  return moment;
}

/** Formats each transaction, for example as 'order-1: confirming · orders confirmed · accounts confirmed × 2'. */
function lines({ transactions }: BranchesState): string[] {
  return transactions.map(({ name, whole, branches }) => {
    const each = [...branches].map(
      ([service, { state, times }]) => `${service} ${state}${times > 1 ? ` × ${times}` : ''}`,
    );
    return [`${name}: ${whole?.state ?? '?'}`, ...each.sort()].join(' · ');
  });
}

/** Returns a copy of the run with one more row state at the end. */
function withRow(model: RunModel, service: string, key: string, row: object | null): RunModel {
  const value = row && JSON.stringify(row);
  const about = { service, key, value, owner: null, left: null, cause: row ? 'update' : 'delete' };
  const event: HistoryEvent = { type: 'state', index: 1e6, time: model.end + ms, ...about };
  return new RunModel(model.header, [...model.events, event]);
}

describe('the transaction branches view', () => {
  it("reads branch states from each service's rows, and the overall state from the coordinator's log", () => {
    const decided = tcc.events.find(
      (event) => event.type === 'state' && event.key === 'tcc_log/order-1' && event.value?.includes('"confirm"'),
    );
    assert.deepEqual(lines(at(tcc, tccMeanings, decided?.time ?? 0)), [
      'order-1: confirming · inventory trying · orders trying',
    ]);
  });

  it('shows a duplicate Confirm in a service without a fence table', () => {
    assert.deepEqual(lines(at(tcc, tccMeanings, tcc.end)), [
      'order-1: ended · accounts confirmed · inventory confirmed · orders confirmed',
      'order-2: ended · accounts confirmed × 2 · inventory confirmed · orders confirmed',
    ]);
  });

  it('shows reserved amounts, including a negative reservation', () => {
    const aside = tcc.events.find(
      (event) => event.type === 'state' && event.key === 'account/ann' && event.value?.includes('"reserved": 2500'),
    );
    const held = at(tcc, tccMeanings, aside?.time ?? 0).aside.find(({ service }) => service === 'accounts');
    assert.deepEqual(held, { service: 'accounts', key: 'account/ann', amount: '2500' });
    assert.deepEqual(at(tcc, tccMeanings, tcc.end).aside, [
      { service: 'accounts', key: 'account/ann', amount: '-2500' },
    ]);
  });

  it('has a column for every service with a database, even if the service has no branch yet', () => {
    const { services, hasWhole } = at(saga, sagaMeanings, 1000 * ms);
    assert.deepEqual([services, hasWhole], [['orders', 'inventory', 'accounts'], true]);
  });

  it('shows a completed step as compensating while the saga rolls back', () => {
    const compensating = saga.events.find(
      (event) => event.type === 'state' && event.key.startsWith('saga/') && event.value?.includes('"compensating"'),
    );
    assert.ok(compensating);
    const [, second] = lines(at(saga, sagaMeanings, compensating.time));
    assert.match(second ?? '', /^order-3: compensating .*inventory compensating/);
    assert.deepEqual(lines(at(saga, sagaMeanings, saga.end)), [
      'order-1: done · accounts done · inventory done · orders done',
      'order-3: compensated · accounts refused · inventory compensated · orders compensated',
    ]);
  });

  it("keeps a state's start time when other columns of its row change", () => {
    const [first] = at(tcc, tccMeanings, tcc.end).transactions;
    const row = { branch: 'order-1', state: 'confirmed', changed: '2026-11-26T19:06:31.000000+00:00' };
    const later = withRow(tcc, 'orders', 'tcc_fence/order-1', row);
    const [same] = at(later, tccMeanings, later.end).transactions;
    assert.deepEqual(same?.branches.get('orders'), first?.branches.get('orders'));
  });

  it('removes a branch when its row is deleted', () => {
    const gone = withRow(tcc, 'orders', 'tcc_fence/order-1', null);
    const [first] = at(gone, tccMeanings, gone.end).transactions;
    assert.equal(first?.branches.has('orders'), false);
  });

  it('ignores malformed rows and unrecognized states', () => {
    const odd = withRow(tcc, 'orders', 'tcc_fence/order-1', { branch: 'order-1', state: 'perhaps' });
    assert.equal(at(odd, tccMeanings, odd.end).transactions[0]?.branches.has('orders'), false);
    const event = { service: 'orders', key: 'tcc_fence/x', value: 'no row', owner: null, left: null, cause: 'seen' };
    const broken = new RunModel(tcc.header, [{ type: 'state', index: 0, time: 1, ...event }]);
    assert.equal(branchesAt(broken, tccMeanings, 2), undefined);
  });

  it('is absent for a lab without data annotations', () => {
    assert.equal(branchesAt(tcc, undefined, tcc.end), undefined);
  });
});

import assert from 'node:assert/strict';
import { requestsOf } from '../../../../src/engine/search/workload/fewer-requests.ts';
import { situationFaults, situationScripts } from '../../../../src/engine/search/workload/situation-runs.ts';
import { reachedIn } from '../../../../src/engine/search/workload/situations.ts';
import { bankSearch } from '../../../../src/labs/isolation/search.ts';
import { AppHistory, sqlResult } from '../../../support/histories/app-history.ts';

const { workload, faultCases } = bankSearch;
const database = 'postgres';

/** A withdraws `amount`. If it is paused, B opens an account and withdraws from it in the meantime. */
function withdrawal(amount, isPaused) {
  const run = new AppHistory();
  const earlier = run.begin('A', 'report', { database });
  run.sql(earlier, ['SELECT * FROM account']);
  run.end(earlier, { balances: [100, 100], total: 200 });
  const task = run.begin('A', 'withdraw', { database, account: 1, amount });
  if (isPaused) {
    run.pauseBefore(task, 'update', () => {
      run.end(run.begin('B', 'open', { database, account: 3, amount: 50 }), { status: 'opened' });
      run.end(run.begin('B', 'withdraw', { database, account: 3, amount: 1 }), { status: 'paid' });
    });
  }
  run.sql(task, ['UPDATE account SET balance = 0'], sqlResult([], 1));
  run.end(task, { status: 'paid' });
  return { events: run.finish().events, window: { from: task.op * 1e6, to: Infinity } };
}

describe('a situation', () => {
  const situation = workload.situations['new-money-postgres'];
  const script = situationScripts(workload).find((one) => one.situation === 'new-money-postgres');

  it('gets faults only in its own steps, with the other requests in both orders', () => {
    const planned = situationFaults(workload, script, withdrawal(200, false), faultCases);
    assert.deepEqual(
      planned.map(({ point, script }) => `${point.side} ${point.during}: ${script.others}`),
      ['before', 'after'].flatMap((side) => [
        `${side} withdraw: new-postgres,newest-postgres`,
        `${side} withdraw: newest-postgres,new-postgres`,
      ]),
    );
  });

  it('is reached only if the history has both its data and its fault', () => {
    // These histories have no rows, so their final state is left out.
    const read = (run) => workload.model.read(run).map((subject) => ({ ...subject, final: undefined }));
    const isReached = ({ events }) => reachedIn({ ...workload.model, read }, [situation], events).length > 0;
    const runs = [withdrawal(200, true), withdrawal(199, true), withdrawal(200, false)];
    assert.deepEqual(runs.map(isReached), [true, false, false]);
  });
});

describe('the requests of a schedule', () => {
  const steps = [['ordinary', 'open-mysql'], 'settle', 'inject', ['audit-mysql']];
  const script = { id: 'some', steps, others: ['all-mysql', 'report-mysql'] };
  const requests = requestsOf(workload, { seed: 1, faults: [{ meanwhile: ['others'] }], script });

  it('can be removed from the steps and from the pause', () => {
    const kept = requests.keeping([1, 3, 5]).script;
    assert.deepEqual(
      [requests.count, kept.steps, kept.others],
      [6, [['open-mysql'], 'inject', ['audit-mysql']], ['report-mysql']],
    );
    assert.match(kept.description.en, /account 3 on MySQL, then an audit on MySQL\. During the pause: a report/);
  });

  it('are counted if they repeat', () => {
    const schedule = { seed: 1, faults: [], script: { steps: [['ordinary'], ['ordinary'], ['audit-mysql']] } };
    const { description } = requestsOf(workload, schedule).keeping([0, 1, 2]).script;
    assert.equal(description.en, 'The workload is a small withdrawal on MySQL (2 times), then an audit on MySQL.');
  });

  it('cannot all be removed from the steps', () => {
    assert.equal(requests.keeping([2, 4]), undefined);
  });

  it('can run without their fault, unless they are the normal workload', () => {
    const faults = [{ kind: 'hold' }];
    assert.deepEqual(requestsOf(workload, { seed: 1, faults, script }).faultFree, { seed: 1, faults: [], script });
    assert.equal(requestsOf(workload, { seed: 1, faults }).faultFree, undefined);
  });

  it('can run without the pause', () => {
    const { faults, script: own } = requests.faultFree;
    assert.deepEqual([faults, own.steps.slice(-2)], [[], [['all-mysql'], ['report-mysql']]]);
  });
});

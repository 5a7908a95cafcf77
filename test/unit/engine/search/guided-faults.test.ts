import assert from 'node:assert/strict';
import type { FaultCaseId } from '../../../../src/common/faults/faults.ts';
import { type FaultCasePlan, type Injection, injectionsAt } from '../../../../src/engine/search/fault-case-plan.ts';
import {
  crashesAfter,
  novelRuns,
  otherErrors,
  outagesAfter,
  outagesAfterTakeover,
  outagesDuringRetries,
  pausesAfterErrors,
  type Tested,
} from '../../../../src/engine/search/guided-faults.ts';
import type { InjectionPoint } from '../../../../src/engine/search/injection-points.ts';
import type { Trace } from '../../../../src/engine/search/run-trace.ts';
import { serverErrorCases } from '../../../../src/engine/search/server-error-cases.ts';

function after(command: string, more: Partial<InjectionPoint> = {}): InjectionPoint {
  return { process: 'A', during: 'order', side: 'after', operation: 'postgres.query', service: 'db', command, ...more };
}

const insert = after('INSERT', { errors: ['57014', '40001', '57P01'] });
const [select, update, remove] = [after('SELECT', { effect: 'reads' }), after('UPDATE'), after('DELETE')];
const plan: FaultCasePlan = {
  visited: [],
  each: [
    ...(['kill', 'hold:discard-once', 'cut:refuse', 'clock-ahead'] as const).map((id) => ({ id, until: { most: 1 } })),
    { id: 'stop', meanwhile: ['recovery'], until: { most: 1 } },
    ...serverErrorCases(['A>db']),
  ],
};
const recovering = { ...plan, recovered: 'order' };
const usual = new Set(['try']);
const handled = { branches: new Set(['try', 'catch']) };

/** Returns a passing run with a fault at the INSERT. */
function tested(id: FaultCaseId, trace: Partial<Trace> = {}): Tested {
  const injection = injectionsAt([insert], plan).find(({ caseId }) => caseId === id) ?? assert.fail(id);
  const afterFault = [select, update, remove];
  return {
    ...injection,
    trace: { points: [insert, ...afterFault], beforeFault: [], afterFault, branches: usual, ...trace },
  };
}

const labels = (planned: readonly Injection[]): string[] => planned.map((one) => `${one.caseId} ${one.point.command}`);
const crashes = (run: Tested, cases = plan): string[] => labels(crashesAfter([run], usual, cases));

describe('guided faults', () => {
  it('treat only the first run that reaches a branch as novel', () => {
    const runs = [tested('kill'), tested('stop', handled), tested('cut:refuse', handled)];
    assert.deepEqual([...novelRuns(runs, usual)], [runs[1]]);
  });

  it('crash an operation that moves on after a write that may have failed', () => {
    const run = tested('hold:discard-once');
    assert.deepEqual(crashes(run), ['kill UPDATE']);
    assert.partialDeepStrictEqual(crashesAfter([run], usual, plan), [{ behind: run.fault, fault: { follows: true } }]);
    assert.deepEqual(crashes(tested('hold:discard-once', { afterFault: [insert, update] })), []);
  });

  it('crash after the next two writes in a new branch, unless the process has already crashed', () => {
    assert.deepEqual(crashes(tested('reject:57014', handled)), ['kill UPDATE', 'kill DELETE']);
    assert.deepEqual(crashes(tested('reject:57014')), ['kill UPDATE']);
    assert.deepEqual(crashes(tested('kill', handled)), []);
  });

  it('crash after the first writes of a process with a wrong clock', () => {
    assert.deepEqual(crashes(tested('clock-ahead')), ['kill INSERT', 'kill UPDATE']);
  });

  it('crash after a pause in an operation whose outcome recovery must determine', () => {
    assert.deepEqual(crashes(tested('stop')), []);
    assert.deepEqual(crashes(tested('stop'), recovering), ['kill SELECT', 'kill UPDATE']);
  });

  it('pause an operation that moves on after a rejected write, if its session is still open', () => {
    const hanging: FaultCasePlan = {
      ...plan,
      each: [{ id: 'stop:long', meanwhile: ['recovery'], until: { most: 1 } }],
    };
    const pauses = (run: Tested): string[] => labels(pausesAfterErrors([run], hanging));
    assert.deepEqual(pauses(tested('reject:57014')), ['stop:long DELETE']);
    assert.deepEqual(pauses(tested('reject:57014', { afterFault: [insert, update] })), []);
    assert.deepEqual(pauses(tested('reject:57P01')), []);
  });

  it('cause an outage at the recovery commands that a crash led to', () => {
    const runs = [tested('kill', { points: [select] }), tested('stop')];
    assert.deepEqual(labels(outagesAfter(runs, [select, update], recovering)), ['cut:refuse SELECT']);
    assert.deepEqual(outagesAfter(runs, [select, update], plan), []);
  });

  it('cause an outage of each service for both the operation that resumes and the recovery that takes over', () => {
    const call = (command: string, service: string): InjectionPoint => ({
      ...update,
      command,
      operation: `call ${command}`,
      service,
    });
    const [open, charge, refund] = [call('open', 'orders'), call('charge', 'accounts'), call('refund', 'accounts')];
    const recovery = [select, open, charge, refund].map((one) => ({ ...one, process: 'B', during: 'recover' }));
    const trace = { points: [open, ...recovery, charge, refund], afterFault: [update, charge, refund] };
    const paused = { ...tested('stop', trace), point: open };
    const planned = outagesAfterTakeover([paused, tested('stop', trace)], { ...plan, standby: 'B' });
    assert.deepEqual(
      planned.map(({ point, fault, behind }) => [fault.target, point.command, fault.follows, behind]),
      [
        ['A>accounts', 'charge', true, paused.fault],
        ['B>orders', 'open', undefined, paused.fault],
        ['B>accounts', 'charge', undefined, paused.fault],
      ],
    );
    assert.deepEqual(outagesAfterTakeover([paused], plan), []);
  });

  it('cause an outage at the first command after a lost response, other than a rollback', () => {
    const runs = [tested('hold:discard-once', { afterFault: [after('ROLLBACK'), select, update] }), tested('stop')];
    assert.deepEqual(labels(outagesDuringRetries(runs, plan)), ['cut:refuse SELECT']);
  });

  it('try the remaining server errors once for each error handler', () => {
    assert.deepEqual(otherErrors([tested('reject:57014')], usual, plan), []);
    const runs = [tested('reject:57014', handled), tested('reject:57P01', handled)];
    assert.deepEqual(labels(otherErrors(runs, usual, plan)), ['reject:40001 INSERT']);
  });

  it('repeat a server error if the handler retries', () => {
    const planned = otherErrors([tested('reject:57014', { ...handled, afterFault: [insert] })], usual, plan);
    assert.partialDeepStrictEqual(planned, [
      { caseId: 'reject:repeatedly', fault: { error: '57014', until: { tries: 20 } } },
    ]);
  });
});

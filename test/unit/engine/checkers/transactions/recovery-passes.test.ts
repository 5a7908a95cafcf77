import assert from 'node:assert/strict';
import { findIncompleteRecovery } from '../../../../../src/engine/checkers/transactions/recovery-passes.ts';
import { ServicesScript } from '../support/service-history-builder.ts';

const key = 'prepared/order-1,accounts';
const at = (process: string) => ({ process, service: 'accounts', operation: 'mariadb.query' });
const commit = ["XA COMMIT 'order-1','accounts'"];

interface Pass {
  readonly end?: number;
  readonly type?: 'ok' | 'info';
  /** When recovery tries to commit the branch, and with which result. */
  readonly attempts?: readonly (readonly [number, 'ok' | 'fail' | 'info'])[];
  readonly prepared?: number;
  /** The branch's state in the first report after the pass. */
  readonly afterward?: object | null;
}

/** Builds a run in which the coordinator is paused with a prepared branch, and recovery begins at 20 ms. */
function runOf({ end = 50, type = 'ok', attempts = [[30, 'fail']], prepared = 10, afterward = {} }: Pass = {}) {
  const script = new ServicesScript();
  const order = script.operation([1], 'coordinator', 'order', { id: 'order-1' });
  script.state(prepared, 'accounts', key, {});
  script.fault(12, 'stop', 'coordinator');
  const pass = script.operation([20, end], 'standby', 'recover', {}, { type });
  for (const [ms, result] of attempts) script.command([ms, ms + 1], pass, at('standby'), commit, { type: result });
  script.state(end + 5, 'accounts', key, afterward);
  return { script, order };
}

const verdictOf = ({ script }: { script: ServicesScript }) => findIncompleteRecovery(script.events)?.name;

describe('a recovery pass', () => {
  it('must not end while a branch is still prepared, whether it returns or throws', () => {
    for (const pass of [{}, { attempts: [] }, { type: 'info' }] as const)
      assert.equal(verdictOf(runOf(pass)), 'left-by-recovery');
  });

  it('may retry until the branch is resolved, even if the server state is reported late', () => {
    assert.equal(verdictOf(runOf({ afterward: null })), undefined);
    assert.equal(
      verdictOf(
        runOf({
          attempts: [
            [30, 'fail'],
            [40, 'ok'],
          ],
        }),
      ),
      undefined,
    );
  });

  it('may miss a branch that was prepared after it began', () => {
    assert.equal(verdictOf(runOf({ prepared: 25 })), undefined);
  });

  it('may be interrupted by a fault, a missing response or the command of another operation', () => {
    assert.equal(verdictOf(runOf({ attempts: [[30, 'info']] })), undefined);
    for (const [fault, target] of [
      ['sever', 'standby>orders'],
      ['reject', 'standby>orders'],
      ['kill', 'standby'],
      ['time-skip', 'clock'],
    ] as const) {
      const run = runOf();
      run.script.fault(25, fault, target);
      assert.equal(verdictOf(run), undefined, fault);
    }
    for (const span of [[15, 25], [25, 70], [15]] as const) {
      const run = runOf();
      run.script.command(span, run.order, at('coordinator'), commit);
      assert.equal(verdictOf(run), undefined, String(span));
    }
  });

  it('is not excused by a crash of the coordinator, or by an error that the coordinator got', () => {
    for (const [fault, target] of [
      ['kill', 'coordinator'],
      ['reject', 'coordinator>accounts'],
    ] as const) {
      const run = runOf();
      run.script.fault(15, fault, target);
      assert.equal(verdictOf(run), 'left-by-recovery', fault);
    }
  });

  it('must not poll until the coordinator resumes, but may wait for a row lock', () => {
    const slow = { end: 11_000, afterward: null };
    assert.equal(
      verdictOf(
        runOf({
          ...slow,
          attempts: [
            [9000, 'fail'],
            [10_900, 'ok'],
          ],
        }),
      ),
      'recovery-waits',
    );
    assert.equal(verdictOf(runOf({ ...slow, attempts: [[10_900, 'ok']] })), undefined);
  });
});

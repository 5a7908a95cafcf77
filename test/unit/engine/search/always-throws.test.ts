import assert from 'node:assert/strict';
import type { Unrecorded } from '../../../../src/common/protocol/history.ts';
import { waitTimeoutError } from '../../../../src/engine/recording/wait-timeout.ts';
import { failIfAlwaysThrows } from '../../../../src/engine/search/always-throws.ts';
import type { Stage } from '../../../../src/engine/stage/stage.ts';

function call(operation: string, type: 'ok' | 'info', fields: object = {}): object[] {
  return ['invoke', type].map((each) => ({ type: each, process: 'A', operation, error: 'boom', ...fields }));
}

function stageWith(...events: object[][]): Pick<Stage, 'listen'> {
  const listen = (listener: (event: Unrecorded) => void): (() => void) => {
    for (const event of events.flat()) listener(event as Unrecorded);
    return () => {};
  };
  return { listen };
}

const check = (...events: object[][]): Promise<void> => failIfAlwaysThrows(stageWith(...events), async () => {});

describe('an operation that throws during a search', () => {
  const threw = call('release', 'info');

  it('fails the run if every call throws, although other operations succeed', async () => {
    await assert.rejects(check(call('acquire', 'ok'), threw, threw), { code: 'threw', message: /release.*boom/ });
  });

  it('is reported as the cause of a stuck workload', async () => {
    const run = (): Promise<void> => Promise.reject(waitTimeoutError('the release', 1000));
    await assert.rejects(failIfAlwaysThrows(stageWith(threw, threw), run), { code: 'threw' });
    await assert.rejects(failIfAlwaysThrows(stageWith(), run), { code: 'scene-stuck' });
  });

  it('is tolerated once, if another call succeeds, or after a fault or an unanswered command', async () => {
    const command = call('redis.set', 'info', { service: 'redis' });
    await assert.doesNotReject(check(threw));
    await assert.doesNotReject(check(threw, threw, call('release', 'ok')));
    await assert.doesNotReject(check([{ type: 'fault' }], threw, threw));
    await assert.doesNotReject(check(command, threw, threw));
  });
});

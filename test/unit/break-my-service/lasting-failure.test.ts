import assert from 'node:assert/strict';
import { withDrainedPool } from '../../../src/break-my-service/search/lasting-failure.ts';

describe('the check for a drained pool', () => {
  it('does not blame an error whose command was reached, although a second fault was not', async () => {
    const connection = { socket: { destroyed: false }, client: { id: 'A' } };
    const fault = { fault: 'server-error', error: 'READONLY', request: 1 };
    const attempt = { request: 1, invoke: { operation: 'POST /transfers' }, response: { status: 500, body: '' } };
    const step = { attempt, command: { connection, statement: { label: 'EVAL' } } };
    const run = {
      planned: { faults: [fault, { fault: 'crash' }] },
      stage: {
        deployment: { restartAll: () => assert.fail('The service should not be restarted.') },
        injected: [{ fault, step }],
        trace: { steps: [], attempts: [attempt] },
      },
    };
    assert.equal(await withDrainedPool(run, run, async () => run), run);
  });
});

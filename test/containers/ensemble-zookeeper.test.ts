import assert from 'node:assert/strict';
import { HumanError } from '../../src/common/text/errors.ts';
import { ensembleContract, startAll } from '../contract/support/ensemble-contract.ts';
import { externalRuntime } from '../contract/support/runtimes.ts';

ensembleContract('zookeeper');

describe('an ensemble of external servers', () => {
  it('is rejected', async () => {
    const testRuntime = await externalRuntime('zookeeper');
    try {
      const starts = startAll(testRuntime, 'zookeeper');
      const isRefused = (error: unknown): boolean => error instanceof HumanError && error.code === 'no-group';
      for (const start of starts) await assert.rejects(start, isRefused);
    } finally {
      await testRuntime.close();
    }
  });
});

import assert from 'node:assert/strict';
import { HumanError } from '../../src/protocol/errors.ts';
import { externalPlace } from '../contract/support/places.ts';
import { proveEnsemble, startAll } from '../contract/support/prove-ensemble.ts';

proveEnsemble('zookeeper');

describe('an ensemble of servers that are not ours', () => {
  it('is refused', async () => {
    const place = await externalPlace('zookeeper');
    try {
      const starts = startAll(place, 'zookeeper');
      const isRefused = (error: unknown): boolean => error instanceof HumanError && error.code === 'no-group';
      for (const start of starts) await assert.rejects(start, isRefused);
    } finally {
      await place.close();
    }
  });
});

import assert from 'node:assert/strict';
import { stateEvent } from '../../../../src/engine/recording/state-event.ts';
import { ValueOwners } from '../../../../src/engine/recording/value-owners.ts';
import type { ObservedState } from '../../../../src/servers/core/admin.ts';

describe('what an observer has seen', () => {
  const owners = new ValueOwners(['A', 'accounts']);
  owners.note('A', ['a-token', 'alice']);
  const told = (seen: Partial<ObservedState>) => {
    const all = { key: 'k', value: 'a-token', left: null, cause: 'set', ...seen };
    return stateEvent('redis', all, 5e9, owners);
  };

  it('is whose the value says, unless the server knows better', () => {
    assert.equal(told({}).owner, 'A');
    assert.equal(told({ value: null }).owner, null);
    assert.equal(told({ session: null }).owner, null);
    assert.equal(told({ whose: 'accounts' }).owner, 'accounts');
    assert.equal(told({ value: '{"id": "alice"}' }).owner, 'A');
    assert.equal(told({ value: '{"id": "alice"}', whose: null }).owner, null);
  });

  it('is so since the run’s own time', () => {
    assert.deepEqual(told({ age: 2e9, whose: null, by: 'accounts', transaction: '7' }), {
      ...{
        type: 'state',
        time: 5e9,
        service: 'redis',
        key: 'k',
        value: 'a-token',
        owner: null,
        left: null,
        cause: 'set',
      },
      ...{ by: 'accounts', transaction: '7', since: 3e9 },
    });
    // Prepared before the run began.
    assert.equal(told({ age: 9e9 }).since, 0);
    assert.ok(!('since' in told({})));
  });
});

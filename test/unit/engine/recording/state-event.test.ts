import assert from 'node:assert/strict';
import { stateEvent } from '../../../../src/engine/recording/state-event.ts';
import { ValueOwners } from '../../../../src/engine/recording/value-owners.ts';
import type { ObservedState } from '../../../../src/servers/core/admin.ts';

describe('a state event', () => {
  const owners = new ValueOwners(['A', 'accounts']);
  owners.note('A', ['a-token', 'alice']);
  const eventFor = (seen: Partial<ObservedState>) => {
    const all = { key: 'k', value: 'a-token', left: null, cause: 'set', ...seen };
    return stateEvent('redis', all, 5e9, owners);
  };

  it('infers the owner from the value, unless the server reports ownership', () => {
    assert.equal(eventFor({}).owner, 'A');
    assert.equal(eventFor({ value: null }).owner, null);
    assert.equal(eventFor({ session: null }).owner, null);
    assert.equal(eventFor({ whose: 'accounts' }).owner, 'accounts');
    assert.equal(eventFor({ value: '{"id": "alice"}' }).owner, 'A');
    assert.equal(eventFor({ value: '{"id": "alice"}', whose: null }).owner, null);
  });

  it('converts an age to a time relative to the start of the run', () => {
    assert.deepEqual(eventFor({ age: 2e9, whose: null, by: 'accounts', transaction: '7' }), {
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
    // This transaction was prepared before the run began.
    assert.equal(eventFor({ age: 9e9 }).since, 0);
    assert.ok(!('since' in eventFor({})));
  });
});

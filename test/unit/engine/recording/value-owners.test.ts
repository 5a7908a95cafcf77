import assert from 'node:assert/strict';
import { ValueOwners } from '../../../../src/engine/recording/value-owners.ts';

describe('the owner of a value', () => {
  it('is the process named by the value, or the only process that sent it', () => {
    const owners = new ValueOwners(['A', 'B']);
    owners.note('A', ['lock:x', '9f3a', 'PX', 1500, 'NX']);
    owners.note('B', ['lock:x', '77b0', 'PX', 1500, 'NX']);
    assert.equal(owners.of('B'), 'B');
    assert.equal(owners.of('9f3a'), 'A');
    assert.equal(owners.of('lock:x'), null);
    assert.equal(owners.of('unheard'), null);
    assert.equal(owners.of(null), null);
  });

  it('is inferred from one component of a value that a script assembled', () => {
    const owners = new ValueOwners(['A', 'B']);
    owners.note('A', ['script', '2', 'lock:x', 'count', '9f3a-11']);
    owners.note('B', ['script', '2', 'lock:x', 'count', '77b0-25', '1500']);
    assert.equal(owners.of('9f3a-11:7'), 'A');
    assert.equal(owners.of('B/7'), 'B');
    assert.equal(owners.of('9f3a-11:77b0-25'), null, 'the value matches two processes');
    assert.equal(owners.of('12:1500'), null, 'a number does not identify a process');
  });
});

describe('the owner of a reentrant lock hash', () => {
  it('is not inferred from the hold count', () => {
    const owners = new ValueOwners(['A', 'B']);
    owners.note('A', ['UPDATE orders SET fence = $1', '1']);
    owners.note('B', ['b7334d81:1']);
    assert.equal(owners.of('{"b7334d81:1":"1"}'), 'B');
  });
});

import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../../../src/common/protocol/history.ts';
import { mayHaveMissedEvents } from '../../../../src/engine/recording/observer-gaps.ts';

const services = [{ id: 'primary', group: 'pair' }, { id: 'replica', group: 'pair' }, { id: 'postgres' }];
const openGap = { service: 'replica', from: 10, lostAt: 15 };
const missed = (events: HistoryEvent[]): boolean => mayHaveMissedEvents({ ...openGap, to: 20 }, services, events);

function command(service: string, from: number, to: number, type: 'ok' | 'info' = 'ok'): HistoryEvent[] {
  const fields = { process: 'A', operation: 'redis.set', op: 1, service };
  return [
    { ...fields, type: 'invoke', index: 0, time: from },
    { ...fields, type, index: 1, time: to },
  ];
}

describe('a gap in the observation of a server', () => {
  it('is harmless if commands came before it, after it, or went to unrelated servers', () => {
    assert.equal(missed(command('primary', 1, 9)), false);
    assert.equal(missed(command('primary', 21, 22)), false);
    assert.equal(missed(command('postgres', 16, 17)), false);
  });

  it('matters if a command to its group overlapped it or had an unknown outcome', () => {
    assert.equal(missed(command('primary', 1, 11)), true);
    assert.equal(missed(command('primary', 1, 30)), true);
    assert.equal(missed(command('primary', 1, 2, 'info')), true);
  });

  it('matters if a key disappeared during it', () => {
    const removal = {
      type: 'state',
      index: 0,
      service: 'replica',
      key: 'lock',
      value: null,
      owner: null,
      left: null,
      cause: 'seen',
    } as const;
    assert.equal(missed([{ ...removal, time: 19 }]), true);
    assert.equal(missed([{ ...removal, time: 12 }]), false);
  });

  it('matters if the observer never reconnected', () => {
    assert.equal(mayHaveMissedEvents(openGap, services, []), true);
  });
});

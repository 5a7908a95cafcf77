/** Compares the majority view with an oracle that inspects every server after each change. */
import assert from 'node:assert/strict';
import fc from 'fast-check';
import type { HistoryEvent, ServerState } from '../../../../../src/common/protocol/history.ts';
import { asOneServer, quorumOf } from '../../../../../src/engine/checkers/locks/quorum/majority-view.ts';

const key = 'k';
const servers = ['one', 'two', 'three', 'four', 'five'];

/** Generates one ownership change per millisecond. Each change affects a single server. The locks have no leases. */
const changes = fc.array(fc.record({ server: fc.constantFrom(...servers), owner: fc.constantFrom('A', 'B', null) }), {
  maxLength: 60,
});

function statesOf(changed: readonly { server: string; owner: string | null }[]): HistoryEvent[] {
  return changed.map(({ server: service, owner }, index) => {
    const value = owner === null ? null : `${owner} on ${service}`;
    const cause = owner === null ? 'del' : 'set';
    return { type: 'state', index, time: (index + 1) * 1e6, service, key, value, owner, left: null, cause };
  });
}

describe('asOneServer', () => {
  it('reports the owner that a quorum of servers agrees on at each moment', () => {
    fc.assert(
      fc.property(changes, (changed) => {
        const merged = asOneServer(statesOf(changed), key, servers) as ServerState[];
        const owners = new Map<string, string | null>();
        for (const [i, { server, owner }] of changed.entries()) {
          owners.set(server, owner);
          const has = (who: string): boolean =>
            [...owners.values()].filter((one) => one === who).length >= quorumOf(servers.length);
          const expected = ['A', 'B'].find(has) ?? null;
          const last = merged.findLast(({ time }) => time <= (i + 1) * 1e6);
          assert.equal(last?.owner ?? null, expected, `after change ${i}`);
        }
      }),
    );
  });

  it('reports the shortest lease that the quorum depends on', () => {
    const lease = fc.integer({ min: 1, max: 1000 });
    fc.assert(
      fc.property(fc.array(lease, { minLength: 3, maxLength: 5 }), (leases) => {
        const states = leases.map((left, index): HistoryEvent => {
          const [service, value] = [servers[index] ?? '', 'a'];
          return { type: 'state', index, time: 0, service, key, value, owner: 'A', left: left * 1e6, cause: 'set' };
        });
        const merged = asOneServer(states, key, servers) as ServerState[];
        const third = leases.toSorted((a, b) => b - a)[quorumOf(servers.length) - 1] ?? 0;
        const left = merged.at(-1)?.left ?? 0;
        // Allow a 20 ms tolerance, because a small change in the remaining lease time does not produce a state event.
        assert.ok(left <= third * 1e6 && left >= third * 1e6 - 20e6, `${left} ns of ${third} ms`);
      }),
      // In this example, the lease changes twice. Neither change exceeds the tolerance, but the combined change does.
      { examples: [[[1, 2, 22, 22, 22]]] },
    );
  });

  it("reports a majority even if the first grant's deletion is observed before the last grant", () => {
    const state = (service: string, index: number, value: string | null): HistoryEvent => {
      const cause = value === null ? 'del' : 'set';
      const [time, owner] = [index * 1e6, value && 'A'];
      return { type: 'state', index, time, service, key, value, owner, left: value && 500e6, cause } as ServerState;
    };
    const observed = [state('one', 1, 'a'), state('two', 2, 'a'), state('one', 3, null), state('three', 4, 'a')];
    const merged = asOneServer(observed, key, servers) as ServerState[];
    assert.deepEqual(
      merged.map(({ owner, cause }) => [owner, cause]),
      [
        ['A', 'set'],
        [null, 'del'],
      ],
    );
  });

  it('expires the leases of servers that have stopped reporting', () => {
    const state = (service: string, index: number, time: number, left: number): HistoryEvent => {
      return { type: 'state', index, time, service, key, value: 'a', owner: 'A', left, cause: 'set' };
    };
    const silent = servers.slice(0, 3).map((server, i) => state(server, i, 0, 100e6));
    const merged = asOneServer([...silent, state('five', 3, 400e6, 100e6)], key, servers) as ServerState[];
    assert.deepEqual(
      merged.map(({ time, owner, cause }) => [time, owner, cause]),
      [
        [0, 'A', 'set'],
        [100e6, null, 'expired'],
      ],
    );
  });
});

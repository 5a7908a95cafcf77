/** A synthetic thundering herd: 20 clients watch A's node, A's release wakes them all, and B acquires the lock. */
import type { History, HistoryEvent, Unrecorded } from '../../../src/common/protocol/history.ts';

const key = '/order-42';
const ms = 1e6;

export const herdProcesses = [...'ABCDEFGHIJKLMNOPQRSTU'];

/**
 * Builds a history with this timeline:
 * - By 100 ms, all waiters have set their watches.
 * - At about 300 ms, client A's node is deleted.
 * - At 320 ms, client B's node is created.
 * - By 340 ms, the remaining waiters have set new watches.
 * - At 500 ms, the run ends.
 */
export function herd(): History {
  const events: Unrecorded[] = [];
  let op = 0;
  const acquires = new Map(
    herdProcesses.map((process, i) => {
      events.push({ type: 'invoke', time: (10 + i) * ms, process, operation: 'acquire', op, key, value: 0 });
      return [process, op++];
    }),
  );
  const node = (at: number, owner: string | null, of: string): void => {
    const cause = owner ? 'create' : 'delete';
    const session = `0x${of}`;
    events.push({
      type: 'state',
      time: at * ms,
      service: 'zookeeper',
      key,
      value: owner,
      owner,
      left: null,
      cause,
      session,
    });
  };
  const watches = new Map<string, number>();
  const watch = (at: number, process: string): void => {
    const parent = acquires.get(process) ?? 0;
    const fields = { process, operation: 'zookeeper.exists', op: 1_000_000 + op++, parent, service: 'zookeeper', key };
    events.push({ type: 'invoke', time: at * ms, ...fields, value: [key, 'watch'] });
    events.push({ type: 'ok', time: (at + 1) * ms, ...fields, value: { version: 0 } });
    watches.set(process, fields.op);
  };
  const won = (at: number, process: string): void => {
    events.push({ type: 'ok', time: at * ms, process, operation: 'acquire', op: acquires.get(process) ?? 0, key });
  };
  const waiters = herdProcesses.slice(1);
  node(40, 'A', 'A');
  won(42, 'A');
  for (const process of waiters) watch(90, process);
  const release = { process: 'A', operation: 'release', op: op++, key } as const;
  events.push({ type: 'invoke', time: 299 * ms, ...release }, { type: 'ok', time: 302 * ms, ...release, value: true });
  node(301, null, 'A');
  for (const process of waiters) {
    const setBy = watches.get(process) ?? 0;
    const parent = acquires.get(process) ?? 0;
    const notification = { service: 'zookeeper', key, event: 'NodeDeleted', setBy, parent };
    events.push({ type: 'watch', time: 303 * ms, process, ...notification });
  }
  node(320, 'B', 'B');
  won(322, 'B');
  for (const process of waiters.slice(1)) watch(338, process);
  events.push({ type: 'log', time: 500 * ms, of: 'zookeeper', text: 'the end' });
  return {
    header: {
      type: 'run',
      format: 1,
      run: 'herd',
      lab: 'zk-lock',
      scene: 'herd',
      client: 'naive',
      runtime: 'processes',
      startedAt: '2026-11-26T10:00:00.000Z',
      processes: herdProcesses,
      links: herdProcesses.map((process) => `${process}>zookeeper`),
      services: [{ id: 'zookeeper', kind: 'zookeeper', version: '3.9.3', sessionTimeout: 1500 * ms }],
    },
    events: events
      .toSorted((a, b) => a.time - b.time)
      .map((event, index): HistoryEvent => ({ ...event, index }) as HistoryEvent),
  };
}

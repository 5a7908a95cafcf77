/** The contract that every observer must satisfy when it loses its connection. */
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { Link } from '../../../src/servers/network/link.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { Observations } from './observations.ts';

/**
 * Checks that an observer reports an outage and reconnects automatically. The observer must then report the value that
 * `write` stored during the outage.
 */
export async function assertObserverReconnects(
  { kind, endpoint }: ServerNode,
  prefix: string,
  expected: string,
  write: () => Promise<void>,
): Promise<void> {
  let reachable = true;
  const link = await Link.open(
    kind,
    () => endpoint,
    () => reachable,
  );
  const seen = new Observations();
  const states = new EventEmitter();
  const next = (state: string): Promise<unknown> => once(states, state, { signal: AbortSignal.timeout(30_000) });
  const observation = await adminOf(kind).observe({ ...endpoint, port: link.port }, [prefix], seen.saw, (state) =>
    states.emit(state),
  );
  try {
    reachable = false;
    link.sever();
    await next('lost');
    await write();
    assert.equal(seen.all.length, 0);
    reachable = true;
    await next('restored');
    await seen.next(({ value }) => value?.includes(expected) ?? false);
    link.sever();
    await assert.doesNotReject(
      observation.refresh(),
      'a read on a broken connection should be retried on a new connection',
    );
  } finally {
    await observation.close();
    await link.close();
  }
}

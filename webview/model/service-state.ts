/** The state of a service's process at a given time. */

import { rowIdOf } from '../../src/common/run-model/json-rows.ts';
import { isWaitKey } from './database-lanes.ts';
import type { RunModel } from './run-model.ts';
import type { ClientLane } from './run-types.ts';
import { clientAt, keyAt } from './state-at-time.ts';

/**
 * - paused: one operation waits at a crash point, while the process keeps serving other requests
 * - blocked: a statement waits for a database lock
 */
export type ServiceState = 'running' | 'paused' | 'frozen' | 'blocked' | 'done' | 'killed';

/** Returns the state of a service's process at `t` nanoseconds. */
export function serviceStateAt(model: RunModel, lane: ClientLane, t: number): ServiceState {
  const { belief, frozen } = clientAt(model, lane, t);
  if (belief === 'killed' || belief === 'done') return belief;
  if (isBeingKilled(model, lane, t)) return 'killed';
  if (frozen && frozen.kind !== 'stop') return 'frozen';
  const isBlocked = model.services.some(({ keys }) =>
    keys.some((row) => isWaitKey(row.key) && rowIdOf(row.key) === lane.process && keyAt(row, t)),
  );
  return isBlocked ? 'blocked' : frozen ? 'paused' : 'running';
}

/** Returns whether a process has been sent a kill signal, but its exit has not been recorded yet. */
function isBeingKilled({ faults }: RunModel, { process, deaths }: ClientLane, t: number): boolean {
  const kill = faults.findLast(({ kind, target, from }) => kind === 'kill' && target === process && from <= t);
  return kill !== undefined && !deaths.some(({ time }) => time >= kill.from && time <= t);
}

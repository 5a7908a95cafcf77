/** Determines what a lock client's calls did, where their names alone would be misleading. */

import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { cachedIndex } from '../../src/common/run-model/operations.ts';
import { isDatabase } from '../../src/common/servers/server-kinds.ts';
import { type Text, text } from '../../src/common/text/text.ts';
import type { RunModel } from './run-model.ts';

export interface LockEffect {
  readonly label: Text;
  /** The other client whose lock a release deleted. */
  readonly victim?: string;
}

export function isLockRun({ clients }: RunModel): boolean {
  return clients.some(({ acquires }) => acquires.length > 0);
}

/** Returns undefined if the call had its usual effect, or if its effect is unknown. */
export function lockEffect(
  model: RunModel,
  { name, op, process, reply, outcome }: RunOperation,
): LockEffect | undefined {
  if (outcome !== 'ok' || !isLockRun(model)) return undefined;
  const victim = name === 'release' ? deletedOwners(model).get(op) : undefined;
  if (victim && victim !== process)
    return { victim, label: text(`release deletes ${victim}’s lock`, `释放时删掉了 ${victim} 的锁`) };
  if (victim || reply !== false) return undefined;
  const commands = model.childrenOf(op);
  if (name === 'work') return { label: text('stops its work early', '提前停止工作') };
  if (name === 'release' && commands.every((one) => one.outcome === 'ok' || one.outcome === 'fail'))
    return { label: text('release deletes nothing', '释放时什么也没删') };
  if (name !== 'write') return undefined;
  const wasSent = commands.some(({ service = '' }) => isDatabase(model.service(service)?.kind));
  return {
    label: wasSent ? text('write is rejected by the store', '写入被存储拒绝') : text('skips its write', '放弃写入'),
  };
}

/** Maps each call that deleted a key to the key's owner. */
const deletedOwners = cachedIndex((model: RunModel): ReadonlyMap<number, string> => {
  const owners = new Map<number, string>();
  for (const { owner, end } of model.services.flatMap(({ keys }) => keys.flatMap(({ spans }) => spans))) {
    if (!owner || end?.by?.parent === undefined) continue;
    // If the owner was releasing the lock too, the deletion cannot be attributed to another client.
    const isHeld = model
      .client(owner)
      ?.holds.some(({ from, until = model.end }) => from <= end.time && end.time <= until);
    if (end.by.process === owner || isHeld) owners.set(end.by.parent, owner);
  }
  return owners;
});

/** Determines what a lock client's `release` and `write` calls did on the servers. */

import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { cachedIndex } from '../../src/common/run-model/operations.ts';
import { isDatabase } from '../../src/common/servers/server-kinds.ts';
import type { RunModel } from './run-model.ts';

export type LockEffect =
  | { readonly kind: 'deleted-other'; readonly owner: string }
  | { readonly kind: 'deleted-nothing' | 'write-rejected' | 'write-skipped' };

export function isLockRun({ clients }: RunModel): boolean {
  return clients.some(({ acquires }) => acquires.length > 0);
}

/** Returns undefined if the call had its usual effect, or if its effect is unknown. */
export function lockEffect(
  model: RunModel,
  { name, op, process, reply, outcome }: RunOperation,
): LockEffect | undefined {
  if (outcome !== 'ok' || (name !== 'release' && name !== 'write') || !isLockRun(model)) return undefined;
  const owner = name === 'release' ? deletedOwners(model).get(op) : undefined;
  if (owner) return owner === process ? undefined : { kind: 'deleted-other', owner };
  if (reply !== false) return undefined;
  const commands = model.childrenOf(op);
  if (name === 'release')
    return commands.every((one) => one.outcome === 'ok' || one.outcome === 'fail')
      ? { kind: 'deleted-nothing' }
      : undefined;
  const wasSent = commands.some(({ service = '' }) => isDatabase(model.service(service)?.kind));
  return { kind: wasSent ? 'write-rejected' : 'write-skipped' };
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

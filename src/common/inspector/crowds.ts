/** Collapses a crowd, which is a large group of similar waiters, into one row of the panel or the text report. */

import type { TransactionRecord } from '../protocol/inspector/records.ts';
import type { Text } from '../text/text.ts';
import { waitDetails } from './labels.ts';
import { type Party, serverOf, stateSince, type WaitNode } from './wait-graph.ts';

export const smallestCrowd = 6;

/** A single item, or the members of a crowd. */
export type Members<T> = readonly [T, ...T[]];

/**
 * Returns one entry per row. A crowd takes the position of its first member.
 * @param keyOf returns the same key for similar items, or undefined for an item that needs its own row
 * @param membersOf returns everything that an item brings into a crowd, including itself
 */
export function collapse<T>(
  items: readonly T[],
  keyOf: (item: T) => string | undefined,
  membersOf: (item: T) => readonly T[] = (item) => [item],
): Members<T>[] {
  const rows = new Map<T, Members<T>>(items.map((item) => [item, [item]]));
  for (const [key, similar] of Map.groupBy(items, keyOf)) {
    const [first, ...rest] = key === undefined ? [] : similar.flatMap(membersOf);
    if (first === undefined || rest.length + 1 < smallestCrowd) continue;
    rows.set(first, [first, ...rest]);
    for (const item of rest) rows.delete(item);
  }
  return [...rows.values()];
}

/** Returns a node and all its descendants. */
export function nodesOf(root: WaitNode): WaitNode[] {
  const nodes = [root];
  for (const { children } of nodes) nodes.push(...children);
  return nodes;
}

export const isWaiting = ({ edge, isBlockerUnknown }: WaitNode): boolean => edge !== undefined || isBlockerUnknown;

/** Identifies what a party is waiting for. Waits for the rows of one table count as the same. */
export function waitKey(party: Party): string {
  if (party.role !== 'transaction') return `${serverOf(party)} ${party.role} ${party.lock.name}`;
  const { type, name, inferred, lock } = party.actor.waitingFor ?? {};
  const scope = ['metadata', 'insert-intention'].find((one) => one === lock?.scope);
  return `${serverOf(party)} ${lock?.scope === 'global' ? 'global' : [type, name, inferred, scope]}`;
}

const statementShape = (party: Party): string | undefined =>
  party.role === 'transaction' ? party.actor.statements.at(-1)?.sql.replace(/'[^']*'|\d+/g, '?') : undefined;

/**
 * Returns whether the nodes below this one are only later arrivals in its queue. Servers report these as blocked by an
 * earlier waiter. A waiter that blocks different work, such as a schema change, is part of the cause.
 */
const isPlainQueue = ({ party, children, inCycle }: WaitNode): boolean =>
  !inCycle &&
  children.every(
    (child) =>
      waitKey(child.party) === waitKey(party) &&
      statementShape(child.party) === statementShape(party) &&
      isPlainQueue(child),
  );

/** Returns the rows for sibling nodes. A crowd includes its members' descendants, and starts with the longest wait. */
export function waitRows(siblings: readonly WaitNode[]): Members<WaitNode>[] {
  const keyOf = (node: WaitNode): string | undefined =>
    isWaiting(node) && isPlainQueue(node) ? `${waitKey(node.party)} ${node.inferred}` : undefined;
  return collapse(siblings, keyOf, nodesOf).map((members) => {
    const sorted: [WaitNode, ...WaitNode[]] = [...members];
    return sorted.sort((a, b) => stateSince(a.party) - stateSince(b.party));
  });
}

/** Returns the lock details of a row's first node, unless its members request different locks. */
export function crowdDetails(members: Members<WaitNode>): Text[] {
  const requests = members.map(
    ({ party }) => party.role === 'transaction' && JSON.stringify(party.actor.waitingFor?.lock),
  );
  return new Set(requests).size === 1 ? waitDetails(members[0]) : [];
}

/** Returns the members of every crowd in the trees. */
export function crowdedParties(trees: readonly WaitNode[]): Party[] {
  return waitRows(trees).flatMap((row) =>
    row.length > 1 ? row.map(({ party }) => party) : crowdedParties(row[0].children),
  );
}

export const asParty = (actor: TransactionRecord): Party => ({ id: actor.id, role: 'transaction', actor });

/** Collapses the transactions that are also collapsed in the trees. */
export function transactionRows(
  transactions: readonly TransactionRecord[],
  trees: readonly WaitNode[],
): Members<TransactionRecord>[] {
  const crowded = new Set(crowdedParties(trees).map(({ actor }) => actor));
  // The trees represent a wait for an advisory lock by the lock's waiter instead of the transaction.
  return collapse(transactions, (one) =>
    crowded.has(one) || one.waitingFor?.type === 'advisory' ? waitKey(asParty(one)) : undefined,
  );
}

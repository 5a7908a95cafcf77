/** Determines which lists may be incomplete, so that an empty one is not presented as an all-clear. */
import type { ServerRecord } from '../protocol/inspector/records.ts';

const listNames = ['locks', 'waits', 'transactions'] as const;
export type ListName = (typeof listNames)[number];

/**
 * The lists from which each limitation can hide something that lasts. A code that is not here affects all of them, so
 * that a new limitation is safe by default.
 */
const hidden: Readonly<Record<string, readonly ListName[]>> = {
  sampling: [],
  detail: [],
  fallback: [],
  'token-only': [],
  'latest-statement': [],
  'table-names': [],
  'tls-unverified': [],
  'named-locks': ['locks'],
  'row-locks': [],
  'xa-branches': ['transactions'],
  'no-waiters': ['waits'],
  'by-name': ['locks', 'waits'],
  'slow-scan': ['locks', 'waits'],
  'incomplete-scan': ['locks', 'waits'],
  'too-many-children': ['locks', 'waits'],
  'other-databases': ['locks', 'waits'],
  'cluster-node': ['locks', 'waits'],
};

function isIncomplete({ kind, state, limitations }: ServerRecord, list: ListName): boolean {
  if (list === 'transactions' && (kind === 'redis' || kind === 'zookeeper')) return false;
  return state !== 'connected' || limitations.some(({ code }) => (hidden[code] ?? listNames).includes(list));
}

export function incompleteLists(servers: readonly ServerRecord[]): ListName[] {
  return listNames.filter((list) => servers.some((server) => isIncomplete(server, list)));
}

/**
 * The ensemble role that a ZooKeeper server reports. Source: ZooKeeper Administrator's Guide, "The Four Letter Words".
 */

import type { ClusterRole, Endpoint } from '../core/admin.ts';
import { fourLetterWord } from './four-letter-word.ts';

/** Reads the server's role. A server without a quorum reports no mode, and a standalone server counts as the leader. */
export async function readClusterRole(endpoint: Endpoint, limit?: number): Promise<ClusterRole> {
  const response = await fourLetterWord(endpoint, 'srvr', limit);
  const [, mode] = /^Mode: (leader|follower|standalone)$/m.exec(response) ?? [];
  return { role: mode === 'follower' ? mode : mode ? 'leader' : 'undecided' };
}

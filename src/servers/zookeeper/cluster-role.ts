/** A ZooKeeper's place in its ensemble, by its own word. Source: ZooKeeper Administrator's Guide, "The Four Letter Words". */

import type { ClusterRole, Endpoint } from '../core/admin.ts';
import { fourLetterWord } from './four-letter-word.ts';

/** Without a quorum it says so instead of its mode; one that stands alone leads. */
export async function readClusterRole(endpoint: Endpoint, limit?: number): Promise<ClusterRole> {
  const answer = await fourLetterWord(endpoint, 'srvr', limit);
  const [, mode] = /^Mode: (leader|follower|standalone)$/m.exec(answer) ?? [];
  return { role: mode === 'follower' ? mode : mode ? 'leader' : 'undecided' };
}

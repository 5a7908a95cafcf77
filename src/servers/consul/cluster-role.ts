/** A Consul's place among its servers, by its own word. Source: Consul's API documentation, "Status HTTP API". */

import type { ClusterRole, Endpoint } from '../core/admin.ts';
import { requestConsul } from './http-api.ts';

/** A server of ours says with each answer at which address the others reach it: it is configured to. */
export const addressHeader = 'x-distributed-lab-address';

/** Not by `/v1/agent/self`, which knows more and is silent for seconds during an election. */
export async function readClusterRole(endpoint: Endpoint, limit?: number): Promise<ClusterRole> {
  const { body: leader, headers } = await requestConsul<string>(endpoint, '/v1/status/leader', limit ? { limit } : {});
  if (leader === '') return { role: 'undecided' };
  return { role: leader.startsWith(`${headers.get(addressHeader)}:`) ? 'leader' : 'follower' };
}

/** The cluster role that a Consul server reports. Source: Consul's API documentation, "Status HTTP API". */

import type { ClusterRole, Endpoint } from '../core/admin.ts';
import { requestConsul } from './http-api.ts';

/** A custom response header that contains the Consul server's advertised address. */
export const addressHeader = 'x-distributed-lab-address';

/** Reads the server's role. Avoids the more detailed `/v1/agent/self`, which blocks for seconds during an election. */
export async function readClusterRole(endpoint: Endpoint, limit?: number): Promise<ClusterRole> {
  const { body: leader, headers } = await requestConsul<string>(endpoint, '/v1/status/leader', limit ? { limit } : {});
  if (leader === '') return { role: 'undecided' };
  return { role: leader.startsWith(`${headers.get(addressHeader)}:`) ? 'leader' : 'follower' };
}

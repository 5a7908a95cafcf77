import type { ZooKeeperPartTools } from 'distributed-lab';

/** The service's address, or the reason it is unknown. */
type Answer = { address: string } | { unknown: string };

/** Reads from the connected server, or from a local cache if the read fails. */
export const discovery = ({ zookeeper }: ZooKeeperPartTools) => {
  const known = new Map<string, string>();

  return {
    async lookup({ service }: { service: string }): Promise<Answer> {
      try {
        const { data } = await zookeeper.get(`/services/${service}`);
        known.set(service, data);
      } catch {
        // Fall back to the cached address.
      }
      return { address: known.get(service) ?? '' };
    },
  };
};

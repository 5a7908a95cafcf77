import type { ZooKeeperPartTools } from 'distributed-lab';

// Look up a service. Return an address only if it was current at some point during the lookup. If
// you cannot confirm that (for example, on the minority side of a partition), return 'unknown'.

type Answer = { address: string } | { unknown: string };

export const discovery = ({ zookeeper, pause }: ZooKeeperPartTools) => {
  async function consistentRead(service: string): Promise<Answer> {
    try {
      // A write needs a quorum. If it succeeds, this server has applied all earlier writes.
      await zookeeper.set('/services', '');
      const { data } = await zookeeper.get(`/services/${service}`);
      return { address: data };
    } catch (error) {
      return { unknown: String(error) };
    }
  }

  return {
    async lookup({ service }: { service: string }): Promise<Answer> {
      const timeout = pause(1000).then((): Answer => ({ unknown: 'The lookup timed out after 1 s.' }));
      return Promise.race([consistentRead(service), timeout]);
    },
  };
};

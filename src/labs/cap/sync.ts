import type { ZooKeeperPartTools } from 'distributed-lab';

/** The service's address, or the reason it is unknown. */
type Answer = { address: string } | { unknown: string };

/** How long to wait for a response before returning 'unknown'. */
const timeoutMs = 2000;

/** Waits for the connected server to catch up with the leader, then reads. */
export const discovery = ({ zookeeper, pause }: ZooKeeperPartTools) => {
  async function read(path: string): Promise<Answer> {
    await zookeeper.sync(path);
    return { address: (await zookeeper.get(path)).data };
  }

  return {
    async lookup({ service }: { service: string }): Promise<Answer> {
      const late = pause(timeoutMs).then((): Answer => ({ unknown: 'Timed out waiting for the server.' }));
      const answer = read(`/services/${service}`).catch((error): Answer => ({ unknown: String(error) }));
      return Promise.race([answer, late]);
    },
  };
};

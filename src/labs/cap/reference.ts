import type { ZooKeeperPartTools } from 'distributed-lab';

/** The service's address, or the reason it is unknown. */
type Answer = { address: string } | { unknown: string };

/** How long to wait for a quorum before returning 'unknown'. */
const timeoutMs = 1000;

/**
 * Writes and then reads in the same session, so the read sees everything committed before the write.
 * The write needs a quorum. Without a quorum, the lookup returns 'unknown'.
 */
export const discovery = ({ zookeeper, pause }: ZooKeeperPartTools) => {
  async function read(path: string): Promise<Answer> {
    await zookeeper.set('/services', '');
    return { address: (await zookeeper.get(path)).data };
  }

  return {
    async lookup({ service }: { service: string }): Promise<Answer> {
      const late = pause(timeoutMs).then((): Answer => ({ unknown: 'Timed out waiting for a quorum.' }));
      const answer = read(`/services/${service}`).catch((error): Answer => ({ unknown: String(error) }));
      return Promise.race([answer, late]);
    },
  };
};

/** The service that clients look up. It registers its address, as it would on every deployment. */
import type { ZooKeeper, ZooKeepersTools } from 'distributed-lab';

/** How long a sync can take before the leader is considered unresponsive. */
const syncTimeoutMs = 250;

/** Creates the service. The scene chooses which server receives each registration. */
export const payments = ({ session, pause }: ZooKeepersTools) => ({
  async register({ address, through }: { address: string; through: string }) {
    const zookeeper = await session(through);
    try {
      await ensureNode(zookeeper, '/services');
      await ensureNode(zookeeper, '/services/payments');
      await zookeeper.set('/services/payments', address);
    } finally {
      await zookeeper.close();
    }
    return { address };
  },

  /** Sends sync requests through a server until the leader stops responding. */
  async confirm({ through }: { through: string }) {
    const zookeeper = await session(through);
    const isAnswered = (): Promise<boolean> =>
      Promise.race([
        zookeeper.sync('/services/payments').then(
          () => true,
          () => false,
        ),
        pause(syncTimeoutMs).then(() => false),
      ]);
    while (await isAnswered()) await pause(20);
    return { unanswered: true };
  },
});

async function ensureNode(zookeeper: ZooKeeper, path: string): Promise<void> {
  await zookeeper.create(path, '', 'persistent').catch((error) => {
    if (error.code !== 'NodeExists') throw error;
  });
}

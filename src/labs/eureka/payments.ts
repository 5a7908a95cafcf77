/** An instance of the service that is looked up. Its server is `eureka-1`, which passes on what it hears. */
import type { EurekasTools } from 'distributed-lab';

/** Between two heartbeats, ms. */
const interval = 1000;

export const payments = ({ eurekas: { 'eureka-1': eureka }, name, pause }: EurekasTools) => {
  let isLeaving = false;
  let beating: Promise<unknown> = Promise.resolve();
  const register = (): Promise<void> => eureka.register('payments', name);
  const renew = async (): Promise<unknown> => (await eureka.renew('payments')) || register();

  return {
    async run() {
      for (let beat: () => Promise<unknown> = register; !isLeaving; beat = renew) {
        // The next heartbeat makes up for one that fails.
        beating = beat().catch(() => {});
        await beating;
        await pause(interval);
      }
    },

    async leave() {
      isLeaving = true;
      await beating;
      await eureka.cancel('payments');
    },

    charge: async ({ id }: { id: string }) => ({ id, by: name }),
  };
};

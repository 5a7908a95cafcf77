/** An instance of the payments service. It registers with `eureka-1`, which replicates changes to its peer. */
import type { EurekasTools } from 'distributed-lab';

/** Heartbeat interval in milliseconds. */
const interval = 1000;

export const payments = ({ eurekas: { 'eureka-1': eureka }, name, pause }: EurekasTools) => {
  let isLeaving = false;
  let beating: Promise<unknown> = Promise.resolve();

  return {
    async run({ id }: { id?: string }) {
      const register = (): Promise<void> => eureka.register('payments', name, id);
      const renew = async (): Promise<unknown> => (await eureka.renew('payments')) || register();
      for (let beat: () => Promise<unknown> = register; !isLeaving; beat = renew) {
        // Ignore failures, because the next heartbeat acts as a retry.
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

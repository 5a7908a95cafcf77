import type { EurekasTools } from 'distributed-lab';

/** Tries each listed instance in turn, because Eureka may still list instances that are down. */
export const checkout = ({ eurekas, call }: EurekasTools) => {
  let known: string[] = [];

  return {
    async pay(payment: { id: string }) {
      for (const eureka of [eurekas['eureka-2'], eurekas['eureka-1']]) {
        // Fall back to the cached list if the server is unreachable.
        const listed = await eureka.instances('payments').catch(() => known);
        for (const instance of listed) {
          try {
            const receipt = await call(instance, 'charge', payment);
            // Cache a list only once it has worked, so that an empty or dead list cannot replace it.
            known = listed;
            return receipt;
          } catch {
            // Try the next instance. Reuse the payment ID in case this call was processed.
          }
        }
      }
      throw new Error('No instance of payments responded.');
    },
  };
};

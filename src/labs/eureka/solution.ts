import type { EurekasTools } from 'distributed-lab';

/** Tries each listed instance in turn, because Eureka may still list instances that are down. */
export const checkout = ({ eurekas, call }: EurekasTools) => {
  let known: string[] = [];

  return {
    async pay(payment: { id: string }) {
      for (const eureka of [eurekas['eureka-2'], eurekas['eureka-1']]) {
        // Fall back to the cached list if the server is unreachable.
        known = await eureka.instances('payments').catch(() => known);
        for (const instance of known) {
          try {
            return await call(instance, 'charge', payment);
          } catch {
            // Try the next instance. Reuse the payment ID in case this call was processed.
          }
        }
      }
      throw new Error('No instance of payments responded.');
    },
  };
};

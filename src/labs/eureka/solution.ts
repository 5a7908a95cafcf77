import type { EurekasTools } from 'distributed-lab';

/** Treats each instance list as a hint, because only a call shows whether an instance is alive. */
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
            // Try the next instance. Keep the ID, because the failed call may have been processed.
          }
        }
      }
      throw new Error('No instance of payments responded.');
    },
  };
};

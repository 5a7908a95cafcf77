import type { EurekasTools } from 'distributed-lab';

/** Takes each list for a hint: whether an instance lives shows when it is called. */
export const checkout = ({ eurekas, call }: EurekasTools) => {
  let known: string[] = [];

  return {
    async pay(payment: { id: string }) {
      for (const eureka of [eurekas['eureka-2'], eurekas['eureka-1']]) {
        // An old list is better than none.
        known = await eureka.instances('payments').catch(() => known);
        for (const instance of known) {
          try {
            return await call(instance, 'charge', payment);
          } catch {
            // On to the next, with the same id: the call may have arrived.
          }
        }
      }
      throw new Error('No instance of payments has answered.');
    },
  };
};

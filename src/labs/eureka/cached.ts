import type { EurekasTools } from 'distributed-lab';

/** How long a list is used, in milliseconds. Eureka's own client defaults to 30 s. */
export const refreshInterval = 1000;

/** Keeps a copy of the list, and sends payments to its instances in turn. */
export const checkout = ({ eurekas, call }: EurekasTools) => {
  let listed: string[] = [];
  let refreshAt = 0;
  let turn = 0;

  return {
    async pay(payment: { id: string }) {
      if (performance.now() >= refreshAt) {
        refreshAt = performance.now() + refreshInterval;
        listed = await eurekas['eureka-2'].instances('payments').catch(() => listed);
      }
      const instance = listed[turn++ % listed.length];
      if (!instance) throw new Error('No instance of payments is registered.');
      return call(instance, 'charge', payment);
    },
  };
};

import type { EurekasTools } from 'distributed-lab';

/** Looks up the service on the nearest server and assumes that the first instance is alive. */
export const checkout = ({ eurekas, call }: EurekasTools) => ({
  async pay(payment: { id: string }) {
    const [instance] = await eurekas['eureka-2'].instances('payments');
    if (!instance) throw new Error('No instance of payments is registered.');
    return call(instance, 'charge', payment);
  },
});

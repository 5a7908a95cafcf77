import type { EurekasTools } from 'distributed-lab';

/** Asks the nearest server where the service is, and believes it. */
export const checkout = ({ eurekas, call }: EurekasTools) => ({
  async pay(payment: { id: string }) {
    const [instance] = await eurekas['eureka-2'].instances('payments');
    if (!instance) throw new Error('No instance of payments is registered.');
    return call(instance, 'charge', payment);
  },
});

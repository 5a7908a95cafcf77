// Asks both servers side by side, and forgets no instance.
import type { EurekasTools } from 'distributed-lab';

export const checkout = ({ eurekas, call }: EurekasTools) => {
  const ever = new Set<string>();
  return {
    async pay(payment: { id: string }) {
      const lists = await Promise.all(Object.values(eurekas).map((one) => one.instances('payments').catch(() => [])));
      for (const instance of lists.flat()) ever.add(instance);
      for (const instance of [...ever].reverse()) {
        const receipt = await call(instance, 'charge', payment).catch(() => undefined);
        if (receipt) return receipt;
      }
      throw new Error('Nobody is there.');
    },
  };
};

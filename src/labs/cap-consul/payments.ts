/** The service that clients look up. It registers its address, as it would on every deployment. */
import type { ConsulsTools } from 'distributed-lab';

/** Creates the service. The scene chooses which server receives each registration. */
export const payments = ({ consuls }: ConsulsTools) => ({
  async register({ address, through }: { address: string; through: string }) {
    const [host, port] = address.split(':');
    await consuls[through]?.put('/v1/catalog/register', {
      Node: 'payments-machine',
      Address: host,
      Service: { Service: 'payments', Address: host, Port: Number(port) },
    });
    return { address };
  },
});

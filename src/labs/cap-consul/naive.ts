import type { ConsulPartTools } from 'distributed-lab';

type Registered = { ServiceAddress: string; ServicePort: number };
/** The service's address, or the reason it is unknown. */
type Answer = { address: string } | { unknown: string };

/** Reads the server's local data. Local reads are fast and work even during a partition. */
export const discovery = ({ consul }: ConsulPartTools) => ({
  async lookup({ service }: { service: string }): Promise<Answer> {
    const { body } = await consul.get<Registered[]>(`/v1/catalog/service/${service}?stale`);
    const [found] = body;
    return found
      ? { address: `${found.ServiceAddress}:${found.ServicePort}` }
      : { unknown: 'The service is not registered.' };
  },
});

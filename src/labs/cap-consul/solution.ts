import type { ConsulPartTools } from 'distributed-lab';

// Look up a service. Return an address only if it was current at some point during the lookup. If
// you cannot confirm that (for example, on the minority side of a partition), return 'unknown'.

type Registered = { ServiceAddress: string; ServicePort: number };
type Answer = { address: string } | { unknown: string };

export const discovery = ({ consul, pause }: ConsulPartTools) => {
  async function consistentRead(service: string): Promise<Answer> {
    try {
      // The leader confirms its leadership with a quorum before it responds.
      const { body } = await consul.get<Registered[]>(`/v1/catalog/service/${service}?consistent`);
      const [found] = body;
      return found
        ? { address: `${found.ServiceAddress}:${found.ServicePort}` }
        : { unknown: 'The service is not registered.' };
    } catch (error) {
      return { unknown: String(error) };
    }
  }

  return {
    async lookup({ service }: { service: string }): Promise<Answer> {
      const timeout = pause(1000).then((): Answer => ({ unknown: 'The lookup timed out after 1 s.' }));
      return Promise.race([consistentRead(service), timeout]);
    },
  };
};

import type { ConsulPartTools } from 'distributed-lab';

type Registered = { ServiceAddress: string; ServicePort: number };
/** The service's address, or the reason it is unknown. */
type Answer = { address: string } | { unknown: string };

/** How long to wait for a quorum before returning 'unknown'. */
const timeoutMs = 1000;

/** Makes the leader confirm its leadership with a quorum before responding. Returns 'unknown' without a quorum. */
export const discovery = ({ consul, pause }: ConsulPartTools) => {
  async function read(service: string): Promise<Answer> {
    const { body } = await consul.get<Registered[]>(`/v1/catalog/service/${service}?consistent`);
    const [found] = body;
    return found
      ? { address: `${found.ServiceAddress}:${found.ServicePort}` }
      : { unknown: 'The service is not registered.' };
  }

  return {
    async lookup({ service }: { service: string }): Promise<Answer> {
      const late = pause(timeoutMs).then((): Answer => ({ unknown: 'Timed out waiting for a quorum.' }));
      const answer = read(service).catch((error): Answer => ({ unknown: String(error) }));
      return Promise.race([answer, late]);
    },
  };
};

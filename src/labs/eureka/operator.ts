import type { EurekasTools } from 'distributed-lab';
import { refreshInterval } from './cached.ts';

/** The steps that an operator takes around the restart of an instance. */
export const operator = ({ eurekas, pause }: EurekasTools) => ({
  /** Runs before the restart. The instance keeps serving during the wait. */
  async withdraw({ id }: { id: string }) {
    await eurekas['eureka-1'].setStatus('payments', id, 'OUT_OF_SERVICE');
    // One interval for the servers' responses to change, and one for the callers' copies.
    await pause(2 * refreshInterval);
  },

  /** Runs after the instance has restarted and registered. */
  async restore({ id }: { id: string }) {
    await eurekas['eureka-1'].setStatus('payments', id, 'UP');
  },
});

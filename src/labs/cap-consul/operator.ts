/** Simulates an operator who waits for a restarted server to come up. */
import type { ConsulsTools } from 'distributed-lab';

export const operator = ({ consuls, pause }: ConsulsTools) => ({
  /** Polls until the server has restarted. A newly started server reports that it has no leader. */
  async startedAnew({ server }: { server: string }) {
    for (;;) {
      const reply = await consuls[server]?.get<string>('/v1/status/leader').catch(() => undefined);
      if (reply?.body === '') return;
      await pause(25);
    }
  },
});

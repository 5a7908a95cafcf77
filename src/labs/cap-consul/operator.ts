/** The person who restarts a server, and sees when it is up. */
import type { ConsulsTools } from 'distributed-lab';

export const operator = ({ consuls, pause }: ConsulsTools) => ({
  /** Asks until the server answers that it knows of no leader, as one does that has just started. */
  async startedAnew({ server }: { server: string }) {
    for (;;) {
      const reply = await consuls[server]?.get<string>('/v1/status/leader').catch(() => undefined);
      if (reply?.body === '') return;
      await pause(25);
    }
  },
});

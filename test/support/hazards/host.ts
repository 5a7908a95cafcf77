/**
 * A stand-in for the extension host. Forks the lab process and runs the ten-client scene with the settings in its first
 * argument. Reports the lab process's PID and the scene's readiness to its parent, then waits to be killed.
 */
import { fork } from 'node:child_process';
import { join } from 'node:path';
import { LabProcess } from '../../../src/extension/processes/lab-process.ts';

const [settings = '{}', window = 'test'] = process.argv.slice(2);
const lab = new LabProcess(
  () => {
    const child = fork(join(import.meta.dirname, 'lab-process.ts'), [], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      env: { ...process.env, DISTRIBUTED_LAB_WINDOW: window },
    });
    process.send?.({ pid: child.pid });
    return child;
  },
  {
    view: (message) => {
      const changes = message.type === 'batch' ? message.changes : [];
      for (const change of changes) {
        if (change.type !== 'events') continue;
        for (const event of change.events) {
          if (event.type === 'state' && event.key === 'ready:C9') process.send?.({ ready: true });
        }
      }
    },
    log: () => {},
    up: () => {},
    down: () => {},
  },
);

try {
  await lab.request({ method: 'configure', settings: JSON.parse(settings) });
  await lab.request({ method: 'open', lab: 'hazards' });
  const verdict = await lab.request({ method: 'run', scene: 'ten-clients', client: 'naive' });
  process.send?.({ failed: JSON.stringify(verdict) });
} catch (error) {
  process.send?.({ failed: String(error) });
}

/** Makes two concurrent requests advance one command at a time. */
import type { CrashPoint } from '../../stage/crash-point.ts';
import type { Stage } from '../../stage/stage.ts';

/** The number of commands to control in each process. */
const commands = 12;
/** How long a command waits for a partner, in milliseconds. It is well below the timeouts of calls and leases. */
const partnerTimeout = 40;

/** Runs `send`, and holds back each of the processes' first commands until a second command is ready. */
export async function inLockstep(stage: Stage, processes: readonly string[], send: () => Promise<void>): Promise<void> {
  const points = await Promise.all(
    processes.flatMap((process) =>
      Array.from({ length: commands }, (_, i) => stage.crashPoint(process, { side: 'before', nth: i + 1 })),
    ),
  );
  const waiting: CrashPoint[] = [];
  let timer: NodeJS.Timeout | undefined;
  const advance = (): void => {
    clearTimeout(timer);
    for (const point of waiting.splice(0)) point.release();
  };
  for (const point of points) {
    void point.hit.then(() => {
      if (waiting.push(point) > 1) advance();
      else timer = setTimeout(advance, partnerTimeout);
    });
  }
  try {
    await send();
  } finally {
    clearTimeout(timer);
    for (const point of points) point.release();
  }
}

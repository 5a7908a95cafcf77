/** Shared scenes in which a lock holder freezes, loses the lock to another client, and then resumes its work. */
import type { ClientHandle, Stage } from '../../../engine/stage/stage.ts';
import { clientsNamed, inBackground } from './lock-scenes.ts';

/** The lock parameters for a scene. */
export interface LockRequest {
  readonly key: string;
  /** Lease duration in milliseconds, or 0 if the lock has no lease. */
  readonly lease: number;
  /** How long a holder works when there are no faults, in milliseconds. */
  readonly task: number;
}

/** Makes client B acquire the lock, write to the store and continue working without releasing the lock. */
export async function acquireAndWrite(b: ClientHandle, { key, lease, task }: LockRequest): Promise<void> {
  await b.invoke('acquire', key, lease).ok();
  await b.invoke('write', key, 'shipped by B').ok();
  await b.invoke('work', key, task).ok();
}

/** Freezes client A while it is working, so that its write comes after client B's write. */
export async function freezeDuringWork(stage: Stage, request: LockRequest): Promise<void> {
  const { key, lease, task } = request;
  const [a, b] = clientsNamed(stage, 'A', 'B');
  await a.invoke('acquire', key, lease).ok();
  const work = a.invoke('work', key, task);
  await stage.fault('freeze', 'A');
  // Client A works, writes and releases the lock as usual. The freeze only delays those steps.
  const ending = inBackground(async () => {
    await work.ok();
    await a.invoke('write', key, 'packed by A').ok();
    await a.invoke('release', key).ok();
  });
  await acquireAndWrite(b, request);
  await stage.heal('freeze', 'A');
  await ending;
  await b.invoke('release', key).ok();
}

/** Freezes client A while its write is in flight, and delivers that write after client B's write. */
export async function freezeDuringWrite(stage: Stage, request: LockRequest): Promise<void> {
  const { key, lease, task } = request;
  const [a, b] = clientsNamed(stage, 'A', 'B');
  await a.invoke('acquire', key, lease).ok();
  await a.invoke('work', key, task).ok();
  await stage.fault('cut', 'A>postgres');
  const late = a.invoke('write', key, 'packed by A');
  // Wait until the write is sent, so that client A has already completed any checks that it makes before writing.
  await late.sent('postgres');
  await stage.fault('freeze', 'A');
  const ending = inBackground(async () => {
    await late.ok();
    await a.invoke('release', key).ok();
  });
  await acquireAndWrite(b, request);
  await stage.heal('cut', 'A>postgres');
  await stage.heal('freeze', 'A');
  await ending;
  await b.invoke('release', key).ok();
}

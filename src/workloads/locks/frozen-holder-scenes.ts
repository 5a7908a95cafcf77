/** What two labs play alike: a holder stands still while its lock goes to another, and then does what it was about to do. */
import type { ClientHandle, Stage } from '../../engine/stage/stage.ts';

/** The lock as a scene asks for it. */
export interface LockRequest {
  readonly key: string;
  /** Length of the lease, ms; 0: the lock has none. */
  readonly lease: number;
  /** What a holder has to do when nothing goes wrong, ms. */
  readonly task: number;
}

export function clientPair(stage: Stage): readonly [a: ClientHandle, b: ClientHandle] {
  return [stage.client('A'), stage.client('B')];
}

/** B comes for the lock, writes once it has it, and has more to do. */
export async function acquireAndWrite(b: ClientHandle, { key, lease, task }: LockRequest): Promise<void> {
  await b.invoke('acquire', key, lease).ok();
  await b.invoke('write', key, 'shipped by B').ok();
  await b.invoke('work', key, task).ok();
}

/** A is frozen while it works, and writes when B has written. */
export async function freezeDuringWork(stage: Stage, asked: LockRequest): Promise<void> {
  const { key, lease, task } = asked;
  const [a, b] = clientPair(stage);
  await a.invoke('acquire', key, lease).ok();
  const work = a.invoke('work', key, task);
  await stage.fault('freeze', 'A');
  // A does as it always does: it finishes its work, writes and gives the lock back. Frozen, it comes to that much later.
  const ending = (async () => {
    await work.ok();
    await a.invoke('write', key, 'packed by A').ok();
    await a.invoke('release', key).ok();
  })();
  // The scene may end, or fail, before it looks at this.
  ending.catch(() => {});
  await acquireAndWrite(b, asked);
  await stage.heal('freeze', 'A');
  await ending;
  await b.invoke('release', key).ok();
}

/** A's write is on its way when A is frozen, and arrives when B has written. */
export async function freezeDuringWrite(stage: Stage, asked: LockRequest): Promise<void> {
  const { key, lease, task } = asked;
  const [a, b] = clientPair(stage);
  await a.invoke('acquire', key, lease).ok();
  await a.invoke('work', key, task).ok();
  await stage.fault('cut', 'A>postgres');
  const late = a.invoke('write', key, 'packed by A');
  // Whatever A looks at before it writes, it has looked; the write is on its way.
  await late.sent('postgres');
  await stage.fault('freeze', 'A');
  const ending = (async () => {
    await late.ok();
    await a.invoke('release', key).ok();
  })();
  ending.catch(() => {});
  await acquireAndWrite(b, asked);
  await stage.heal('cut', 'A>postgres');
  await stage.heal('freeze', 'A');
  await ending;
  await b.invoke('release', key).ok();
}

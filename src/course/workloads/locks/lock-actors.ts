/** The clients of the lock labs in step mode. */
import { text } from '../../../common/text/text.ts';
import type { Stage } from '../../../engine/stage/stage.ts';
import { type Actor, type ActorControls, type ActorScript, stepLease } from '../../../engine/step/step-workload.ts';

/** Joining and leaving a ZooKeeper queue are moves. Reading it and creating its parent differ between libraries. */
const isAutomatic: NonNullable<Actor['isAutomatic']> = ({ operation, args }) =>
  /^zookeeper\.(children|exists|get|sync)$/.test(operation) ||
  (operation === 'zookeeper.create' && [args].flat()[2] === 'persistent');

async function releaseWhenTold({ invoke, gate }: ActorControls, key: string): Promise<void> {
  await gate(text('Finish the work and call release', '完成工作并调用 release'));
  await invoke('release', key);
}

/** Returns a client that acquires the lock, and releases it when the learner lets it. */
export function lockActor(process: string, key: string, faults: Actor['faults'] = []): Actor {
  return {
    process,
    faults,
    isAutomatic,
    async script(controls) {
      if ((await controls.invoke('acquire', key, stepLease)).type === 'ok') await releaseWhenTold(controls, key);
    },
  };
}

/** Returns client A, which starts with the lock because of {@link acquiredByA}. */
export function holdingActor(key: string, faults: Actor['faults'] = []): Actor {
  return { process: 'A', faults, isAutomatic, script: (controls) => releaseWhenTold(controls, key) };
}

/** Returns a workload's `before` step, after which A holds the lock. */
export const acquiredByA =
  (key: string) =>
  (stage: Stage): Promise<unknown> =>
    stage.client('A').invoke('acquire', key, stepLease).ok();

/**
 * Returns the holder, A, and its successor, B, which each write to the store. The learner decides when A calls `write`,
 * and so when it checks its lock. B starts on demand, because a client times its lease from before its request.
 */
export function writingActors(key: string, faults: Actor['faults'] = []): Actor[] {
  const holder: ActorScript = async ({ invoke, gate }) => {
    await gate(text('Finish the work and call write', '完成工作并调用 write'));
    await invoke('write', key, 'packed by A');
    await invoke('release', key);
  };
  const successor: ActorScript = async ({ invoke, gate }) => {
    await gate(text('Call acquire', '调用 acquire'));
    if ((await invoke('acquire', key, stepLease)).type !== 'ok') return;
    await invoke('write', key, 'shipped by B');
    await invoke('release', key);
  };
  return [
    { process: 'A', faults, isAutomatic, script: holder },
    { process: 'B', faults, isAutomatic, script: successor },
  ];
}

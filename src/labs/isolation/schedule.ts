/** Overlaps a request on A with a request on B, in the same way on each database. */

import { runModelOf } from '../../common/run-model/run-model.ts';
import { waitForEvent, waitUntilBlocked } from '../../course/workloads/services/wait-for-events.ts';
import { conflictOf } from '../../engine/checkers/core/conflicts.ts';
import type { CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import { type Call, type DatabaseId, databases, instances } from './setup.ts';

export interface Schedule {
  readonly calls: readonly [Call, Call];
  /** The point at which A pauses while B runs. */
  readonly pause: CrashPointFilter;
  /** Whether B pauses at the same point, until A has finished or is blocked. */
  readonly bothPause?: true;
  /** Whether A loses its connection at the end of the pause, so that its transaction rolls back. */
  readonly disconnects?: true;
}

/** A process that sends one statement this many times is polling for a lock, for example with NOWAIT. */
const pollingThreshold = 3;

export async function runOnBoth(stage: Stage, schedule: Schedule): Promise<void> {
  for (const database of databases) await runOn(stage, database, schedule);
}

async function runOn(stage: Stage, database: DatabaseId, schedule: Schedule): Promise<void> {
  const { calls, pause, bothPause, disconnects } = schedule;
  const ask = (i: 0 | 1): Operation =>
    stage.client(instances[i]).ask(calls[i].operation, { database, ...calls[i].values });
  const firstPause = await stage.crashPoint('A', { ...pause, service: database });
  const secondPause = bothPause && (await stage.crashPoint('B', { ...pause, optional: true }));
  const first = ask(0);
  const isPaused = await firstPause.reached(first);
  const second = ask(1);
  await Promise.race([untilStalled(stage, second), secondPause?.hit ?? second.done]);
  if (isPaused && disconnects) await stage.fault('sever', `A>${database}`);
  firstPause.release();
  await untilStalled(stage, first);
  secondPause?.release();
  await Promise.all([first.done, second.done]);
  // Record the rows before the other database's turn.
  await stage.refreshState();
  if (!(isPaused && disconnects) && failedByItself(stage, first)) await ask(0).ok();
  if (failedByItself(stage, second)) await ask(1).ok();
}

/** Resolves when the operation has finished or is polling, or when the server reports that it waits for a lock. */
function untilStalled(stage: Stage, { process, done }: Operation): Promise<unknown> {
  const sent: string[] = [];
  const polling = waitForEvent(stage, (event) => {
    if (event.type !== 'invoke' || event.process !== process) return false;
    sent.push(JSON.stringify(event.value));
    return sent.filter((statement) => statement === sent.at(-1)).length === pollingThreshold;
  });
  return Promise.race([done, polling, waitUntilBlocked(stage, process)]);
}

/** Only a second attempt can tell whether such an error was a bug, or a conflict that the code itself detected. */
function failedByItself(stage: Stage, { op }: Operation): boolean {
  const model = runModelOf(stage.history());
  return model.operations.get(op)?.outcome !== 'ok' && !model.childrenOf(op).some(conflictOf);
}

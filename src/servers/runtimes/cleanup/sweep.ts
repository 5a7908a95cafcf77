/**
 * Cleans up recorded child processes, containers and folders. These resources may belong to the current process or to a
 * process that has exited.
 */
import { rm } from 'node:fs/promises';
import {
  closeRecord,
  deadRecords,
  killMarkedOf,
  ownedResources,
  removeTree,
  watchRecordWith,
} from '../../../common/platform/processes/owned-resources.ts';
import { killRecordedProcess } from '../../../common/platform/processes/process-tree.ts';
import { errorMessage, HumanError } from '../../../common/text/errors.ts';
import type { EngineAddress } from '../containers/docker-address.ts';
import { removeOwn, sweepContainers } from '../containers/labels-and-removal.ts';
import { startCleanupWatcher } from './cleanup-watcher.ts';

/**
 * Arranges for leftover resources to be removed as soon as this process dies, rather than at the next startup. Call
 * this function before creating any resources.
 */
export function cleanUpWhenKilled(): void {
  watchRecordWith(startCleanupWatcher);
}

/**
 * Releases this process's remaining resources by killing its child processes and removing its containers, networks and
 * folders. It is intended for shutdown, but is safe to call at any time and more than once. Requests to an unresponsive
 * engine time out.
 */
export async function releaseAll(): Promise<void> {
  const { processes, folders, engines } = ownedResources;
  const ended = await Promise.allSettled([
    killMarkedOf(ownedResources),
    ...[...processes.values()].map((process) => killRecordedProcess(process)),
    ...[...engines].map((engine) => removeOwn(engine)),
  ]);
  const removed = await Promise.allSettled([...folders].map((path) => removeTree(path)));
  await closeRecord([...ended, ...removed].every(({ status }) => status === 'fulfilled'));
}

/** Counts of the resources removed by a cleanup sweep. */
export interface SweepResult {
  readonly processes: number;
  readonly folders: number;
  readonly containers: number;
}

/**
 * Removes resources left behind by dead processes on this machine. Resources whose owner is alive, unknown or on
 * another machine are never touched. A failed removal is logged instead of thrown, and its record is kept for the next
 * sweep.
 * @param records limits the sweep to these files
 */
export async function sweep(log: (line: string) => void = () => {}, records?: readonly string[]): Promise<SweepResult> {
  const swept = { processes: 0, folders: 0, containers: 0 };
  for (const [path, holdings] of await deadRecords(records)) {
    try {
      swept.processes += await killMarkedOf(holdings);
      for (const process of holdings.processes.values()) if (await killRecordedProcess(process)) swept.processes += 1;
      for (const folder of holdings.folders) {
        await removeTree(folder);
        swept.folders += 1;
      }
      for (const engine of holdings.engines) swept.containers += await sweepIfRunning(engine);
      await rm(path, { force: true });
    } catch (error) {
      log(`Could not clean up the resources listed in ${path}: ${errorMessage(error)}`);
    }
  }
  return swept;
}

/**
 * Removes leftover containers if the container engine is running. If the engine is stopped, there is no need to retry.
 * Its leftovers are removed the next time Distributed Lab starts containers on it.
 */
async function sweepIfRunning(engine: EngineAddress): Promise<number> {
  try {
    return await sweepContainers(engine);
  } catch (error) {
    if (error instanceof HumanError && error.code === 'no-engine') return 0;
    throw error;
  }
}

/** Counts the dead processes that left resources behind, for the Doctor report. */
export async function countStaleRecords(): Promise<number> {
  return (await deadRecords()).length;
}

/** Removes recorded processes, containers and folders: those of this process, and those that dead processes left behind. */
import { rm } from 'node:fs/promises';
import {
  closeRecord,
  deadRecords,
  killMarkedOf,
  ownedResources,
  removeTree,
  watchRecordWith,
} from '../../platform/processes/owned-resources.ts';
import { killRecordedProcess } from '../../platform/processes/process-tree.ts';
import { errorMessage, HumanError } from '../../protocol/errors.ts';
import type { EngineAddress } from '../containers/docker-address.ts';
import { removeOwn, sweepContainers } from '../containers/labels-and-removal.ts';
import { startCleanupWatcher } from './cleanup-watcher.ts';

/** Removes leftovers as soon as this process dies, rather than at the next start. Call it before starting anything. */
export function cleanUpWhenKilled(): void {
  watchRecordWith(startCleanupWatcher);
}

/**
 * Ends whatever this process has recorded and not forgotten: processes (SIGKILL), containers with their networks, folders. For the end of the
 * lab process; safe to call at any time and more than once. Takes no longer than about 10 s, even if the engine is silent.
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

/** What a sweep has ended. */
export interface SweepResult {
  readonly processes: number;
  readonly folders: number;
  readonly containers: number;
}

/**
 * Ends what owners of this machine that are no more have left. What belongs to a living owner, to another machine, or to
 * nobody we know is never touched. Does not throw for what it cannot end; that stays recorded for the next time.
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
      for (const engine of holdings.engines) swept.containers += await sweepIfThere(engine);
      await rm(path, { force: true });
    } catch (error) {
      log(`Could not sweep ${path}: ${errorMessage(error)}`);
    }
  }
  return swept;
}

/** An engine that is not there is swept when containers are next started on it; there is no use in asking every time. */
async function sweepIfThere(engine: EngineAddress): Promise<number> {
  try {
    return await sweepContainers(engine);
  } catch (error) {
    if (error instanceof HumanError && error.code === 'no-engine') return 0;
    throw error;
  }
}

/** How many owners have left something; for the doctor. */
export async function countStaleRecords(): Promise<number> {
  return (await deadRecords()).length;
}

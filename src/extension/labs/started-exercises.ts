import { existsSync } from 'node:fs';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { exerciseFile, exerciseFolder } from '../../common/workspace/exercise-paths.ts';
import { localFolders } from '../settings/current-settings.ts';

/** Returns the labs whose exercise exists in a workspace folder. */
export function labsWithExercise(labs: readonly LabInfo[]): LabInfo[] {
  const folders = localFolders().filter((folder) => existsSync(exerciseFolder(folder)));
  return labs.filter(({ id }) => folders.some((folder) => existsSync(exerciseFile(folder, id))));
}

/** Reads the schedules that break the unsafe code reviews. `node scripts/known-failures.ts` writes them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { incidentsFolder } from '../../common/platform/package-paths.ts';
import type { Schedule } from '../../engine/search/fault-schedule.ts';
import type { Lab } from '../lab.ts';
import { isReview } from '../lookup.ts';

export function knownFailureOf(lab: Lab, client: string, language: string): Schedule | undefined {
  if (!isReview(lab, client)) return undefined;
  const all = JSON.parse(readFileSync(join(incidentsFolder, 'known-failures.json'), 'utf8'));
  return all[`${lab.id}/${client}`]?.[language];
}

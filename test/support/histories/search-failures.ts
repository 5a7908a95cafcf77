/** Loads failures that real fault searches found. Each has the solution's source, the failing run and a passing run. */
import { globSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { root } from '../../../scripts/setup/project-paths.ts';
import { migrateEvents } from '../../../src/common/history/migration/migrate.ts';
import { searchSceneId } from '../../../src/common/protocol/search-scenes.ts';
import { checkResultOf } from '../../../src/course/check-stored-run.ts';
import type { Lab } from '../../../src/course/lab.ts';
import { withSummary } from '../../../src/course/summarize-run.ts';
import { type Diagnosis, diagnose } from '../../../src/engine/diagnosis/diagnose.ts';
import { type ObservedRun, PassingRuns } from '../../../src/engine/diagnosis/passing-runs.ts';
import { labs } from '../../../src/labs/index.ts';

export interface RecordedFailure {
  readonly lab?: Lab | undefined;
  readonly file: string;
  readonly source: string;
  readonly failing: ObservedRun;
  readonly passing: readonly ObservedRun[];
}

/** Has one subfolder per lab. */
export const failuresFolder: string = join(root, 'test', 'fixtures', 'diagnosis');
const files = new Map(
  globSync('*/*.json.br', { cwd: failuresFolder }).map((file) => [basename(file, '.json.br'), file]),
);

export const failureNames: readonly string[] = [...files.keys()].sort();

const migrated = (run: ObservedRun): ObservedRun => ({
  ...run,
  events: migrateEvents(run.events.toSorted((a, b) => a.time - b.time)),
});

/** Checks and explains the run again, because its stored verdict has outdated wording and no subjects. */
export function recordedFailure(name: string): RecordedFailure {
  const file = files.get(name) ?? name;
  const old: RecordedFailure = JSON.parse(brotliDecompressSync(readFileSync(join(failuresFolder, file))).toString());
  const stored = { ...old, failing: migrated(old.failing), passing: old.passing.map(migrated) };
  const lab = labs.find(({ id }) => id === dirname(file));
  if (!lab) throw new Error(`${file} is not in the folder of a lab.`);
  const { events } = stored.failing;
  // A fixture does not name its scene.
  for (const scene of [searchSceneId, ...lab.scenes.map(({ id }) => id)]) {
    const result = checkResultOf(lab, scene, events);
    if (!result || result.name !== stored.failing.verdict.name) continue;
    const { cause: _cause, summary: _summary, ...kept } = stored.failing.verdict;
    const verdict = withSummary(lab.summarize, events, { ...kept, ...result });
    return { ...stored, lab, failing: { ...stored.failing, verdict } };
  }
  return { ...stored, lab };
}

export function diagnosisOf({ lab, file, source, failing, passing }: RecordedFailure): Diagnosis {
  const runs = new PassingRuns();
  for (const run of passing) runs.add(run);
  return diagnose(failing, runs, [file], { source, rules: lab?.rules });
}

/** Loads failures that real fault searches found. Each has the solution's source, the failing run and a passing run. */
import { readFileSync } from 'node:fs';
import { brotliDecompressSync } from 'node:zlib';
import { type Diagnosis, diagnose } from '../../src/engine/diagnosis/diagnose.ts';
import { type ObservedRun, PassingRuns } from '../../src/engine/diagnosis/passing-runs.ts';

export interface RecordedFailure {
  readonly file: string;
  readonly source: string;
  readonly failing: ObservedRun;
  readonly passing: readonly ObservedRun[];
}

export function recordedFailure(name: string): RecordedFailure {
  const file = new URL(`../fixtures/diagnosis/${name}.json.br`, import.meta.url);
  return JSON.parse(brotliDecompressSync(readFileSync(file)).toString());
}

export function diagnosisOf({ file, source, failing, passing }: RecordedFailure): Diagnosis {
  const runs = new PassingRuns();
  for (const run of passing) runs.add(run);
  return diagnose(failing, runs, [file], { source });
}

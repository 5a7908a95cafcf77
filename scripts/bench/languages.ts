/**
 * Measures the time from saving an exercise to the first verdict in each language, and exits with code 1 if Java misses
 * its target. Sends the same requests to a lab process as the editor does. The languages alternate so that they see the
 * same machine load.
 */
import { fork } from 'node:child_process';
import { appendFile, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { labProcessEntry, labsFolder, typesFolder } from '../../src/common/platform/package-paths.ts';
import type { LabInfo } from '../../src/common/protocol/catalogue.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import {
  type ExerciseLanguage,
  exerciseLanguageIds,
  exerciseLanguages,
} from '../../src/common/protocol/exercise-languages.ts';
import { isModule } from '../../src/common/workspace/programming-languages.ts';
import { catalogueOf } from '../../src/course/catalogue.ts';
import { ensureExercise } from '../../src/course/exercises/create-exercise.ts';
import { LabProcess } from '../../src/extension/processes/lab-process.ts';
import { readRunResponse } from '../../src/extension/processes/message-validation.ts';
import { labs } from '../../src/labs/index.ts';
import { exitWithUsage } from '../usage.ts';
import { digits, median, printTable } from './statistics.ts';

/** The highest acceptable ratio of Java's time to TypeScript's. */
const target = 2;
/** Discarded rounds. They download libraries, fill the caches and warm up the compilers. */
const warmUpRounds = 2;

/** Times are in milliseconds. */
interface Sample {
  readonly language: ExerciseLanguage;
  readonly compile: number;
  readonly total: number;
  readonly outcome: string;
}

const usage = 'bench:languages -- [lab…] [--rounds 7]';
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { rounds: { type: 'string', default: '7' } },
});
if (!/^[1-9]\d*$/.test(values.rounds)) exitWithUsage(usage, labs);
const ids = positionals.length > 0 ? positionals : ['redis-lock', 'saga'];
const selected = await catalogueOf(ids.map((id) => labs.find((lab) => lab.id === id) ?? exitWithUsage(usage, labs)));

const workspace = await mkdtemp(join(tmpdir(), 'dlab-bench-'));
// Use the bundled client that ships to users, because running it from source adds the same delay to every language.
const env = { DISTRIBUTED_LAB_CLIENTS: 'built', ...process.env };
const labProcess = new LabProcess(() => fork(labProcessEntry, [], { env, stdio: ['ignore', 'pipe', 'pipe', 'ipc'] }), {
  log: () => {},
});

/** Changes the file so that no cached build matches, then compiles it and runs the scene. */
async function saveAndRun(language: ExerciseLanguage, file: string, scene: string): Promise<Sample> {
  await appendFile(file, `${language === 'python' ? '#' : '//'} ${crypto.randomUUID()}\n`);
  const began = performance.now();
  const code = isModule(file)
    ? {}
    : { program: String(await labProcess.request({ method: 'compile', mine: file, python: { workspace } })) };
  const compile = performance.now() - began;
  const response = await labProcess.request({ method: 'run', scene, client: mine, mine: file, ...code });
  return { language, compile, total: performance.now() - began, outcome: readRunResponse(response).verdict.outcome };
}

async function measure(lab: LabInfo, scene: string): Promise<Sample[]> {
  const sources = { labs: labsFolder, types: typesFolder, language: 'en' } as const;
  await labProcess.request({ method: 'open', lab: lab.id });
  const samples: Sample[] = [];
  for (let round = -warmUpRounds; round < Number(values.rounds); round++) {
    for (const language of exerciseLanguageIds) {
      const { file } = await ensureExercise(workspace, lab, sources, language);
      const sample = await saveAndRun(language, file, scene);
      if (round >= 0) samples.push(sample);
    }
  }
  return samples;
}

/** Prints the medians and returns whether Java met the target. */
function report(samples: readonly Sample[]): boolean {
  const of = (language: ExerciseLanguage): Sample[] => samples.filter((sample) => sample.language === language);
  const time = (language: ExerciseLanguage, part: 'compile' | 'total'): number =>
    median(of(language).map((sample) => sample[part]));
  const ratio = (language: ExerciseLanguage): number => time(language, 'total') / time('typescript', 'total');
  printTable(
    ['Language', 'Compile, ms', 'Total, ms', 'Ratio', 'Outcome'],
    exerciseLanguageIds.map((language) => [
      exerciseLanguages[language].name,
      digits(time(language, 'compile'), 0),
      digits(time(language, 'total'), 0),
      digits(ratio(language), 2),
      [...new Set(of(language).map(({ outcome }) => outcome))].join(', '),
    ]),
  );
  // A program that fails to start reaches a verdict early, so the times are comparable only if the outcomes agree.
  const isComparable = new Set(samples.map(({ outcome }) => outcome)).size === 1;
  if (!isComparable) console.log('  The outcomes differ, so the times are not comparable.');
  else console.log(`  Java ${ratio('java') <= target ? 'meets' : 'misses'} the target of at most ${target}.`);
  return isComparable && ratio('java') <= target;
}

try {
  await labProcess.request({ method: 'configure', settings: { runtime: 'processes' }, workspace });
  for (const lab of selected) {
    const scene = lab.scenes[0]?.id ?? '';
    console.log(`\n${lab.id} ${scene}`);
    if (!report(await measure(lab, scene))) process.exitCode = 1;
  }
} finally {
  await labProcess.dispose();
  await rm(workspace, { recursive: true, force: true });
}

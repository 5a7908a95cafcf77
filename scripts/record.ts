/**
 * Records the histories used by the unit tests, and then writes the golden files. Every scene runs on real servers with
 * every client and sample solution. Recordings that are already up to date are skipped. If a run has an unexpected
 * verdict, the script does not retry the run. Instead, the script prints the path to the history and exits with code 1.
 * Usage: npm run record [-- <lab>…]
 */
import { readFileSync } from 'node:fs';
import type { SessionContext } from '../src/cli/with-lab-session.ts';
import { mine } from '../src/common/protocol/client-ids.ts';
import { isFailure } from '../src/common/verdicts/scene-evidence.ts';
import type { Lab } from '../src/course/lab.ts';
import { withAnswerFile } from '../src/course/verification/sample-answers.ts';
import { labs as all } from '../src/labs/index.ts';
import {
  type Code,
  codesOf,
  isAsClaimed,
  keep,
  keepOnly,
  type Run,
  runsOf,
} from '../test/support/histories/recordings.ts';
import { retryInfrastructureFailures } from '../test/support/labs/infrastructure-retry.ts';
import { historyFolder, withLabs } from '../test/support/labs/with-labs.ts';
import '../test/support/zookeeper-driver.ts';
import { exitWithUsage } from './usage.ts';

const named = process.argv.slice(2);
const labs = all.filter(({ id }) => named.length === 0 || named.includes(id));
if (labs.length < named.length) exitWithUsage('record [-- <lab>…]', all);

const failures: string[] = [];
let runCount = 0;

/**
 * Records the scenes for one client or sample solution, stopping at the first unexpected verdict. Returns the runs to
 * keep.
 */
async function recordCode(bench: SessionContext, lab: Lab, code: Code): Promise<Run[]> {
  for (let run = firstStaleRun(lab, code); run; run = firstStaleRun(lab, code)) {
    if (!(await record(bench, lab, run))) return runsOf(lab, code);
  }
  const runs = runsOf(lab, code);
  if (code.kind !== 'wrong' || runs.at(-1)?.judgement?.outcome !== 'holds') return runs;
  failures.push(`${lab.id}: no scene detects ${code.id}\n    Histories: ${historyFolder}`);
  return [];
}

function firstStaleRun(lab: Lab, code: Code): Run | undefined {
  return runsOf(lab, code).find(({ isCurrent }) => !isCurrent);
}

/** Runs a scene and saves the recording if the verdict is as expected. Returns whether it was saved. */
async function record({ session, signal }: SessionContext, lab: Lab, run: Run): Promise<boolean> {
  const { code, scene } = run;
  const client = code.kind === 'client' ? code.id : mine;
  const { verdict, file, duration } = await withAnswerFile(lab, code.file, (own) =>
    retryInfrastructureFailures(() => session.runInBackground({ scene: scene.id, client, mine: own }, signal)),
  );
  const { outcome, reason = '', name = reason, sentence } = verdict;
  // An incorrect solution may fail by aborting the run. Accept that outcome only if the solution was actually called
  // and caused the abort.
  const wasCalled = readFileSync(file, 'utf8').includes('"type":"invoke"');
  const isExpected = wasCalled && isAsClaimed(run, outcome) && (outcome !== 'aborted' || isFailure(verdict));
  const line = `${lab.id} · ${scene.id} · ${code.id} · ${outcome} ${name} · ${(duration / 1000).toFixed(1)} s`;
  if (isExpected) await keep(lab, run, file);
  else failures.push(`${line}\n    ${sentence.en}\n    History: ${file}`);
  console.log(isExpected ? `✓ ${line}` : `✗ ${failures.at(-1)}`);
  runCount++;
  return isExpected;
}

await withLabs(labs, async (bench) => {
  for (const lab of labs) {
    const codes = codesOf(lab);
    if (codes.some((code) => firstStaleRun(lab, code))) await bench.session.open(lab.id, bench.signal, () => {});
    const runs = await Promise.all(codes.map((code) => recordCode(bench, lab, code)));
    keepOnly(lab, runs.flat());
  }
});
console.log(`\n${runCount} runs in ${Math.round(process.uptime())} s.`);
for (const failure of failures) console.log(`✗ ${failure}`);
if (failures.length > 0) process.exit(1);
await import('./golden.ts');

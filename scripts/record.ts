/**
 * Records the runs that unit tests judge: `npm run record [-- <lab>…]` plays each scene with each client and each kept answer
 * on real servers, but only what is made of something else than when it was recorded; then it writes the golden files.
 * Exit code 1 when code did not come to what is said of it, however often it was played.
 */

import { spawnSync } from 'node:child_process';
import { globSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { asFile } from '../src/authoring/answers.ts';
import { inLaboratory } from '../src/cli/laboratory.ts';
import { catalogueOf } from '../src/engine/catalogue.ts';
import type { Lab } from '../src/engine/lab.ts';
import type { Choice } from '../src/engine/laboratory.ts';
import type { Judged } from '../src/engine/player.ts';
import { labs as all } from '../src/labs/index.ts';
import { mine } from '../src/protocol/catalogue.ts';
import { parseSettings } from '../src/protocol/settings.ts';
import { type Code, codesOf, isAsClaimed, keep, type Run, recordingsOf, runsOf } from '../test/support/recordings.ts';
import { root } from './setup/places.ts';

/** A busy machine can spoil a run: so often it is played before the code is said to be at fault. */
const tries = 5;
/** Why a run may not be judged that says nothing of the code. */
const spoilt = ['service-down', 'cancelled', 'timeout', 'starved', 'observer-disconnected'];

const named = process.argv.slice(2);
const labs = all.filter(({ id }) => named.length === 0 || named.includes(id));
if (labs.length < named.length) {
  process.stderr.write(`usage: npm run record [-- <${all.map(({ id }) => id).join('|')}>…]\n`);
  process.exit(2);
}

const wrong: string[] = [];
let played = 0;

type Play = (choice: Choice) => Promise<Judged>;

/** Plays what is not recorded of a lab, or was made of something else; as much at once as the machine carries. */
async function recordLab(lab: Lab, play: Play): Promise<void> {
  const runs = await Promise.all(codesOf(lab).map((code) => recordCode(lab, code, play)));
  const files = new Set(runs.flat().map(({ file }) => file));
  for (const file of globSync(join(recordingsOf(lab), '**', '*.br'))) if (!files.has(file)) rmSync(file);
}

async function recordCode(lab: Lab, code: Code, play: Play): Promise<Run[]> {
  for (let run = staleOf(lab, code); run; run = staleOf(lab, code)) {
    if (await record(lab, run, play)) continue;
    wrong.push(`${lab.id}: ${code.id} did not come to what is said of it in ${run.scene.id}`);
    break;
  }
  const runs = runsOf(lab, code);
  if (code.kind !== 'wrong' || runs.at(-1)?.judgement?.outcome !== 'holds') return runs;
  wrong.push(`${lab.id}: no scene says that ${code.id} is wrong`);
  // To be played anew the next time.
  return [];
}

function staleOf(lab: Lab, code: Code): Run | undefined {
  return runsOf(lab, code).find(({ isCurrent }) => !isCurrent);
}

/** Plays a run until it comes to what is said of its code. Resolves with whether it did. */
async function record(lab: Lab, run: Run, play: Play): Promise<boolean> {
  const { code, scene } = run;
  const client = code.kind === 'client' ? code.id : mine;
  for (let i = 0; i < tries; i++) {
    const { verdict, file, duration } = await asFile(lab, code.file, (own) =>
      play({ scene: scene.id, client, mine: own }),
    );
    const { outcome, reason = '', name = reason, sentence } = verdict;
    // Where nothing was asked of the code yet, it has shown nothing.
    const begun = readFileSync(file, 'utf8').includes('"type":"invoke"');
    const good = begun && isAsClaimed(run, outcome) && !spoilt.includes(reason);
    if (good) keep(lab, run, file);
    played++;
    const time = `${(duration / 1000).toFixed(1)} s`;
    process.stdout.write(`${good ? '✓' : '…'} ${lab.id} · ${scene.id} · ${code.id} · ${outcome} ${name} · ${time}\n`);
    if (good) return true;
    process.stdout.write(`    ${sentence.en}\n    ${file}\n`);
  }
  return false;
}

const settings = parseSettings({ runtime: 'processes' });
const began = performance.now();
await inLaboratory({ labs, catalogue: await catalogueOf(labs) }, settings, async ({ laboratory, signal }) => {
  for (const lab of labs) {
    if (codesOf(lab).some((code) => staleOf(lab, code))) await laboratory.open(lab.id, signal, () => {});
    await recordLab(lab, (choice) => laboratory.runAside(choice, signal));
  }
});
process.stdout.write(`\n${played} runs in ${Math.round((performance.now() - began) / 1000)} s.\n`);
for (const line of wrong) process.stdout.write(`✗ ${line}\n`);
const golden = spawnSync(process.execPath, [join(root, 'scripts', 'golden.ts')], { stdio: 'inherit' });
process.exit(wrong.length > 0 ? 1 : (golden.status ?? 1));

/**
 * Manages runs recorded against real servers, so that tests can recheck them. Each scene is recorded with the lab's
 * clients and sample solutions. `npm run record` reruns only the recordings whose source code has changed.
 */

import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { brotliCompress, brotliDecompressSync } from 'node:zlib';
import { migrateEvents } from '../../../src/common/history/migration/migrate.ts';
import { parseHistory } from '../../../src/common/history/read.ts';
import { labFixturesFolder, labsFolder } from '../../../src/common/platform/package-paths.ts';
import { isFixClient } from '../../../src/common/protocol/client-ids.ts';
import type { HistoryEvent, Verdict } from '../../../src/common/protocol/history.ts';
import { hardestFirst, isExpected, isInExercise, type Lab, type Scene } from '../../../src/course/lab.ts';
import { readLesson } from '../../../src/course/lessons/read-lesson.ts';
import { findClient, lessonClient } from '../../../src/course/lookup.ts';
import { withSummary } from '../../../src/course/summarize-run.ts';
import { answersOf, sourceOf } from '../../../src/course/verification/sample-answers.ts';
import type { CheckResult } from '../../../src/engine/checkers/core/check-result.ts';
import { labs } from '../../../src/labs/index.ts';
import { sourceDigest } from './source-digest.ts';

// Some recordings run the result of a patch, which is generated when its lesson is read.
await Promise.all(labs.map(readLesson));

type Digests = Readonly<Record<string, string | undefined>>;

/** A client implementation to record runs for. */
export interface Code {
  /** A built-in client ('naive') or a sample solution ('right/hash-holder', 'wrong/fixed-value'). */
  readonly id: string;
  readonly kind: 'client' | 'right' | 'wrong';
  /** Absolute path. */
  readonly file: string;
  /** The scenes to run, in order. An incorrect sample solution runs only until a scene detects its bug. */
  readonly scenes: readonly Scene[];
}

/** A run that has or needs a recording. */
export interface Run {
  readonly code: Code;
  readonly scene: Scene;
  /** Absolute path of the recording. */
  readonly file: string;
  /** Whether a recording exists and matches the current source code. */
  readonly isCurrent: boolean;
  /** The current checker's result with the lab's explanation of a failure, or undefined if there is no recording. */
  readonly judgement?: CheckResult | Verdict;
}

export function codesOf(lab: Lab): Code[] {
  const clients = lab.clients.map(
    ({ id, file }): Code => ({ id, kind: 'client', file: resolve(labsFolder, file), scenes: lab.scenes }),
  );
  const scenes = { right: lab.scenes.filter(isInExercise), wrong: hardestFirst(lab) };
  const answers = answersOf(lab).map((answer) => ({ ...answer, scenes: scenes[answer.kind] }));
  // A scene can run the result of an earlier scene's patch.
  const patched = lab.scenes.flatMap((scene): Code | [] => {
    const id = lessonClient(lab, scene.id);
    const file = isFixClient(id) && resolve(labsFolder, findClient(lab, id).file);
    return file ? { id, kind: 'client', file, scenes: [scene] } : [];
  });
  return [...clients, ...patched, ...answers];
}

/** Returns the folder that contains a lab's recordings. */
export function recordingsOf(lab: Lab): string {
  return join(labFixturesFolder, lab.id, 'recorded');
}

/**
 * Returns one run of `code` per scene. If `code` is an incorrect sample solution, the list stops after the first run
 * that does not pass.
 */
export function runsOf(lab: Lab, code: Code): Run[] {
  const runs = code.scenes.map((scene) => runOf(lab, code, scene));
  const last = code.kind === 'wrong' ? runs.findIndex(({ judgement }) => judgement?.outcome !== 'holds') : -1;
  return last === -1 ? runs : runs.slice(0, last + 1);
}

function runOf(lab: Lab, code: Code, scene: Scene): Run {
  const file = join(recordingsOf(lab), code.id, `${scene.id}.jsonl.br`);
  if (!existsSync(file)) return { code, scene, file, isCurrent: false };
  // Recordings are validated when they are saved.
  const [, ...lines] = brotliDecompressSync(readFileSync(file)).toString().trimEnd().split('\n');
  const events = migrateEvents(
    lines.map((line) => JSON.parse(line) as HistoryEvent).sort((a, b) => a.time - b.time || a.index - b.index),
  );
  const last = events.findLast((event) => event.type === 'verdict');
  // Do not check an aborted run, because its history is incomplete.
  const before = events.filter(({ type }) => type !== 'verdict');
  const checked = last?.outcome === 'aborted' ? last : scene.check(before);
  const result = checked.outcome === 'violated' ? withSummary(lab.summarize, before, checked) : checked;
  const isCurrent = digestsOf(lab)[keyOf({ code, scene })] === digestOf(lab, code, scene);
  return { code, scene, file, isCurrent, judgement: result };
}

/** Returns whether an outcome is expected. An incorrect sample solution does not have to fail every scene. */
export function isAsClaimed({ code, scene }: Run, outcome: Verdict['outcome'] | undefined): boolean {
  if (code.kind === 'client') return outcome !== undefined && isExpected(scene, { client: code.id }, outcome);
  return outcome === 'holds' || (code.kind === 'wrong' && (outcome === 'violated' || outcome === 'aborted'));
}

/**
 * Saves a history as a run's recording, with a digest of the source code.
 * @throws HumanError if the history is invalid.
 */
export async function keep(lab: Lab, { code, scene, file }: Run, history: string): Promise<void> {
  const content = readFileSync(history, 'utf8');
  parseHistory(content, history);
  mkdirSync(dirname(file), { recursive: true });
  // Compression can take over 100 ms, and this thread also relays the traffic of the runs still in progress.
  writeFileSync(file, await promisify(brotliCompress)(content));
  saveDigests(lab, { ...digestsOf(lab), [keyOf({ code, scene })]: digestOf(lab, code, scene) });
}

/** Deletes the lab's recordings that belong to none of `runs`, and their digests. */
export function keepOnly(lab: Lab, runs: readonly Run[]): void {
  const files = new Set(runs.map(({ file }) => file));
  for (const file of globSync(join(recordingsOf(lab), '**', '*.br'))) if (!files.has(file)) rmSync(file);
  const saved = digestsOf(lab);
  saveDigests(lab, Object.fromEntries(runs.map(keyOf).map((key) => [key, saved[key]])));
}

/** The digests have their own file, so that changing how they are computed rewrites no recording. */
const digestFile = (lab: Lab): string => join(recordingsOf(lab), 'digests.json');
const keyOf = ({ code, scene }: Pick<Run, 'code' | 'scene'>): string => `${code.id}/${scene.id}`;

function digestsOf(lab: Lab): Digests {
  return existsSync(digestFile(lab)) ? JSON.parse(readFileSync(digestFile(lab), 'utf8')) : {};
}

function saveDigests(lab: Lab, digests: Digests): void {
  writeFileSync(digestFile(lab), `${JSON.stringify(digests, Object.keys(digests).sort(), 2)}\n`);
}

/** Returns a digest of the code under test, the lab's scene definitions and the lab's own processes. */
function digestOf(lab: Lab, { file }: Code, { processes }: Scene): string {
  const own = processes.flatMap((process) => (process.file === undefined ? [] : [resolve(labsFolder, process.file)]));
  return sourceDigest([join(labsFolder, lab.id, 'lab.ts'), ...own, file], (one) => sourceOf(lab, one));
}

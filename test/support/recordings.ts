/**
 * Runs that were recorded on real servers, to be judged again and again: each scene of a lab with each of its clients and
 * with the answers that are kept for it. `npm run record` plays them, and only those anew that are made of something else.
 */

import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { brotliCompress, brotliDecompressSync } from 'node:zlib';
import type { CheckResult } from '../../src/checkers/core/check-result.ts';
import { hardestFirst, isInExercise, type Lab, type Scene } from '../../src/course/lab.ts';
import { answersOf, sourceOf } from '../../src/course/verification/sample-answers.ts';
import { parseHistory } from '../../src/history/read.ts';
import { labFixturesFolder, labsFolder } from '../../src/platform/package-paths.ts';
import type { HistoryEvent, Verdict } from '../../src/protocol/history.ts';

/** Code whose runs are recorded. */
export interface Code {
  /** A client of the lab ('naive'), or an answer ('right/hash-holder', 'wrong/fixed-value'). */
  readonly id: string;
  readonly kind: 'client' | 'right' | 'wrong';
  /** Absolute path. */
  readonly file: string;
  /** What it is played in, in this order; a wrong answer only until a scene says so. */
  readonly scenes: readonly Scene[];
}

/** A run that is recorded, or is to be. */
export interface Run {
  readonly code: Code;
  readonly scene: Scene;
  /** Absolute path of the recording. */
  readonly file: string;
  /** Whether it was recorded, and of what there is now. */
  readonly isCurrent: boolean;
  /** What the judges of today say of it; absent: there is no recording. */
  readonly judgement?: CheckResult | Verdict;
}

export function codesOf(lab: Lab): Code[] {
  const clients = lab.clients.map(
    ({ id, file }): Code => ({ id, kind: 'client', file: resolve(labsFolder, file), scenes: lab.scenes }),
  );
  const scenes = { right: lab.scenes.filter(isInExercise), wrong: hardestFirst(lab) };
  const answers = answersOf(lab).map((answer) => ({ ...answer, scenes: scenes[answer.kind] }));
  return [...clients, ...answers];
}

/** Where the recordings of a lab are. */
export function recordingsOf(lab: Lab): string {
  return join(labFixturesFolder, lab.id, 'recorded');
}

/** The runs of a code: of a wrong answer those until a scene says so. */
export function runsOf(lab: Lab, code: Code): Run[] {
  const runs = code.scenes.map((scene) => runOf(lab, code, scene));
  const last = code.kind === 'wrong' ? runs.findIndex(({ judgement }) => judgement?.outcome !== 'holds') : -1;
  return last === -1 ? runs : runs.slice(0, last + 1);
}

function runOf(lab: Lab, code: Code, scene: Scene): Run {
  const file = join(recordingsOf(lab), code.id, `${scene.id}.jsonl.br`);
  if (!existsSync(file)) return { code, scene, file, isCurrent: false };
  // It was checked when it was kept.
  const [header, ...lines] = brotliDecompressSync(readFileSync(file)).toString().trimEnd().split('\n');
  const { digest } = JSON.parse(header ?? '');
  const events = lines
    .map((line) => JSON.parse(line) as HistoryEvent)
    .sort((a, b) => a.time - b.time || a.index - b.index);
  const last = events.findLast((event) => event.type === 'verdict');
  // A run that did not come to its end says nothing by what is missing.
  const result = last?.outcome === 'aborted' ? last : scene.check(events.filter(({ type }) => type !== 'verdict'));
  return { code, scene, file, isCurrent: digest === digestOf(lab, code, scene), judgement: result };
}

/** Whether a run came to what is said of its code; that of a wrong answer may hold as long as another does not. */
export function isAsClaimed({ code, scene }: Run, outcome: Verdict['outcome'] | undefined): boolean {
  if (code.kind === 'client') return outcome === scene.expect[code.id];
  return outcome === 'holds' || (code.kind === 'wrong' && (outcome === 'violated' || outcome === 'aborted'));
}

/** Keeps a history as a run's recording, with a digest in its header of all that it was made of. @throws HumanError when it cannot be read */
export async function keep(lab: Lab, { code, scene, file }: Run, history: string): Promise<void> {
  const content = readFileSync(history, 'utf8');
  parseHistory(content, history);
  const [header = '', ...events] = content.split('\n');
  const told = JSON.stringify({ ...JSON.parse(header), digest: digestOf(lab, code, scene) });
  mkdirSync(dirname(file), { recursive: true });
  // Compression can take over 100 ms, and this thread also relays the traffic of the runs still in progress.
  writeFileSync(file, await promisify(brotliCompress)([told, ...events].join('\n')));
}

/** A digest of the code that runs, and of the lab's files that play the scene: its steps, and the processes that are the lab's. */
function digestOf(lab: Lab, { file }: Code, { processes }: Scene): string {
  const own = processes.flatMap((process) => (process.file === undefined ? [] : [resolve(labsFolder, process.file)]));
  const hash = createHash('sha256');
  for (const entry of new Set([join(labsFolder, lab.id, 'lab.ts'), ...own, file])) {
    for (const part of withImports(lab, entry)) hash.update(codeIn(lab, part));
  }
  return hash.digest('hex').slice(0, 16);
}

/** A file and the lab, workload and pattern files that it imports, except checkers and searches, which do not affect a run. */
function withImports(lab: Lab, file: string, found = new Set<string>()): ReadonlySet<string> {
  found.add(file);
  for (const [, path = ''] of codeIn(lab, file).matchAll(/\b(?:import|export) (?!type )[^;']*from '(\.[^']+)'/g)) {
    const next = join(dirname(file), path);
    const isOwned = /[/\\]src[/\\](labs|patterns|workloads)[/\\]/.test(next);
    if (isOwned && !found.has(next) && !/\/(check-result|lab-search)\.ts'/.test(codeIn(lab, next)))
      withImports(lab, next, found);
  }
  return found;
}

const string = /'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`/.source;
const comments = new RegExp(`(${string})|//.*|/\\*[\\s\\S]*?\\*/`, 'g');
/** What people read, in two languages. */
const texts = new RegExp(`\\btext\\(\\s*(?:${string}),\\s*(?:${string}),?\\s*\\)`, 'g');
const position = /^ {2}position: \d+,$/m;
const sources = new Map<string, string>();

/** What is in a file, without comments, layout, words for people and a lab's place in the course. */
function codeIn(lab: Lab, file: string): string {
  const known = sources.get(file);
  if (known !== undefined) return known;
  const code = sourceOf(lab, file)
    .replace(comments, '$1')
    .replace(texts, 'text()')
    .replace(position, '')
    .replace(/\s+/g, ' ');
  sources.set(file, code);
  return code;
}

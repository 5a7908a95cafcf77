/** Completes a verdict with the lab's explanation and the diagnosis, so that every view shows the same report and line. */

import { relative, sep } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { readUserFileSync } from '../common/platform/files/size-limits.ts';
import { decodeSource } from '../common/platform/files/text-encoding.ts';
import { labsFolder } from '../common/platform/package-paths.ts';
import { mine } from '../common/protocol/client-ids.ts';
import { redactEvent } from '../common/redaction/events.ts';
import { runModelOf } from '../common/run-model/run-model.ts';
import type { Replays } from '../common/verdicts/diagnosis.ts';
import { isFailure } from '../common/verdicts/scene-evidence.ts';
import { sourceLinesOf } from '../engine/checkers/core/blame.ts';
import { diagnose } from '../engine/diagnosis/diagnose.ts';
import { ownLine } from '../engine/diagnosis/evidence.ts';
import { type ObservedRun, PassingRuns } from '../engine/diagnosis/passing-runs.ts';
import { SourceIndex } from '../engine/diagnosis/source-index.ts';
import type { Lab, Scene } from './lab.ts';
import type { Code } from './lookup.ts';
import { withSummary } from './summarize-run.ts';
import { withCallers } from './supplied-helpers.ts';

/** What a fault search knows about a failure beyond the history of one run. */
export interface SearchEvidence {
  readonly passing: PassingRuns;
  readonly replays: Replays;
  /** The failing run that the search found. */
  readonly original: ObservedRun;
}

/** Adds the summary, the diagnosis, and either the blamed command's call stack or the definition of a blamed operation. */
export function explainVerdict<Run extends ObservedRun>(
  lab: Pick<Lab, 'summarize' | 'rules'>,
  recorded: Run,
  scene: Pick<Scene, 'processes'>,
  code: Code,
  search?: SearchEvidence,
): Run['verdict'] {
  const explained = { ...recorded, verdict: withSummary(lab.summarize, recorded.events, recorded.verdict) };
  const run = code.id === mine && isFailure(recorded.verdict) ? atOwnLines(explained, code) : explained;
  // A search explains a verdict again and may blame another line. Advice is stored only as part of a diagnosis.
  const { stack: _stack, advice: _advice, ...verdict } = diagnosed(lab, run, scene, code, search);
  const { guilty, line } = verdict;
  const blamed = run.events.find((event) => event.type === 'invoke' && event.op === guilty);
  if (blamed?.type !== 'invoke') return verdict;
  if (line) {
    const isAtLine = blamed.line?.file === line.file && blamed.line.line === line.line;
    return isAtLine && blamed.stack ? { ...verdict, stack: blamed.stack } : verdict;
  }
  const isTested = scene.processes.some(({ name, file }) => name === blamed.process && file === undefined);
  if (!isTested || blamed.service !== undefined) return verdict;
  const source = sourceText(code.id === mine ? code : { source: code.source ?? code.file });
  const definition = new SourceIndex(fileOf(code), source ?? '').definitionOf(blamed.operation);
  return definition ? { ...verdict, line: definition } : verdict;
}

/** Moves the lines of commands, and of the verdict that cites them, out of the helpers that the exercise supplied. */
function atOwnLines<Run extends ObservedRun>(run: Run, code: Code): Run {
  const events = withCallers(run.events, fileOf(code), sourceText(code));
  const { guilty, operations, places, line } = run.verdict;
  const [before, after] = [run.events, events].map((all) => runModelOf(all).operations.get(guilty ?? -1)?.line);
  const moved = {
    ...(places && { places: sourceLinesOf(events, operations) }),
    ...(line && isDeepStrictEqual(line, before) && { line: after }),
  };
  return { ...run, events, verdict: { ...run.verdict, ...moved } };
}

/** Returns the code's path as histories write it. */
function fileOf(code: Code): string {
  const path = code.source ?? code.file;
  return (path.startsWith(labsFolder + sep) ? relative(labsFolder, path) : path).replaceAll(sep, '/');
}

/**
 * Returns the verdict unchanged unless it is a failure of the learner's code, or one that a search found in a lab's own client. A scene that is
 * meant to fail has its own explanation.
 */
function diagnosed<Run extends ObservedRun>(
  { rules }: Pick<Lab, 'rules'>,
  run: Run,
  scene: Pick<Scene, 'processes'>,
  code: Code,
  search?: SearchEvidence,
): Run['verdict'] {
  const { verdict } = run;
  if ((code.id !== mine && !(search && code.file.startsWith(labsFolder + sep))) || !isFailure(verdict)) return verdict;
  const files = [fileOf(code)];
  const places = verdict.places?.filter(({ line }) => ownLine(line, files));
  if (verdict.expected) return { ...verdict, places, line: ownLine(verdict.line, files) };
  // Redact first, because a secret that the diagnosis has truncated can no longer be recognized.
  const events = run.events.map((event) => redactEvent(event));
  const { line, guilty, ...diagnosis } = diagnose({ ...run, events }, search?.passing ?? new PassingRuns(), files, {
    source: sourceText(code),
    processes: scene.processes.filter(({ file }) => file === undefined).map(({ name }) => name),
    original: search?.original,
    rules,
  });
  return {
    ...verdict,
    places,
    line,
    guilty,
    diagnosis: { ...diagnosis, replays: search?.replays ?? { of: 0, failed: 0 } },
  };
}

/** Returns undefined for a binary, or for a file that is too large or was deleted during the run. */
function sourceText({ source }: Pick<Code, 'source'>): string | undefined {
  try {
    const content = source && decodeSource(readUserFileSync(source));
    return content?.includes('\0') ? undefined : content;
  } catch {
    return undefined;
  }
}

/** Loads recorded runs as the panel receives them, with the current verdict text and summary. */

import { globSync } from 'node:fs';
import type { History, Verdict } from '../../../src/common/protocol/history.ts';
import type { Lab } from '../../../src/course/lab.ts';
import { rechecked } from './recheck-recording.ts';
import { recordingsOf } from './recordings.ts';

export interface SummarizedRun {
  /** The recording's name, such as 'saga/naive/late-step' or 'saga/wrong/money-first/taken-back'. */
  readonly name: string;
  /** Whether one of the lab's own clients ran, as opposed to a sample solution. */
  readonly isBuiltIn: boolean;
  readonly run: History;
  readonly verdict: Verdict;
}

/** Returns every recorded run of a lab, including the runs of sample solutions. */
export function summarizedRuns(lab: Lab): SummarizedRun[] {
  return globSync('**/*.jsonl.br', { cwd: recordingsOf(lab) })
    .map((file) => `${lab.id}/${file.replaceAll('\\', '/').replace('.jsonl.br', '')}`)
    .sort()
    .map((name) => ({ name, isBuiltIn: name.split('/').length === 3, ...rechecked(lab, name) }));
}

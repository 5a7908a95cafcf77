/** Chooses the event that is selected when a finished run opens. */
import { isAppRun } from '../../src/common/course/service-lab-info.ts';
import type { SourceLine } from '../../src/common/protocol/history.ts';
import type { RunModel } from '../model/run-model.ts';
import { sequenceOf } from '../sequence/model/sequence.ts';
import { decisiveRow } from '../sequence/visible-rows.ts';
import { storyOf } from '../story/story.ts';

export interface Selection {
  /** The playhead time in nanoseconds. */
  readonly time: number;
  readonly line: SourceLine | undefined;
}

/** Selects the event that did or prevented the damage. A failed run shows the blamed line, which may have run earlier. */
export function openingSelection(model: RunModel, hasSequence: boolean): Selection {
  const { summary, interval, outcome, line } = model.verdict ?? {};
  const row = hasSequence ? decisiveRow(sequenceOf(model)) : undefined;
  if (row && (row.role !== 'cause' || isAppRun(model))) return { time: row.time, line: line ?? row.line };
  const decisive = model.eventAt(summary?.decisive)?.time;
  const steps = storyOf(model);
  const step = steps.find(({ isDecisive }) => isDecisive);
  const violation = outcome === 'violated' ? interval?.to : undefined;
  return { time: step?.seen ?? decisive ?? steps.at(-1)?.seen ?? violation ?? model.end, line };
}

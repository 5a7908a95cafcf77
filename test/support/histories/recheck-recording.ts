import type { History, Verdict } from '../../../src/common/protocol/history.ts';
import type { Lab } from '../../../src/course/lab.ts';
import { findScene } from '../../../src/course/lookup.ts';
import { withSummary } from '../../../src/course/summarize-run.ts';
import { recorded } from './read-recording.ts';

/** Loads a recorded run and recomputes its verdict, because the stored verdict may have outdated wording. */
export function rechecked(lab: Lab, name: string): { readonly run: History; readonly verdict: Verdict } {
  const { header, events } = recorded(name);
  const stored = events.findLast((event) => event.type === 'verdict');
  if (!stored) throw new Error(`The recording ${name} has no verdict.`);
  const before = events.filter((event) => event !== stored);
  // An aborted run cannot be checked, because its history is incomplete.
  if (stored.outcome === 'aborted') return { run: { header, events }, verdict: stored };
  const { summary: _summary, cause: _cause, ...kept } = stored;
  const verdict = withSummary(lab.summarize, before, { ...kept, ...findScene(lab, header.scene).check(before) });
  return { run: { header, events: [...before, verdict] }, verdict };
}

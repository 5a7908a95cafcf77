/** Decides how a run's result is introduced in the panel, the editor, shared pages, the CLI and JUnit reports. */
import type { Verdict } from '../protocol/history.ts';
import type { Text } from '../text/text.ts';

export type VerdictText = Pick<Verdict, 'sentence' | 'cause' | 'summary'>;

/** Returns the result in the lab's own terms, or the checker's sentence if the run has no summary. */
export function headlineOf({ summary, sentence }: VerdictText): Text {
  return summary?.consequence ?? sentence;
}

/** Returns the lines that follow the headline in plain text: the flaw in a lucky pass, and the checker's report. */
export function detailLines(verdict: VerdictText): Text[] {
  const { summary, sentence, cause } = verdict;
  return [summary?.lucky ? summary.explanation : undefined, sentence, cause].flatMap((line) =>
    line && line.en !== headlineOf(verdict).en ? line : [],
  );
}

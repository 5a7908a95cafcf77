/** Decides how a run's result is introduced in the panel, the editor, shared pages, the CLI and JUnit reports. */
import type { Verdict } from '../protocol/history.ts';
import type { Text } from '../text/text.ts';

export type VerdictText = Pick<Verdict, 'outcome' | 'sentence' | 'cause' | 'summary' | 'omittedEvents'>;

/** Returns the result in the lab's own terms, or the checker's sentence if the run has no summary. */
export function headlineOf({ summary, sentence }: Pick<VerdictText, 'summary' | 'sentence'>): Text {
  return summary?.consequence ?? sentence;
}

/** Returns why a run failed, or what protected it. */
export function explanationOf(verdict: VerdictText): Text | undefined {
  const { outcome, summary, cause, omittedEvents } = verdict;
  // The cause ends with the notice about omitted events, which the summary lacks.
  const explanation = omittedEvents && outcome !== 'holds' ? cause : (summary?.explanation ?? cause);
  return explanation?.en === headlineOf(verdict).en ? undefined : explanation;
}

/** Returns the parts of the checker's own report that the headline and the explanation do not repeat. */
export function checkerReportOf(verdict: VerdictText): Text[] {
  const { outcome, sentence, cause } = verdict;
  const shown = `${headlineOf(verdict).en} ${explanationOf(verdict)?.en}`;
  // An older history can store a second wording of a failure's cause.
  return [sentence, outcome === 'holds' ? cause : undefined].flatMap((part) =>
    !part || shown.includes(part.en) ? [] : part,
  );
}

/** Returns the lines that follow the headline in plain text. The flaw in a lucky pass comes first. */
export function detailLines(verdict: VerdictText): Text[] {
  const [report, explanation = []] = [checkerReportOf(verdict), explanationOf(verdict)];
  return verdict.summary?.lucky ? [explanation, report].flat() : [report, explanation].flat();
}

/** The results of Break My Service. */
import * as v from 'valibot';
import { type Text, text } from '../../text/text.ts';
import { callStack, sourceLine, verdict } from '../history.ts';
import { warningNames } from '../inspector/records.ts';
import { lesson } from '../lesson.ts';
import { searchResult } from '../search-result.ts';
import { bilingual } from '../text-schema.ts';
import { appCase } from './cases.ts';

/** The warnings that fail a run unless the service file allows them. All others are advice. */
export const observedFailures = [
  '5xx',
  'no-response',
  'message-stuck',
  'consumer-lost',
  'transaction-left-open',
  'not-recovered',
] as const;
export const isObservedFailure = (name: string): boolean => observedFailures.some((one) => one === name);
export const appWarningNames = [...warningNames, 'process-exited', ...observedFailures] as const;

export const appWarning = v.object({
  name: v.picklist(appWarningNames),
  message: bilingual,
  line: v.optional(sourceLine),
  stack: v.optional(callStack),
  lesson: v.optional(lesson),
});
export type AppWarning = v.InferOutput<typeof appWarning>;

const common = {
  scenario: v.string(),
  warnings: v.array(appWarning),
  /** The absolute path of the history to show: the failing run if there is one, and otherwise a passing run. */
  history: v.string(),
  /** Set if the failure is that of a regression test with `knownFailure`. */
  isKnown: v.optional(v.literal(true)),
};

/** The result of searching one scenario. */
export const appSearchResult = v.object({
  ...common,
  /** If the search found a failure, `search.verdict.finding` has the evidence. */
  search: searchResult,
  /** `cases[i][j]` replays `search.places[i].trials[j]`. */
  cases: v.array(v.array(appCase)),
  /** What the user can do to test more, or to resolve the result. */
  notes: v.array(bilingual),
  /** The absolute path of the regression test that was saved for the failure. */
  test: v.optional(v.string()),
  /** Set if the search was canceled, so the result is partial. */
  interrupted: v.optional(v.literal(true)),
  /** Set on the partial result that precedes the crashes. The scenario's next result replaces it. */
  awaitsCrashes: v.optional(v.literal(true)),
});
export type AppSearchResult = v.InferOutput<typeof appSearchResult>;

export const isUnconfirmed = ({ search }: AppSearchResult): boolean =>
  search.found && !!search.verdict.finding?.unconfirmed;

/** The result of replaying a regression test or a fault case. It passed only if `verdict.outcome` is 'holds'. */
export const appReplayResult = v.object({
  ...common,
  verdict,
  ms: v.number(),
  notes: v.optional(v.array(bilingual)),
});
export type AppReplayResult = v.InferOutput<typeof appReplayResult>;

export function untestedScenarios(names: readonly string[]): Text {
  return text(
    `Scenarios not tested because of an error or a cancellation: ${names.join(', ')}.`,
    `以下场景因出错或取消而未测试：${names.join('、')}。`,
  );
}

/** Turns a concluded search into its result. */

import { type AppSearchResult, isObservedFailure } from '../../common/protocol/app/results.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import { withoutFailures } from '../../common/protocol/injection-results.ts';
import { text } from '../../common/text/text.ts';
import type { ConcludedSearch } from '../search/findings.ts';

/** @param history the path of the saved run */
export function searchResultOf(search: ConcludedSearch, verdict: Verdict, history: string): AppSearchResult {
  const { evidence, original, seed, tries, ms, places, cases, gaps, unconfirmed } = search;
  const { planned, violation, injected } = evidence.run;
  const forbidden = violation?.kind === 'failOn' ? violation.invariant : '';
  const result = {
    scenario: planned.scenario,
    // A warning that is the failure appears once.
    warnings: search.warnings.filter(({ name }) => name !== forbidden),
    notes: [...search.notes],
    history,
    cases,
    ...(search.isInterrupted && { interrupted: true as const }),
  };
  const common = { seed, tries, ms, places };
  if (!original) {
    const doubts = unconfirmed.length > 0 ? { unconfirmed: [...unconfirmed], places: withoutFailures(places) } : {};
    const untried = gaps.length > 0 ? { untriedSituations: [...gaps] } : {};
    return { ...result, search: { found: false, ...common, ...untried, ...doubts } };
  }
  if (isObservedFailure(forbidden))
    result.notes.push(
      text(
        `If this is intended, add "allow": ["${forbidden}"].`,
        `如果这是预期行为，请添加 "allow": ["${forbidden}"]。`,
      ),
    );
  return {
    ...result,
    search: {
      found: true,
      ...common,
      schedule: [...original],
      shrunk: injected.map(({ description }) => description),
      faults: injected.map(({ fault: { fault, ...point }, step: { command } }) => ({
        kind: fault,
        target: point.callee ? point.server : command.connection.client.id,
        command: command.statement.label,
        ...point,
      })),
      playbacks: evidence.replays,
      verdict,
      file: history,
    },
  };
}

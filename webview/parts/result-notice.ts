/** Notices for a verdict that does not reflect the state of the learner's current code. */
import { html, nothing, type TemplateResult } from 'lit';
import {
  failureRemains,
  isCurrentFailure,
  isStale,
  otherFileOf,
  resultOfRun,
} from '../../src/common/course/exercise-results.ts';
import { mine } from '../../src/common/protocol/client-ids.ts';
import { faultCaseSceneId, searchSceneId } from '../../src/common/protocol/search-scenes.ts';
import { type Frame, localize } from '../state/frame.ts';
import { resultStrings as strings } from '../strings/exercise.ts';
import { link } from './links.ts';

/** Says that the displayed run is stale, or that it passed although the same code has a known failure. */
export function resultNotice(frame: Frame): TemplateResult | typeof nothing {
  const { model, view, exercise } = frame;
  if (view.app?.stale.run) return html`<div class="result-notice stale">${localize(frame, strings.staleService)}</div>`;
  const result = model && resultOfRun(view.results, model.header.run);
  if (result?.client !== mine) return nothing;
  if (isStale(result, exercise)) {
    const file = otherFileOf(result, exercise);
    const reason = result.revision ? strings.staleRun : strings.unknownCode;
    return html`<div class="result-notice stale">${localize(frame, file ? strings.otherFile(file) : reason)}</div>`;
  }
  if (model?.verdict?.outcome !== 'holds') return nothing;
  const failed = [result.scene, searchSceneId].find((scene) => isCurrentFailure(exercise?.results?.[scene]));
  return failed === undefined ? nothing : failureNotice(frame, failed);
}

/** Returns the scene whose saved run shows the current code's failure in a scene or the fault search. */
export function sceneOfFailure({ view, exercise }: Frame, failed: string): string | undefined {
  return (failed === searchSceneId ? [failed, faultCaseSceneId] : [failed]).find((id) =>
    view.results.some((result) => result.scene === id && result.failure && !isStale(result, exercise)),
  );
}

/** Reports the current code's failure, with a link to the run if it is available. */
function failureNotice(frame: Frame, failed: string): TemplateResult {
  const { view, act } = frame;
  const isSearch = failed === searchSceneId;
  const scene = sceneOfFailure(frame, failed);
  const label = localize(frame, strings.showFailure);
  return html`<div class="result-notice failure">${localize(frame, isSearch ? strings.searchFailed : failureRemains)}
    ${scene && view.phase !== 'running' ? link(label, label, () => act.post({ type: 'failure', scene })) : nothing}</div>`;
}

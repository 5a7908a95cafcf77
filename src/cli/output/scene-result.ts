/** Formats the result of a scene. */

import type { Verdict } from '../../common/protocol/history.ts';
import { text } from '../../common/text/text.ts';
import { stackText } from '../../common/verdicts/call-stack.ts';
import { headlineOf } from '../../common/verdicts/headline.ts';
import { isInconclusiveFromLoad, isUntested, loadCaveat } from '../../common/verdicts/scene-evidence.ts';
import type { SavedRun } from '../../course/session/run-presenter.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import type { Result } from './collect-results.ts';
import { indented, verbatim } from './output.ts';
import { explanationLines, verdictJson, verdictSigns, verdictStatus } from './verdict.ts';

const untestedSign = '–';

export function incompleteJson({ incomplete }: Pick<Verdict, 'incomplete'>): object {
  return incomplete ? { incomplete: { ...incomplete, note: incomplete.note[language] } } : {};
}

/** Returns how to present a verdict. A scene is undecided if its fault was not injected, or a busy machine spoiled it. */
export function sceneMarks(
  verdict: Pick<Verdict, 'outcome' | 'expected' | 'incomplete' | 'reason' | 'name' | 'busy'>,
): {
  sign: string;
  status: Result['status'];
  note: string | undefined;
} {
  const { outcome, expected, incomplete } = verdict;
  if (isInconclusiveFromLoad(verdict))
    return { sign: verdictSigns.unknown, status: 'undecided', note: loadCaveat[language] };
  return {
    sign: isUntested(verdict) ? untestedSign : verdictSigns[outcome],
    status: isUntested(verdict) && expected ? 'undecided' : verdictStatus(verdict),
    note: incomplete?.note[language],
  };
}

interface SceneSubject {
  readonly lab: string;
  readonly scene: string;
  readonly client: string;
  readonly runtime: string;
  /** The file that `--html` wrote. */
  readonly page: string | undefined;
}

export function formatScene(subject: SceneSubject, { verdict, file, duration }: SavedRun): Result {
  const { expected, places = [] } = verdict;
  const { sign, status, note } = sceneMarks(verdict);
  const name = `${subject.scene} · ${subject.client}`;
  const message = headlineOf(verdict)[language];
  const inconclusive = isInconclusiveFromLoad(verdict);
  const remark = expected || inconclusive ? '' : text('  (not the expected result)', '  （与预期不符）')[language];
  const [blamed, ...others] = new Set([verdict, ...places].map(({ line }) => line && `${line.file}:${line.line}`));
  const sources = [blamed, ...stackText({ stack: verdict.stack }).map((frame) => `  ${frame}`), ...others];
  return {
    suite: subject.lab,
    name,
    status,
    message: (isUntested(verdict) && note) || message,
    ms: duration,
    json: {
      ...subject,
      ...verdictJson(verdict),
      ...incompleteJson(verdict),
      expected,
      ...(inconclusive ? { inconclusive } : {}),
      ...(places.length > 0 ? { places } : {}),
      duration,
      history: file,
    },
    lines: [
      `${sign} ${name} · ${(duration / 1000).toFixed(1)} s${remark}`,
      ...indented(message, ...explanationLines(verdict), note, ...[...sources, file, subject.page].map(verbatim)),
    ],
  };
}

/** Highlights and annotates the line that caused a failure in the learner's file, and lists it in the Problems view. */
import * as vscode from 'vscode';
import { isCurrentFailure, isStale, resultOfRun } from '../../common/course/exercise-results.ts';
import { withoutAdvice } from '../../common/verdicts/diagnosis.ts';
import type { WindowSession } from '../labs/window-session.ts';
import { blamedLineOf } from './blamed-line.ts';
import { LineProblems } from './line-problems.ts';

export function registerVerdictDiagnostics(session: WindowSession): vscode.Disposable {
  const problems = new LineProblems('distributed-lab');
  /** The ID of the run whose verdict was last processed. */
  let run: string | undefined;
  /** The revision of the code that the diagnostic was reported for. */
  let revision: string | undefined;
  const follow = async (): Promise<void> => {
    const { header, verdict } = session;
    if (!header) {
      run = undefined;
      return problems.clear();
    }
    const progress = session.progressOf(header.lab);
    const result = resultOfRun(session.state.results, header.run);
    if (!verdict || !result || header.run === run) return;
    // A run of edited code is not marked unless the edit is undone, because its line numbers may no longer match.
    if (isStale(result, progress)) return;
    run = header.run;
    // The advice would give the answer away.
    const mark = blamedLineOf(header, { ...verdict, diagnosis: withoutAdvice(verdict.diagnosis) });
    // A run that passes does not clear a failure of the same code.
    const hasFailure = Object.values(progress?.results ?? {}).some(isCurrentFailure);
    if (!mark && hasFailure && revision === progress?.revision) return;
    revision = result.revision;
    problems.clear();
    if (mark) await problems.add([mark]);
  };
  return vscode.Disposable.from(problems, { dispose: session.onChange(() => void follow()) });
}

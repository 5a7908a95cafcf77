/** Attributes a run or fault search to the revision of the learner's code that it tested. Loaded on demand. */
import * as vscode from 'vscode';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import type { SearchResult } from '../../common/protocol/search-result.ts';
import { isFailure } from '../../common/verdicts/scene-evidence.ts';
import type { LabProgress } from '../../course/exercises/progress.ts';
import { readRevision } from '../../course/exercises/revision.ts';
import { withSearch, withVerdict } from '../../course/exercises/revision-results.ts';
import { onSourceChange, unsavedText } from '../exercises/source-changes.ts';
import { showingErrors } from '../ui/notifications.ts';
import type { Host } from './host.ts';

export interface Attempt extends Disposable {
  /** The absolute path of the learner's file. */
  readonly file: string;
  readonly revision: string;
  recordRun(scene: string, verdict: Verdict, debugged: boolean): Promise<void>;
  recordSearch(result: SearchResult): Promise<void>;
}

/**
 * Saves the learner's code and notes its revision. Nothing is recorded if different code is saved during the attempt,
 * because clients load the files when they start and may have run either version.
 * @throws HumanError if the exercise is unavailable (for example, 'untrusted-workspace' or 'no-folder').
 */
export async function beginAttempt({ exercises, progress, panel, log }: Host, lab: LabInfo): Promise<Attempt> {
  const file = (await exercises.ensure(lab)).fsPath;
  await exercises.saveForRun((await readRevision(file, unsavedText)).files);
  const { id: revision, files } = await readRevision(file);
  let overwritten = false;
  let hasManualFault = false;
  const checkFiles = async (): Promise<void> => {
    if ((await readRevision(file)).id !== revision) overwritten = true;
  };
  const listeners = vscode.Disposable.from(
    onSourceChange((path) => {
      if (files.has(path) && !overwritten) void checkFiles();
    }),
    panel.onMessage(({ type }) => {
      hasManualFault ||= type === 'fault';
    }),
  );
  const record = async (change: (before: LabProgress) => LabProgress): Promise<void> => {
    await checkFiles();
    if (!overwritten) await showingErrors(log, () => progress.change(lab, change));
  };
  return {
    file,
    revision,
    async recordRun(scene, verdict, debugged) {
      // A breakpoint or a manual fault can break correct code, for example by outlasting a lease.
      if ((debugged || hasManualFault) && isFailure(verdict)) return;
      await record((before) => withVerdict(before, revision, scene, verdict));
    },
    recordSearch: (result) => record((before) => withSearch(before, revision, result)),
    [Symbol.dispose]: () => listeners.dispose(),
  };
}

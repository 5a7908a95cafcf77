/** The learner's moves in the open challenge. They outlast a window reload and a restart of the servers. */
import * as vscode from 'vscode';
import { reviewIn } from '../../common/course/code-reviews.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { SavedSchedule } from '../../common/protocol/step/schedule.ts';
import type { WindowSession } from '../labs/window-session.ts';

export interface Play extends Omit<SavedSchedule, 'format'> {
  /** Whether the moves were made on other code. They stay unchanged until the next move, so no code can lose them. */
  readonly adapt?: boolean;
  /** Whether the moves ended the run on the code that they were made on. Other code then runs to its end too. */
  readonly ended?: boolean;
  /** Where the moves came from, unless they are the learner's own. */
  readonly origin?: 'solution' | 'file' | undefined;
  /** The revision of the learner's code that the moves last ran on. */
  readonly revision?: string | undefined;
}

export const playKey = 'stepMode';

export function hasChallenge(lab: LabInfo, { challenge, found }: Pick<Play, 'challenge' | 'found'>): boolean {
  return found !== undefined || (lab.challenges ?? []).some(({ id }) => id === challenge);
}

/** Returns moves on a review's code only if that client is `selected`, so that the lab's lesson never continues with it. */
export function savedPlay(storage: vscode.Memento, lab: LabInfo, selected?: string): Play | undefined {
  const play = storage.get<Play>(playKey);
  const client = play?.client;
  const canRun = client === mine ? vscode.workspace.isTrusted : client === selected || !reviewIn(lab, client);
  return play?.lab === lab.id && hasChallenge(lab, play) && canRun ? play : undefined;
}

/** Returns a function that unsubscribes. */
export function forgetPlayOnLeaving(session: WindowSession, storage: vscode.Memento): () => void {
  return session.onChange(() => {
    const { lab, page } = session.state;
    if (lab && page !== 'challenge' && storage.get(playKey)) void storage.update(playKey, undefined);
  });
}

/** Records what the panel shows, so that a reload returns to it. */
import type * as vscode from 'vscode';
import type { Interview } from '../../common/protocol/panel-messages.ts';
import type { RunSelection } from '../../common/protocol/panel-state.ts';
import type { PracticePage } from '../../common/protocol/practice.ts';
import type { LabPanel } from '../panel/lab-panel.ts';
import type { SavedResults } from './saved-results.ts';
import type { WindowSession } from './window-session.ts';

interface Place {
  readonly lab?: string | undefined;
  readonly chosen?: RunSelection;
  readonly practice?: PracticePage['reopening'];
  readonly interview?: Interview | null;
}

/** Stands in for VS Code's `workspaceState`, which loses the latest changes in a reload. */
export function savedState(file: SavedResults<unknown>, onError: (error: Error) => void): vscode.Memento {
  const values = { ...file.read(() => true) };
  return {
    keys: () => Object.keys(values),
    get: <T>(key: string) => values[key]?.[0] as T,
    async update(key: string, value: unknown): Promise<void> {
      if (JSON.stringify(value) === JSON.stringify(values[key]?.[0])) return;
      values[key] = value === undefined ? [] : [value];
      await file.write(values).catch(onError);
    },
  };
}

export const savedPlace = (state: vscode.Memento): Place => state.get('place') ?? {};

export function savePlace(state: vscode.Memento, session: WindowSession, panel: LabPanel): void {
  const { client } = panel.replayed?.view ?? session.state;
  const practice = panel.practice?.client === client ? panel.practice.reopening : undefined;
  const place: Place = { lab: session.state.lab?.id, chosen: session.chosen, practice, interview: panel.interview };
  // A new window has neither until it has restored them.
  if (place.lab || practice) void state.update('place', place);
}

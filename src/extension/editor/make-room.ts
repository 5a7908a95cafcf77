import * as vscode from 'vscode';

/** Each side bar closes if the editor area is narrower than this number of pixels. */
const sideBars = [
  { close: 'workbench.action.closeSidebar', below: 1400 },
  { close: 'workbench.action.closeAuxiliaryBar', below: 1100 },
] as const;

interface EditorLayout {
  /** 0 if the outermost groups are columns. */
  readonly orientation: number;
  readonly groups: readonly { readonly size?: number }[];
}

/** Closes the side bars if the window is too narrow for them, the code and the panel. Call it after showing the panel. */
export async function makeRoomForLesson(): Promise<void> {
  for (const { close, below } of sideBars) {
    const { orientation, groups } = await vscode.commands.executeCommand<EditorLayout>('vscode.getEditorLayout');
    const width = groups.reduce((sum, { size = 0 }) => sum + size, 0);
    if (orientation === 0 && width < below) await vscode.commands.executeCommand(close);
  }
}

/** In which language we speak: labs, guides, panel, verdicts, exercises. Menus and commands are the editor's, and follow it. */
import * as vscode from 'vscode';
import type { Language } from '../../protocol/text.ts';
import { languageOf } from '../../protocol/text.ts';
import { section } from '../manifest-ids.ts';

/** The language of the setting, else that of the editor. */
export function displayLanguage(): Language {
  const chosen = vscode.workspace.getConfiguration(section).get<string>('language', 'auto');
  return languageOf(chosen === 'auto' ? vscode.env.language : chosen);
}

/** Calls `changed` when the person chooses another. */
export function onLanguageChange(changed: () => void): vscode.Disposable {
  return vscode.workspace.onDidChangeConfiguration((event) => {
    if (event.affectsConfiguration(`${section}.language`)) changed();
  });
}

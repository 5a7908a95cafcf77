/**
 * The display language for labs, guides, panels, verdicts and exercises. Menus and commands follow VS Code's language.
 */
import * as vscode from 'vscode';
import { type Language, languageOf } from '../../common/text/text.ts';
import { section } from '../manifest-ids.ts';

/** Returns the configured language, or VS Code's language if the setting is `auto`. */
export function displayLanguage(): Language {
  const chosen = vscode.workspace.getConfiguration(section).get<string>('language', 'auto');
  return languageOf(chosen === 'auto' ? vscode.env.language : chosen);
}

/** Calls `changed` when the language setting changes. */
export function onLanguageChange(changed: () => void): vscode.Disposable {
  return vscode.workspace.onDidChangeConfiguration((event) => {
    if (event.affectsConfiguration(`${section}.language`)) changed();
  });
}

/** Where a line is after the person has typed. */
import type * as vscode from 'vscode';

/** @returns undefined when the line itself was edited: it is no longer the one that was run */
export function lineAfter(
  line: number,
  changes: readonly vscode.TextDocumentContentChangeEvent[],
  document: vscode.TextDocument,
): number | undefined {
  let at: number | undefined = line;
  // From the last to the first, as they are told: those before do not move those behind.
  for (const change of changes) at = at === undefined ? undefined : afterEdit(at, editOf(change, document));
  return at;
}

function editOf({ range, text }: vscode.TextDocumentContentChangeEvent, document: vscode.TextDocument): Edit {
  const { start, end } = range;
  const behind = range.isEmpty && /^[\r\n]/.test(text) && document.lineAt(start.line).text.length === start.character;
  const whole = start.character === 0 && end.character === 0 && (text === '' || /[\r\n]$/.test(text));
  return { from: start.line, to: end.line, lines: text.split(/\r\n|\r|\n/).length, below: behind, above: whole };
}

/** An edit: lines `from` to `to` (from 0, both included) have become `lines` lines. */
export interface Edit {
  readonly from: number;
  readonly to: number;
  /** Whether it leaves line `from` as it was: new lines put behind its end. */
  readonly below: boolean;
  /** Whether it leaves line `to` as it was: whole lines put in or taken out before it. */
  readonly above: boolean;
  readonly lines: number;
}

/** Where line `line` (from 0) is after an edit; nothing when the edit has changed it. */
export function afterEdit(line: number, { from, to, lines, below, above }: Edit): number | undefined {
  if (line < from || (line === from && below)) return line;
  if (line > to || (line === to && above)) return line + lines - (to - from + 1);
  return undefined;
}

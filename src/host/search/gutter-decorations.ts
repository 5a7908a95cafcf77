/** The map of a search over the learner's code: what was tried at each line that sends a command, and what came of it. */
import * as vscode from 'vscode';
import type { SourceLine } from '../../protocol/history.ts';
import { describePoint, describePrecondition, type PointResult } from '../../protocol/injection-results.ts';
import { caseLabels, type PublishedCaseName } from '../../protocol/published-faults.ts';
import { lineAfter } from '../editor/line-tracking.ts';
import { commands } from '../manifest-ids.ts';
import { localize } from '../ui/notifications.ts';
import { type LineResult, type NumberedPoint, resultsByLine } from './line-results.ts';

/** A link of the list: which trial to play. */
export interface FaultCaseLink {
  readonly place: number;
  readonly trial: PublishedCaseName;
}

export class SearchDecorations implements vscode.Disposable {
  readonly #signs: Readonly<Record<LineResult['state'], vscode.TextEditorDecorationType>> = {
    held: vscode.window.createTextEditorDecorationType({
      gutterIconPath: sign('M4 8.5 7 11.5 12.5 5', '#2ea043'),
    }),
    open: vscode.window.createTextEditorDecorationType({
      gutterIconPath: sign('M5 8 h1 M8 8 h1 M11 8 h1', '#8b949e'),
    }),
    broke: vscode.window.createTextEditorDecorationType({
      gutterIconPath: sign('M4.5 4.5 11.5 11.5 M11.5 4.5 4.5 11.5', '#e5484d'),
      overviewRulerColor: new vscode.ThemeColor('editorOverviewRuler.errorForeground'),
      overviewRulerLane: vscode.OverviewRulerLane.Left,
      after: { color: new vscode.ThemeColor('editorError.foreground'), fontStyle: 'italic', margin: '0 0 0 2em' },
    }),
  };
  readonly #disposables: vscode.Disposable;
  #file: vscode.Uri | undefined;
  #marks: readonly LineResult[] = [];

  constructor() {
    this.#disposables = vscode.Disposable.from(
      ...Object.values(this.#signs),
      vscode.workspace.onDidChangeTextDocument((change) => this.#edited(change)),
      vscode.window.onDidChangeVisibleTextEditors(() => this.#paint()),
    );
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  /** Takes the place of what was shown before. @param file the learner's, an absolute path */
  show(file: string, places: readonly PointResult[], blamed?: SourceLine): void {
    this.#file = vscode.Uri.file(file);
    this.#marks = resultsByLine(file, places, blamed);
    this.#paint();
  }

  /** A line that was edited is not the one that was tried; one that was moved takes its mark along. */
  #edited({ document, contentChanges }: vscode.TextDocumentChangeEvent): void {
    if (contentChanges.length === 0 || document.uri.toString() !== this.#file?.toString()) return;
    this.#marks = this.#marks.flatMap((mark) => {
      const line = lineAfter(mark.line, contentChanges, document);
      return line === undefined || line >= document.lineCount ? [] : [{ ...mark, line }];
    });
    this.#paint();
  }

  #paint(): void {
    for (const editor of vscode.window.visibleTextEditors) {
      const { document } = editor;
      const isOwned = document.uri.toString() === this.#file?.toString();
      const marks = isOwned ? this.#marks.filter(({ line }) => line < document.lineCount) : [];
      for (const [state, type] of Object.entries(this.#signs)) {
        const marked = marks.filter((mark) => mark.state === state);
        editor.setDecorations(
          type,
          marked.map((mark) => decorationOf(mark, document)),
        );
      }
    }
  }
}

function decorationOf({ line, places, short }: LineResult, document: vscode.TextDocument): vscode.DecorationOptions {
  const { range, firstNonWhitespaceCharacterIndex: character } = document.lineAt(line);
  return {
    range: range.with({ start: range.start.with({ character }) }),
    hoverMessage: places.map(listOf),
    ...(short ? { renderOptions: { after: { contentText: `← ${localize(short)}` } } } : {}),
  };
}

const signs = {
  holds: '$(pass)',
  broke: '<span style="color:var(--vscode-errorForeground);">$(error)</span>',
  unknown: '$(question)',
  untried: '$(circle-outline)',
  unreached: '$(dash)',
} as const;

/** What was tried at a place; what was played can be played again, in sight. */
function listOf({ place, process, trials, behind, ...where }: NumberedPoint): vscode.MarkdownString {
  const list = new vscode.MarkdownString('', true);
  // Sentences are text, whatever is in them; links lead to this one command.
  list.isTrusted = { enabledCommands: [commands.watchTrial] };
  list
    .appendMarkdown('**')
    .appendText(`${process} · ${localize(describePoint(where))}`)
    .appendMarkdown('**\n\n');
  if (behind) list.appendText(localize(describePrecondition(behind))).appendMarkdown('\n\n');
  for (const { name, outcome, sentence } of trials) {
    const link: FaultCaseLink = { place, trial: name };
    const uri = `command:${commands.watchTrial}?${encodeURIComponent(JSON.stringify(link))}`;
    list.appendMarkdown(`${signs[outcome]} [${localize(caseLabels[name])}](${uri})`);
    if (sentence) list.appendText(` → ${localize(sentence)}`);
    list.appendMarkdown('  \n');
  }
  // appendText joins words by spaces that do not break, and a long sentence would break inside a word.
  list.value = list.value.replace(/(&nbsp;)+/g, ' ');
  return list;
}

/** A sign for the margin, drawn as one line. */
function sign(path: string, colour: string): vscode.Uri {
  const stroke = `fill="none" stroke="${colour}" stroke-width="2" stroke-linecap="round" stroke-linejoin="round"`;
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><path ${stroke} d="${path}"/></svg>`;
  return vscode.Uri.parse(`data:image/svg+xml;base64,${Buffer.from(svg).toString('base64')}`);
}

/**
 * Annotates each line of the user's code that sends a command with the fault cases tested there and their outcomes.
 */
import * as vscode from 'vscode';
import { staleLabel } from '../../common/course/exercise-results.ts';
import { caseLabels, type PublishedCaseName } from '../../common/faults/published-faults.ts';
import type { SourceLine } from '../../common/protocol/history.ts';
import { describePoint, describePrecondition, type PointResult } from '../../common/protocol/injection-results.ts';
import { lineAfter } from '../editor/line-tracking.ts';
import { commands } from '../manifest-ids.ts';
import { localize } from '../ui/notifications.ts';
import { type LineResult, type NumberedPoint, resultsByLine } from './line-results.ts';

/** The argument of a hover link, which identifies the fault case to replay. */
export interface FaultCaseLink {
  readonly place: number;
  readonly trial: PublishedCaseName;
  /** The case's position at its injection point, where several cases can have the same name. */
  readonly index: number;
}

export class SearchDecorations implements vscode.Disposable {
  readonly #signs: Readonly<Record<LineResult['state'] | 'stale', vscode.TextEditorDecorationType>> = {
    stale: vscode.window.createTextEditorDecorationType({
      gutterIconPath: gutterIcon('M8 2.5 a5.5 5.5 0 1 0 .01 0 M8 5.5 V8 H10', '#8b949e'),
    }),
    held: vscode.window.createTextEditorDecorationType({
      gutterIconPath: gutterIcon('M4 8.5 7 11.5 12.5 5', '#2ea043'),
    }),
    open: vscode.window.createTextEditorDecorationType({
      gutterIconPath: gutterIcon('M5 8 h1 M8 8 h1 M11 8 h1', '#8b949e'),
    }),
    broke: vscode.window.createTextEditorDecorationType({
      gutterIconPath: gutterIcon('M4.5 4.5 11.5 11.5 M11.5 4.5 4.5 11.5', '#e5484d'),
      overviewRulerColor: new vscode.ThemeColor('editorOverviewRuler.errorForeground'),
      overviewRulerLane: vscode.OverviewRulerLane.Left,
      after: { color: new vscode.ThemeColor('editorError.foreground'), fontStyle: 'italic', margin: '0 0 0 2em' },
    }),
  };
  readonly #disposables: vscode.Disposable;
  readonly #replayCommand: string;
  /** The markers of each file, by URI. */
  #marks = new Map<string, readonly LineResult[]>();
  #isStale = false;

  /** @param replayCommand the command that receives a {@link FaultCaseLink} */
  constructor(replayCommand: string = commands.watchTrial) {
    this.#replayCommand = replayCommand;
    this.#disposables = vscode.Disposable.from(
      ...Object.values(this.#signs),
      vscode.workspace.onDidChangeTextDocument((change) => this.#edited(change)),
      vscode.window.onDidChangeVisibleTextEditors(() => this.#paint()),
    );
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  /**
   * Replaces the displayed search results.
   * @param files the absolute paths of the files to annotate
   */
  show(files: readonly string[], places: readonly PointResult[], ...blamed: (SourceLine | undefined)[]): void {
    this.#marks = new Map(
      files.map((file) => [vscode.Uri.file(file).toString(), resultsByLine(file, places, ...blamed)]),
    );
    this.#isStale = false;
    this.#paint();
  }

  /** Stale marks are gray, because they describe other code. */
  setStale(isStale: boolean): void {
    if (isStale === this.#isStale) return;
    this.#isStale = isStale;
    this.#paint();
  }

  /** @param line a zero-based line number */
  hasMarker(file: vscode.Uri, line: number): boolean {
    return this.#marks.get(file.toString())?.some((mark) => mark.line === line) ?? false;
  }

  /** Moves each marker along with its line, or removes it if the line itself was edited. */
  #edited({ document, contentChanges }: vscode.TextDocumentChangeEvent): void {
    const marks = this.#marks.get(document.uri.toString());
    if (contentChanges.length === 0 || !marks) return;
    const moved = marks.flatMap((mark) => {
      const line = lineAfter(mark.line, contentChanges, document);
      return line === undefined || line >= document.lineCount ? [] : [{ ...mark, line }];
    });
    this.#marks.set(document.uri.toString(), moved);
    this.#paint();
  }

  #paint(): void {
    for (const editor of vscode.window.visibleTextEditors) {
      const { document } = editor;
      const marks = this.#marks.get(document.uri.toString())?.filter(({ line }) => line < document.lineCount) ?? [];
      for (const [state, type] of Object.entries(this.#signs)) {
        const marked = marks.filter((mark) => (this.#isStale ? 'stale' : mark.state) === state);
        editor.setDecorations(
          type,
          marked.map((mark) => decorationOf(mark, document, this.#replayCommand, this.#isStale)),
        );
      }
    }
  }
}

/** Returns the range of a zero-based line, without its indentation. */
export function codeRange(document: vscode.TextDocument, line: number): vscode.Range {
  const { range, firstNonWhitespaceCharacterIndex: character } = document.lineAt(line);
  return range.with({ start: range.start.with({ character }) });
}

function decorationOf(
  { line, places, short }: LineResult,
  document: vscode.TextDocument,
  command: string,
  isStale: boolean,
): vscode.DecorationOptions {
  return {
    range: codeRange(document, line),
    hoverMessage: [
      ...(isStale ? [`(${localize(staleLabel)})`] : []),
      ...places.map((place) => hoverFor(place, command)),
    ],
    ...(short && !isStale ? { renderOptions: { after: { contentText: `← ${localize(short)}` } } } : {}),
  };
}

const signs = {
  holds: '$(pass)',
  broke: '<span style="color:var(--vscode-errorForeground);">$(error)</span>',
  unknown: '$(question)',
  untried: '$(circle-outline)',
  unreached: '$(dash)',
} as const;

/** Builds the hover for an injection point, with a link to replay each fault case. */
function hoverFor({ place, process, trials, behind, ...where }: NumberedPoint, command: string): vscode.MarkdownString {
  const list = new vscode.MarkdownString('', true);
  // Allow links to run only the replay command. Verdicts are appended as plain text, so they cannot add links.
  list.isTrusted = { enabledCommands: [command] };
  list
    .appendMarkdown('**')
    .appendText(`${process} · ${localize(describePoint(where))}`)
    .appendMarkdown('**\n\n');
  if (behind) list.appendText(localize(describePrecondition(behind))).appendMarkdown('\n\n');
  for (const [index, { name, outcome, sentence }] of trials.entries()) {
    const link: FaultCaseLink = { place, trial: name, index };
    const uri = `command:${command}?${encodeURIComponent(JSON.stringify(link))}`;
    list.appendMarkdown(`${signs[outcome]} [${localize(caseLabels[name])}](${uri})`);
    if (sentence) list.appendText(` → ${localize(sentence)}`);
    list.appendMarkdown('  \n');
  }
  // appendText uses nonbreaking spaces, which would make long sentences wrap in the middle of a word.
  list.value = list.value.replace(/(&nbsp;)+/g, ' ');
  return list;
}

/** Creates a gutter icon from a single SVG path. */
export function gutterIcon(path: string, color: string): vscode.Uri {
  const stroke = `fill="none" stroke="${color}" stroke-width="2" stroke-linecap="round" stroke-linejoin="round"`;
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><path ${stroke} d="${path}"/></svg>`;
  return vscode.Uri.parse(`data:image/svg+xml;base64,${Buffer.from(svg).toString('base64')}`);
}

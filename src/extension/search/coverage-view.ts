/** Shows the lines that the last fault search did not execute, in the editor's gutter and in the panel. */
import * as vscode from 'vscode';
import { type GapKind, gapKinds, gapLabels, incompleteCoverage } from '../../common/protocol/code-coverage.ts';
import type { SearchCoverage } from '../../common/protocol/panel-messages.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { LabPanel } from '../panel/lab-panel.ts';
import { onLanguageChange } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import { codeRange, gutterIcon, type SearchDecorations } from './gutter-decorations.ts';

const explanations: Readonly<Record<GapKind, Text>> = {
  unexecuted: text(
    'No run of the fault search executed this line, so the search could not find a bug here.',
    '故障搜索的所有运行都没有执行到这一行，因此搜索无法发现这里的错误。',
  ),
  partial: text(
    'This line has a branch or callback that no run of the fault search executed.',
    '这一行中有分支或回调在故障搜索的所有运行中都没有执行过。',
  ),
};

/** The marks are diamonds, so that they do not resemble breakpoints or the results at injection points. */
const diamond = 'M8 3 13 8 8 13 3 8Z';
const leftHalf = 'M7.5 4V12 M5.7 6V10';

export class CoverageView implements vscode.Disposable {
  readonly #types = {
    unexecuted: gutterMark(diamond),
    partial: gutterMark(`${diamond} ${leftHalf}`),
    // A line has room for only one gutter icon, so a line that already has one is underlined and labeled instead.
    label: vscode.window.createTextEditorDecorationType({
      borderColor: new vscode.ThemeColor('editorWarning.foreground'),
      borderStyle: 'none none dashed',
      borderWidth: '1px',
      after: { color: new vscode.ThemeColor('editorWarning.foreground'), fontStyle: 'italic', margin: '0 0 0 2em' },
    }),
  };
  readonly #panel: LabPanel;
  readonly #faultMap: SearchDecorations;
  readonly #disposables: vscode.Disposable;
  /** The paths of the files that were edited since the search began. */
  readonly #edited = new Set<string>();
  #coverage: SearchCoverage | null = null;

  constructor(panel: LabPanel, faultMap: SearchDecorations) {
    this.#panel = panel;
    this.#faultMap = faultMap;
    this.#disposables = vscode.Disposable.from(
      ...Object.values(this.#types),
      vscode.workspace.onDidChangeTextDocument(({ document, contentChanges }) => {
        if (contentChanges.length === 0 || document.uri.scheme !== 'file') return;
        this.#edited.add(document.uri.fsPath);
        if (this.#isStale(this.#coverage)) this.show(null);
      }),
      vscode.window.onDidChangeVisibleTextEditors(() => this.#paint()),
      onLanguageChange(() => this.#paint()),
    );
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  /** Clears the previous search's coverage. Call this method after saving the code for a new search. */
  beginSearch(): void {
    this.#edited.clear();
    for (const { uri, isDirty } of vscode.workspace.textDocuments) if (isDirty) this.#edited.add(uri.fsPath);
    this.show(null);
  }

  /** Shows nothing if the code was edited during the search, because the line numbers may no longer match. */
  show(coverage: SearchCoverage | null): void {
    this.#coverage = this.#isStale(coverage) ? null : coverage;
    this.#paint();
    this.#panel.send({ type: 'coverage', coverage: this.#coverage });
  }

  #isStale(coverage: SearchCoverage | null): boolean {
    return coverage?.report.files.some(({ file }) => this.#edited.has(file)) ?? false;
  }

  #paint(): void {
    for (const editor of vscode.window.visibleTextEditors) {
      const marks = this.#marksIn(editor.document);
      for (const [name, type] of Object.entries(this.#types)) {
        const ofType = marks.filter((mark) => mark.type === name);
        editor.setDecorations(type, ofType);
      }
    }
  }

  #marksIn(document: vscode.TextDocument): (vscode.DecorationOptions & { type: GapKind | 'label' })[] {
    const { uri, lineCount } = document;
    const gaps = this.#coverage?.report.files.find(({ file }) => uri.scheme === 'file' && file === uri.fsPath);
    if (!gaps) return [];
    const caveat = this.#coverage?.complete ? [] : [localize(incompleteCoverage)];
    return gapKinds.flatMap((kind) => {
      const label = localize(gapLabels[kind]);
      const hoverMessage = new vscode.MarkdownString(
        [`**${label}**`, localize(explanations[kind]), ...caveat].join('\n\n'),
      );
      const labeled = { type: 'label', renderOptions: { after: { contentText: `◇ ${label}` } } } as const;
      return gaps[kind]
        .filter((line) => line <= lineCount)
        .map((line) => ({
          range: codeRange(document, line - 1),
          hoverMessage,
          ...(this.#faultMap.hasMarker(uri, line - 1) ? labeled : { type: kind }),
        }));
    });
  }
}

function gutterMark(path: string): vscode.TextEditorDecorationType {
  return vscode.window.createTextEditorDecorationType({
    light: { gutterIconPath: gutterIcon(path, '#9a6700') },
    dark: { gutterIconPath: gutterIcon(path, '#d29922') },
    overviewRulerColor: new vscode.ThemeColor('editorOverviewRuler.warningForeground'),
    overviewRulerLane: vscode.OverviewRulerLane.Left,
  });
}

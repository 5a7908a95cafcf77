/** Marks each process's next source line with the process's name. */
import * as vscode from 'vscode';
import { type Move, parseMove } from '../../common/protocol/step/moves.ts';
import type { StepState } from '../../common/protocol/step/step-state.ts';
import { text } from '../../common/text/text.ts';
import { locationOf } from '../editor/document-viewer.ts';
import { localize } from '../ui/notifications.ts';

/** New labels make VS Code restyle the window, which must not delay the panel's update. */
const paintDelayMs = 50;

interface Mark {
  readonly process: string;
  readonly blocked: boolean;
  readonly location: vscode.Location;
}

export class NextLineMarks {
  readonly #line = vscode.window.createTextEditorDecorationType({
    isWholeLine: true,
    backgroundColor: new vscode.ThemeColor('editor.stackFrameHighlightBackground'),
    overviewRulerColor: new vscode.ThemeColor('debugIcon.breakpointCurrentStackframeForeground'),
  });
  // The names precede the code, because the end of a long line may be out of view.
  readonly #names = vscode.window.createTextEditorDecorationType({
    before: {
      color: new vscode.ThemeColor('badge.foreground'),
      backgroundColor: new vscode.ThemeColor('badge.background'),
      fontWeight: 'bold',
    },
  });
  #marks: Mark[] = [];
  #lastMove: Move | undefined;

  constructor() {
    vscode.window.onDidChangeVisibleTextEditors(() => this.#paint());
    vscode.workspace.onDidChangeTextDocument(({ document }) => {
      if (this.#marksIn(document).length > 0) this.#paint();
    });
  }

  set(step: StepState | undefined, mine: string | null): void {
    this.#lastMove = parseMove(step?.played.at(-1)?.move ?? '');
    this.#marks = (step && !step.end ? step.actors : []).flatMap(({ process, steps }) =>
      steps.flatMap(({ line, status }) => {
        try {
          return line ? { process, blocked: status === 'blocked', location: locationOf(line, mine) } : [];
        } catch {
          // The line is in a library outside the workspace.
          return [];
        }
      }),
    );
    setTimeout(() => this.#paint(), paintDelayMs);
  }

  /** The line to keep in view, preferably that of the process that moved last. */
  get current(): vscode.Location | undefined {
    const { target = '', nth = 1 } = this.#lastMove ?? {};
    const own = this.#marks.filter(({ process }) => process === target.split('>')[0]);
    return (own[nth - 1] ?? own[0] ?? this.#marks[0])?.location;
  }

  #marksIn({ uri, lineCount }: vscode.TextDocument): Mark[] {
    return this.#marks.filter(
      ({ location }) => location.uri.toString() === uri.toString() && location.range.start.line < lineCount,
    );
  }

  #paint(): void {
    for (const editor of vscode.window.visibleTextEditors) {
      const { document } = editor;
      // Line numbers refer to the saved file.
      const byLine = Map.groupBy(
        document.isDirty ? [] : this.#marksIn(document),
        ({ location }) => location.range.start.line,
      );
      const names = Array.from(byLine, ([line, marks]) => {
        const column = document.lineAt(line).firstNonWhitespaceCharacterIndex;
        const contentText = `\u00a0${[...new Set(marks.map(labelOf))].join(', ')}\u00a0`;
        // The names cover the indentation, so that the code moves as little as possible.
        const margin = `0 1ch 0 -${Math.min(column, contentText.length + 1)}ch`;
        return {
          range: new vscode.Range(line, column, line, column),
          renderOptions: { before: { contentText, margin } },
        };
      });
      editor.setDecorations(
        this.#line,
        names.map(({ range }) => range),
      );
      editor.setDecorations(this.#names, names);
    }
  }
}

function labelOf({ process, blocked }: Mark): string {
  return blocked ? localize(text(`${process} (blocked)`, `${process}（阻塞）`)) : process;
}

/** Shows the source line of the panel's selected event, and the lesson's marks. It never moves the focus or the cursor. */
import * as vscode from 'vscode';
import type { Marks } from '../../common/protocol/lab-lesson.ts';
import type { FromPanel } from '../../common/protocol/panel-messages.ts';
import { text } from '../../common/text/text.ts';
import type { WindowSession } from '../labs/window-session.ts';
import { panelType, scheme } from '../manifest-ids.ts';
import type { LabPanel } from '../panel/lab-panel.ts';
import { localize } from '../ui/notifications.ts';
import { type DocumentViewer, locationOf } from './document-viewer.ts';

type Request = Extract<FromPanel, { type: 'follow' }>;

const outdated = text(
  'The code has changed since this run. Run the scene again to see its source lines.',
  '代码在本次运行后已修改。请重新运行场景以定位源码行。',
);

/** The number of lines that fit in the editor at a window height of 720 pixels, once long lines wrap. */
const visibleLines = 20;

export class SourceFollower {
  readonly #viewer: DocumentViewer;
  readonly #session: WindowSession;
  readonly #panel: LabPanel;
  #latest: Request | undefined;
  /** The file that was last opened in a regular tab because the user has disabled preview tabs. */
  #temporary: vscode.Uri | undefined;

  constructor(viewer: DocumentViewer, session: WindowSession, panel: LabPanel) {
    this.#viewer = viewer;
    this.#session = session;
    this.#panel = panel;
  }

  /** Highlights a line. If requests arrive faster than editors can open, only the latest one is applied. */
  follow(request: Request): Promise<void> {
    this.#latest = request;
    return this.#viewer.enqueue(async () => {
      if (request !== this.#latest) return;
      // A stored run can refer to files that were deleted or that exist only on another machine.
      const location = await this.#locate(request).catch(() => undefined);
      if (request !== this.#latest) return;
      const marked = request.marks ? locationsOf(request.marks) : [];
      this.#viewer.marks.set(marked, request.marks?.areAdded);
      this.#viewer.highlight.set(location);
      const target = (request.by === 'run' && spanOf(marked, location)) || location;
      if (target) await this.#reveal(target, request.by);
    });
  }

  /** Scrolls to a line without highlighting it. */
  reveal(location: vscode.Location): Promise<void> {
    // Lab code that the user has closed stays closed.
    return this.#viewer.enqueue(() => this.#reveal(location, location.uri.scheme === scheme ? 'run' : 'user'));
  }

  /** Returns undefined if the line number may no longer match the file. */
  async #locate({ line, by }: Request): Promise<vscode.Location | undefined> {
    if (!line) return undefined;
    const location = locationOf(line, this.#session.state.mine);
    const document = await vscode.workspace.openTextDocument(location.uri);
    if (!(await this.#changedSinceRun(document))) return line.line <= document.lineCount ? location : undefined;
    if (by === 'user') vscode.window.setStatusBarMessage(localize(outdated), 5_000);
    return undefined;
  }

  async #changedSinceRun({ uri, isDirty }: vscode.TextDocument): Promise<boolean> {
    const header = this.#panel.replayed?.view.run?.header ?? this.#session.header;
    if (uri.scheme === scheme || !header) return false;
    return isDirty || (await vscode.workspace.fs.stat(uri)).mtime > Date.parse(header.startedAt);
  }

  async #reveal({ uri, range }: vscode.Location, by: Request['by']): Promise<void> {
    // A run can end while the user is typing or reading, so it may scroll or replace only read-only lab code.
    if (by === 'run' && uri.scheme !== scheme) return;
    const column = columnBesidePanel();
    const mayOpen = by === 'user' || uriIn(groupIn(column)?.activeTab)?.scheme === scheme;
    const visible = vscode.window.visibleTextEditors.find(
      // The solution in a diff editor scrolls together with the learner's file.
      ({ document, viewColumn }) => isSame(document.uri, uri) && isSame(uriIn(groupIn(viewColumn)?.activeTab), uri),
    );
    const editor = visible ?? (mayOpen ? await this.#open(uri, column) : undefined);
    editor?.revealRange(range, vscode.TextEditorRevealType.InCenterIfOutsideViewport);
  }

  async #open(uri: vscode.Uri, viewColumn: vscode.ViewColumn): Promise<vscode.TextEditor> {
    const tabOf = (file: vscode.Uri | undefined): vscode.Tab | undefined =>
      groupIn(viewColumn)?.tabs.find((tab) => isSame(uriIn(tab), file));
    const isNew = !tabOf(uri);
    const editor = await vscode.window.showTextDocument(uri, { viewColumn, preserveFocus: true, preview: true });
    if (isNew && uri.scheme === scheme && !vscode.workspace.getConfiguration('workbench.editor').get('enablePreview')) {
      const previous = isSame(this.#temporary, uri) ? undefined : tabOf(this.#temporary);
      this.#temporary = uri;
      if (previous && !previous.isPinned) await vscode.window.tabGroups.close(previous, true);
    }
    return editor;
  }
}

function locationsOf({ file, ranges }: Marks): vscode.Location[] {
  return ranges.map(([line, last]) => {
    const { uri, range } = locationOf({ file, line }, null);
    return new vscode.Location(uri, range.with({ end: new vscode.Position(last - 1, 0) }));
  });
}

/** Returns the marked lines as one range, which includes the selected line if both fit in the editor. */
function spanOf(marked: readonly vscode.Location[], selected?: vscode.Location): vscode.Location | undefined {
  const [first] = marked;
  if (!first) return undefined;
  const own = marked.reduce((all, { range }) => all.union(range), first.range);
  const both = selected && isSame(selected.uri, first.uri) ? own.union(selected.range) : own;
  return new vscode.Location(first.uri, both.end.line - both.start.line < visibleLines ? both : own);
}

function columnBesidePanel(): vscode.ViewColumn {
  const input = groupIn(vscode.ViewColumn.One)?.activeTab?.input;
  const isPanel = input instanceof vscode.TabInputWebview && input.viewType.endsWith(panelType);
  return isPanel ? vscode.ViewColumn.Two : vscode.ViewColumn.One;
}

function groupIn(column: vscode.ViewColumn | undefined): vscode.TabGroup | undefined {
  return vscode.window.tabGroups.all.find(({ viewColumn }) => viewColumn === column);
}

function uriIn(tab: vscode.Tab | undefined): vscode.Uri | undefined {
  return tab?.input instanceof vscode.TabInputText ? tab.input.uri : undefined;
}

function isSame(a: vscode.Uri | undefined, b: vscode.Uri | undefined): boolean {
  return a !== undefined && a.toString() === b?.toString();
}

/** Shows the rows of `home-rows.ts` in the Home view, and keeps them current. */
import { join } from 'node:path';
import * as vscode from 'vscode';
import { reportOf } from '../../common/text/errors.ts';
import { type Incident, readIncidents } from '../../course/incidents/incident.ts';
import type { Host } from '../actions/host.ts';
import { savedPlace } from '../labs/place.ts';
import { labsWithExercise } from '../labs/started-exercises.ts';
import type { WorkspaceLabs } from '../labs/workspace-labs.ts';
import { commands } from '../manifest-ids.ts';
import { displayLanguage, onLanguageChange } from '../ui/display-language.ts';
import { joined } from './course-progress.ts';
import { type HomeState, homeRows } from './home-rows.ts';
import type { Row, RowTarget } from './row.ts';
import { iconOf } from './theme-icon.ts';

/** A row that VS Code has asked for. Menu commands receive it as their argument. */
interface Node extends RowTarget {
  row: Row;
  children?: Node[];
}

export class HomeTree implements vscode.TreeDataProvider<Node>, vscode.Disposable {
  readonly #host: Host;
  readonly #workspace: WorkspaceLabs;
  readonly #changed = new vscode.EventEmitter<Node[] | undefined>();
  readonly onDidChangeTreeData = this.#changed.event;
  readonly #disposables: vscode.Disposable;
  #state: Promise<HomeState> | undefined;
  #incidents: readonly Incident[] | undefined;
  #roots: Node[] | undefined;

  constructor(host: Host, workspace: WorkspaceLabs) {
    this.#host = host;
    this.#workspace = workspace;
    const reload = (): void => {
      this.#state = undefined;
      void this.#refresh();
    };
    this.#disposables = vscode.Disposable.from(
      this.#changed,
      { dispose: host.session.onChange(() => void this.#refresh()) },
      { dispose: host.learning.onChange(reload) },
      host.panel.onChange(() => void this.#refresh()),
      workspace.onDidChange(reload),
      host.exercises.onDidSelect(reload),
      // The learner may have continued in another window.
      vscode.window.onDidChangeWindowState(({ focused }) => focused && reload()),
      onLanguageChange(() => this.#changed.fire(undefined)),
    );
  }

  dispose(): void {
    this.#disposables.dispose();
  }

  async getChildren(parent?: Node): Promise<Node[]> {
    const rows = parent ? (parent.row.children?.() ?? []) : await this.#rows();
    const nodes = rows.map((row) => ({ ...row.target, row }));
    if (parent) parent.children = nodes;
    else this.#roots = nodes;
    return nodes;
  }

  getTreeItem({ row }: Node): vscode.TreeItem {
    const { Expanded, Collapsed, None } = vscode.TreeItemCollapsibleState;
    const language = displayLanguage();
    const title = row.label[language];
    const item = new vscode.TreeItem(title, row.expanded ? Expanded : row.children ? Collapsed : None);
    item.id = row.id;
    item.accessibilityInformation = { label: (row.spoken ?? joined([row.label, row.description], ', '))[language] };
    if (row.menu) item.contextValue = row.menu;
    if (row.description) item.description = row.description[language];
    if (row.icon) item.iconPath = iconOf(row.icon);
    // Only the text of a lab is Markdown.
    if (row.tooltip)
      item.tooltip = row.target ? new vscode.MarkdownString(row.tooltip[language]) : row.tooltip[language];
    if (row.command) item.command = { command: row.command, title, arguments: row.target ? [row.target] : [] };
    if (row.location) {
      const { file, line = 1, column = 1 } = row.location;
      const selection = new vscode.Range(line - 1, column - 1, line - 1, column - 1);
      const options = { selection, viewColumn: vscode.ViewColumn.One };
      item.command = { command: 'vscode.open', title, arguments: [vscode.Uri.file(file), options] };
    }
    return item;
  }

  async #rows(): Promise<Row[]> {
    this.#state ??= this.#load();
    const loading = this.#state;
    try {
      const state = await loading;
      return loading === this.#state
        ? homeRows({ ...state, practice: savedPlace(this.#host.workspaceState).practice })
        : this.#rows();
    } catch (error) {
      this.#host.log.error(String(error));
      const { text, next } = reportOf(error);
      return [{ id: 'error', label: joined([text, next], ' '), icon: { id: 'error' }, command: commands.showLog }];
    }
  }

  async #load(): Promise<HomeState> {
    const { catalogue, learning, session, progress, log } = this.#host;
    const [labs, { broken }, saved] = await Promise.all([catalogue(), this.#workspace.all(), learning.read()]);
    this.#incidents ??= readIncidents(join(this.#host.dist, 'incidents'));
    const started = labsWithExercise(labs);
    for (const lab of started) {
      if (!session.progressOf(lab.id)?.revision)
        progress.change(lab, (same) => same).catch((error) => log.error(error));
    }
    // Earlier releases saved the last lab only in the workspace, and the saved one may belong to another workspace.
    const lastLab = [saved.lastLab, session.visitedLabs.at(-1)].find((last) => labs.some(({ id }) => id === last));
    return { labs, started, broken, incidents: this.#incidents, session, learning: { ...saved, lastLab } };
  }

  /** Redraws only the rows that changed, because VS Code drops a click on a row that is being redrawn. */
  async #refresh(): Promise<void> {
    if (!this.#roots) return;
    const rows = await this.#rows();
    const changed = update(this.#roots, rows);
    if (changed?.length !== 0) this.#changed.fire(changed);
  }
}

/** Gives the nodes their new rows. Returns the nodes to redraw, or undefined if rows were added or removed. */
function update(nodes: readonly Node[], rows: readonly Row[]): Node[] | undefined {
  if (nodes.length !== rows.length || nodes.some(({ row }, i) => row.id !== rows[i]?.id)) return undefined;
  return nodes.flatMap((node, i) => {
    const before = JSON.stringify(node.row);
    node.row = rows[i] ?? node.row;
    const below = node.children ? update(node.children, node.row.children?.() ?? []) : [];
    return below && before === JSON.stringify(node.row) ? below : node;
  });
}

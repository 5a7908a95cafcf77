/** The Labs view, which lists each lab and its scenes. */
import * as vscode from 'vscode';
import { byTrack, type LabInfo, type Track, trackTitles } from '../../common/protocol/catalogue.ts';
import type { InvalidLab } from '../../common/protocol/lab-process-messages.ts';
import { text } from '../../common/protocol/text.ts';
import type { WindowSession } from '../labs/window-session.ts';
import type { WorkspaceLabs } from '../labs/workspace-labs.ts';
import { commands } from '../manifest-ids.ts';
import { onLanguageChange } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import type { Icon } from './labels-and-icons.ts';
import { labDescription, sceneLine } from './labels-and-icons.ts';

export type LabNode =
  | { readonly type: 'track'; readonly track: Track; readonly labs: readonly LabInfo[] }
  | { readonly type: 'lab'; readonly lab: LabInfo }
  | { readonly type: 'broken'; readonly unread: InvalidLab }
  | { readonly type: 'questions'; readonly labs: readonly LabInfo[] }
  | { readonly type: 'question'; readonly lab: LabInfo }
  | {
      readonly type: 'scene';
      readonly lab: LabInfo;
      readonly scene: LabInfo['scenes'][number];
      readonly number: number;
    };

export class LabsTree implements vscode.TreeDataProvider<LabNode> {
  readonly #catalogue: () => Promise<readonly LabInfo[]>;
  readonly #session: WindowSession;
  readonly #workspace: WorkspaceLabs;
  readonly #changed = new vscode.EventEmitter<LabNode[] | undefined>();
  readonly onDidChangeTreeData = this.#changed.event;
  /** The nodes last returned to VS Code, by lab ID. VS Code needs the same object to refresh a single node. */
  readonly #drawn = new Map<string, LabNode>();
  /** The displayed workspace labs, serialized as JSON. */
  #found: string | undefined;

  constructor(catalogue: () => Promise<readonly LabInfo[]>, session: WindowSession, workspace: WorkspaceLabs) {
    this.#catalogue = catalogue;
    this.#session = session;
    this.#workspace = workspace;
    let before = labStates(session);
    session.onChange(() => {
      const now = labStates(session);
      const changed = [...this.#drawn].filter(([lab]) => now.get(lab) !== before.get(lab));
      before = now;
      if (changed.length > 0) this.#changed.fire(changed.map(([, node]) => node));
    });
    workspace.onDidChange(() => void this.#refreshIfChanged());
    onLanguageChange(() => this.#changed.fire(undefined));
  }

  /** Refreshes the tree only if the labs changed. Most file changes are code edits, which do not affect the tree. */
  async #refreshIfChanged(): Promise<void> {
    if (this.#found === undefined || this.#found === JSON.stringify(await this.#workspace.all())) return;
    this.#changed.fire(undefined);
  }

  async getChildren(node?: LabNode): Promise<LabNode[]> {
    if (!node) {
      // Read the workspace labs before the catalog, so that a change between the two reads still triggers a refresh.
      const found = await this.#workspace.all();
      this.#found = JSON.stringify(found);
      const all = await this.#catalogue();
      const tracks = byTrack(all).map((group) => ({ type: 'track', ...group }) as const);
      // List invalid labs first, so that their authors notice them.
      const first = found.broken.map((unread) => ({ type: 'broken', unread }) as const);
      // List the interview questions before the labs so that they are visible without scrolling.
      return [...first, { type: 'questions', labs: all.filter(({ card }) => card) }, ...tracks];
    }
    if (node.type === 'track') {
      const nodes = node.labs.map((lab) => ({ type: 'lab', lab }) as const);
      for (const lab of nodes) this.#drawn.set(lab.lab.id, lab);
      return nodes;
    }
    if (node.type === 'questions') return node.labs.map((lab) => ({ type: 'question', lab }));
    if (node.type !== 'lab') return [];
    return node.lab.scenes.map((scene, i) => ({ type: 'scene', lab: node.lab, scene, number: i + 1 }));
  }

  getTreeItem(node: LabNode): vscode.TreeItem {
    const { Expanded, Collapsed, None } = vscode.TreeItemCollapsibleState;
    if (node.type === 'track') {
      const item = new vscode.TreeItem(localize(trackTitles[node.track]), Expanded);
      item.id = node.track;
      return item;
    }
    if (node.type === 'broken') return brokenItem(node.unread);
    if (node.type === 'questions') {
      const item = new vscode.TreeItem(localize(text('Interview questions', '面试题')), Collapsed);
      item.id = node.type;
      item.contextValue = node.type;
      return item;
    }
    if (node.type === 'question') return questionItem(node.lab);
    const { lab } = node;
    const current = this.#session.open && this.#session.state.lab?.id === lab.id;
    if (node.type === 'lab') {
      // Expand a lab when it becomes current. Changing the ID makes VS Code reread the collapsible state.
      const item = new vscode.TreeItem(localize(lab.title), current ? Expanded : Collapsed);
      item.id = current ? `${lab.id}:open` : lab.id;
      item.contextValue = 'lab';
      item.description = localize(labDescription(lab));
      item.tooltip = new vscode.MarkdownString(localize(lab.summary));
      item.iconPath = iconOf({ id: 'beaker', ...(current ? { color: 'testing.iconPassed' } : {}) });
      return item;
    }
    const { icon, description, spoken } = sceneLine(lab, node.scene.id, this.#session.shownResultsOf(lab.id));
    const item = new vscode.TreeItem(`${node.number} ${localize(node.scene.title)}`, None);
    item.id = `${lab.id}/${node.scene.id}`;
    item.contextValue = 'scene';
    item.description = localize(description);
    item.accessibilityInformation = { label: `${item.label}, ${localize(spoken)}` };
    item.tooltip = new vscode.MarkdownString(localize(node.scene.text));
    item.iconPath = iconOf(icon);
    return item;
  }
}

/** Serializes the displayed state of each lab, so that only the rows that changed are refreshed. */
function labStates(session: WindowSession): Map<string, string> {
  const open = session.open ? session.state.lab?.id : undefined;
  return new Map(session.visitedLabs.map((lab) => [lab, JSON.stringify([lab === open, session.shownResultsOf(lab)])]));
}

/** Creates the item for a lab's interview question. Clicking it opens the question in the panel. */
function questionItem({ id, title, card }: LabInfo): vscode.TreeItem {
  const label = card ? localize(card.question) : id;
  const item = new vscode.TreeItem(label, vscode.TreeItemCollapsibleState.None);
  item.id = `question:${id}`;
  item.contextValue = 'question';
  item.tooltip = `${label}\n${localize(title)}`;
  item.iconPath = iconOf({ id: 'question' });
  item.command = { command: commands.askQuestion, title: label, arguments: [{ lab: id }] };
  return item;
}

/** Creates the item for an invalid lab. Clicking it opens the location of the error. */
function brokenItem({ id, file, line = 1, column = 1, error }: InvalidLab): vscode.TreeItem {
  const item = new vscode.TreeItem(id, vscode.TreeItemCollapsibleState.None);
  item.id = `broken:${file}`;
  item.contextValue = 'broken';
  item.description = localize(text('cannot be read', '无法读取'));
  item.tooltip = [error.text, ...(error.next ? [error.next] : [])].map(localize).join('\n');
  item.accessibilityInformation = { label: `${id}, ${localize(error.text)}` };
  item.iconPath = iconOf({ id: 'warning', color: 'list.warningForeground' });
  const selection = new vscode.Range(line - 1, column - 1, line - 1, column - 1);
  item.command = {
    command: 'vscode.open',
    title: id,
    arguments: [vscode.Uri.file(file), { selection, viewColumn: vscode.ViewColumn.One }],
  };
  return item;
}

export function iconOf(icon: Icon): vscode.ThemeIcon {
  return new vscode.ThemeIcon(icon.id, icon.color ? new vscode.ThemeColor(icon.color) : undefined);
}

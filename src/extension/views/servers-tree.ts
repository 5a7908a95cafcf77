/** The Servers view: sandbox servers, attached servers and the servers of the current lab. */
import * as vscode from 'vscode';
import type { ServerRecord } from '../../common/protocol/inspector/records.ts';
import type { LabServerStatus } from '../../common/protocol/panel-state.ts';
import { isDatabase, runtimeLabel } from '../../common/servers/server-kinds.ts';
import { text } from '../../common/text/text.ts';
import type { LazyInspector } from '../inspector/activation.ts';
import type { Mode } from '../inspector/session.ts';
import type { WindowSession } from '../labs/window-session.ts';
import { inspectorCommands } from '../manifest-ids.ts';
import { onLanguageChange } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import { stateIcons, stateLabels } from './labels-and-icons.ts';
import { iconOf } from './theme-icon.ts';

type InspectedServer = ServerRecord & { readonly mode: Mode };
interface Group {
  readonly mode: Mode | 'lab';
  readonly busy: boolean;
  readonly children: ServerNode[];
}
/** Offers to inspect the primaries that a server has discovered. */
interface Offer {
  readonly offerOf: string;
}
type ServerNode = Group | Offer | InspectedServer | LabServerStatus;

const groupTitles = {
  sandbox: text('Sandbox', '沙箱'),
  attach: text('Attached (read-only)', '已连接（只读）'),
  lab: text('Lab', '实验'),
} as const;

const shownFields = 'mode busy children offerOf id state version address label runtime error text en'.split(' ');

export class ServersTree implements vscode.TreeDataProvider<ServerNode> {
  readonly #session: WindowSession;
  readonly #inspector: LazyInspector;
  readonly #changed = new vscode.EventEmitter<void>();
  readonly onDidChangeTreeData = this.#changed.event;

  constructor(session: WindowSession, inspector: LazyInspector) {
    this.#session = session;
    this.#inspector = inspector;
    let shown = '[]';
    // Refresh only when a row changes, because VS Code drops clicks on a row that is being redrawn.
    const refresh = (): void => {
      const rows = JSON.stringify(this.getChildren(), shownFields);
      if (rows !== shown) this.#changed.fire();
      shown = rows;
    };
    session.onChange(refresh);
    inspector.onDidChangeServers(refresh);
    onLanguageChange(() => this.#changed.fire());
  }

  getChildren(node?: ServerNode): ServerNode[] {
    if (node) return 'children' in node ? node.children : [];
    const lab = this.#session.state.services.filter(({ state }) => state !== 'stopped');
    const groups = this.#inspector.activeSessions.map(
      ({ mode, live, servers }): Group => ({
        mode,
        busy: !live,
        children: servers.flatMap((server) => [
          { ...server, mode },
          ...(server.discovery ? [{ offerOf: server.id }] : []),
        ]),
      }),
    );
    if (groups.length === 0) return lab;
    return lab.length === 0 ? groups : [...groups, { mode: 'lab', busy: false, children: lab }];
  }

  getTreeItem(node: ServerNode): vscode.TreeItem | Promise<vscode.TreeItem> {
    if ('children' in node) return groupItem(node);
    if ('offerOf' in node) return offerItem(node);
    return 'mode' in node ? inspectedItem(node) : labItem(node);
  }
}

function groupItem({ mode, busy }: Group): vscode.TreeItem {
  const item = new vscode.TreeItem(localize(groupTitles[mode]), vscode.TreeItemCollapsibleState.Expanded);
  item.id = `group/${mode}`;
  item.contextValue = mode;
  if (busy) item.iconPath = iconOf(stateIcons.starting);
  return item;
}

async function offerItem(offer: Offer): Promise<vscode.TreeItem> {
  const { followLabel } = await import('../../common/inspector/discovery-text.ts');
  const title = localize(followLabel);
  const item = new vscode.TreeItem(title);
  item.id = `offer/${offer.offerOf}`;
  item.iconPath = new vscode.ThemeIcon('type-hierarchy-sub');
  item.command = { command: inspectorCommands.inspectServer, title, arguments: [offer] };
  return item;
}

async function inspectedItem({
  id,
  mode,
  kind,
  state,
  version,
  address,
  label,
  error,
}: InspectedServer): Promise<vscode.TreeItem> {
  const { serverStates } = await import('../../common/inspector/labels.ts');
  const item = new vscode.TreeItem(id);
  const connected = state === 'connected';
  item.id = `${mode}/${id}`;
  item.contextValue = `${mode}.${isDatabase(kind) ? 'database' : 'server'}`;
  item.description = [label, connected ? version : localize(serverStates[state]), address].filter(Boolean).join(' · ');
  const details = [serverStates[state], error?.text, error?.next].filter((part) => part !== undefined);
  item.tooltip = [`${id} · ${address}`, ...details.map(localize)].join('\n');
  item.iconPath = iconOf(stateIcons[connected ? 'ready' : 'starting']);
  item.command = { command: inspectorCommands.openInspector, title: id, arguments: [{ mode }] };
  return item;
}

function labItem(service: LabServerStatus): vscode.TreeItem {
  const state = stateLabels[service.state];
  const item = new vscode.TreeItem(service.id);
  item.id = service.id;
  item.contextValue = service.address ? 'service.address' : 'service';
  item.description = [service.version, service.address].filter(Boolean).join(' · ') || localize(state);
  const runtime = localize(runtimeLabel(service.runtime));
  item.tooltip = [service.id, service.kind, service.version, runtime, service.address, localize(state)].join(' · ');
  item.iconPath = iconOf(stateIcons[service.state]);
  return item;
}

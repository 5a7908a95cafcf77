/** Registers the commands declared in package.json. Their handlers are loaded when the first one runs. */
import * as vscode from 'vscode';
import type { LazyInspector } from '../inspector/activation.ts';
import { commands, startPrefix } from '../manifest-ids.ts';
import { ShowOnTimeline } from '../panel/show-on-timeline.ts';
import { showingErrors } from '../ui/notifications.ts';
import type { CommandHandlers } from './command-handlers.ts';
import type { Host } from './host.ts';

/** Registers every command. Errors thrown by a handler are shown to the user. */
export function registerCommands(
  host: Host,
  inspector: LazyInspector,
  { extension, subscriptions }: vscode.ExtensionContext,
): vscode.Disposable {
  const reveal = new ShowOnTimeline(host.session, host.panel);
  let handlers: CommandHandlers | undefined;
  const run = (id: keyof CommandHandlers, argument: unknown): Promise<void> =>
    showingErrors(host.log, async () => {
      const { commandHandlers } = await import('./command-handlers.ts');
      handlers ??= commandHandlers(host, inspector, reveal, subscriptions);
      await handlers[id](argument);
    });
  const { contributes } = extension.packageJSON as { contributes: { commands: { command: string }[] } };
  const perLab = contributes.commands.map(({ command }) => command).filter((id) => id.startsWith(startPrefix));
  const { registerCommand } = vscode.commands;
  return vscode.Disposable.from(
    reveal,
    ...Object.values(commands).map((id) => registerCommand(id, (argument?: unknown) => run(id, argument))),
    ...perLab.map((id) => registerCommand(id, () => run(commands.startThisLab, { lab: id.slice(startPrefix.length) }))),
  );
}

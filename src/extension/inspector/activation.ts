/** Registers the Inspector's entry points when the extension activates. The implementation is loaded on first use. */
import * as vscode from 'vscode';
import { type InspectorCommand, inspectorCommands, inspectorPanelTypes } from '../manifest-ids.ts';
import { showError } from '../ui/notifications.ts';
import type { InspectorController, InspectorParts } from './controller.ts';
import { launchEnvironment, wantsSandbox, withEnvironment } from './launch-environment.ts';
import type { InspectorSession } from './session.ts';

export class LazyInspector {
  readonly #parts: InspectorParts;
  readonly #serversChanged = new vscode.EventEmitter<void>();
  readonly onDidChangeServers = this.#serversChanged.event;
  #controller: InspectorController | undefined;

  constructor(parts: InspectorParts) {
    this.#parts = parts;
    parts.context.subscriptions.push(
      this.#serversChanged,
      ...Object.entries(inspectorCommands).map(([name, id]) =>
        vscode.commands.registerCommand(id, (node?: unknown) =>
          this.#use((controller) => controller.run(name as InspectorCommand, node)),
        ),
      ),
      ...(['sandbox', 'attach'] as const).map((mode) =>
        vscode.window.registerWebviewPanelSerializer(inspectorPanelTypes[mode], {
          deserializeWebviewPanel: (panel) => this.#use((controller) => controller[mode].panel.page.restore(panel)),
        }),
      ),
      vscode.debug.registerDebugConfigurationProvider('*', {
        resolveDebugConfigurationWithSubstitutedVariables: (_folder, launch) => {
          if (!wantsSandbox(launch)) return launch;
          return this.#use(async ({ sandbox }) =>
            withEnvironment(launch, await sandbox.environment(launchEnvironment(launch))),
          );
        },
      }),
    );
  }

  get activeSessions(): InspectorSession[] {
    return this.#controller?.sessions.filter(({ active }) => active) ?? [];
  }

  /** Starts the sandbox if necessary, and returns the variables for a program. Returns undefined after an error. */
  sandboxEnvironment(): Promise<Record<string, string> | undefined> {
    return this.#use(({ sandbox }) => sandbox.environment({}));
  }

  /** Asks whether to stop the sandbox, if it is running. */
  async offerToStopSandbox(): Promise<void> {
    await this.#controller?.sandbox.stop();
  }

  async close(): Promise<void> {
    await Promise.all(this.activeSessions.map((session) => session.stop()));
  }

  /**
   * Loads the controller and runs an action. If the action fails, this method shows the error and resolves with
   * undefined. VS Code then cancels any launch that depends on the result.
   */
  async #use<Result>(action: (controller: InspectorController) => Result): Promise<Awaited<Result> | undefined> {
    try {
      const { InspectorController } = await import('./controller.ts');
      this.#controller ??= new InspectorController(this.#parts, () => this.#serversChanged.fire());
      return await action(this.#controller);
    } catch (error) {
      showError(error, this.#parts.log);
      return undefined;
    }
  }
}

/**
 * Manages a lab session's servers. The servers start with the current settings and are replaced when the settings
 * change.
 */

import { sameServers } from '../../common/platform/server-settings.ts';
import { parseSettings, type Settings } from '../../common/protocol/settings.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { PlanRunner } from '../../engine/run/plan-runner.ts';
import { resetServer } from '../../engine/servers/reset-server.ts';
import type { ServerSet, ServerSetOptions } from '../../engine/servers/server-set.ts';
import { connectionUrl } from '../../servers/core/connection-url.ts';
import type { Progress, Runtime } from '../../servers/runtimes/runtime.ts';
import type { Lab } from '../lab.ts';
import { notReady } from '../lookup.ts';

export interface LabServersOptions extends ServerSetOptions {
  chooseRuntime(settings: Settings): Promise<Runtime>;
}

export class LabServers {
  readonly runner: PlanRunner;
  /** Changes take effect at the next {@link start}. */
  settings: Settings = parseSettings({});
  /** The settings that were used to start the current servers. */
  #applied: Settings = this.settings;
  readonly #options: LabServersOptions;
  readonly #servers: ServerSet;

  constructor(options: LabServersOptions) {
    this.#options = options;
    this.runner = new PlanRunner(
      () => options.chooseRuntime({ ...this.#applied, runtime: this.#servers.runtime?.kind ?? 'auto' }),
      options,
    );
    this.#servers = this.runner.servers;
  }

  /**
   * Whether the session is connected to external servers that no longer match the settings. The session must stop using
   * such servers.
   */
  get outdated(): boolean {
    return this.#servers.runtime?.kind === 'external' && !sameServers(this.#applied, this.settings);
  }

  /** Starts any of the lab's servers that are not running. */
  async start({ services }: Lab, signal: AbortSignal, progress: (progress: Progress) => void): Promise<void> {
    if (!sameServers(this.#applied, this.settings)) await this.runner.close();
    this.#applied = this.settings;
    await this.#servers.prepareFor(services);
    if (this.#servers.has(services)) return;
    const runtime = this.#servers.runtime ?? (await this.#options.chooseRuntime(this.#applied));
    signal.throwIfAborted();
    await this.#servers.start(runtime, services, signal, progress);
  }

  requireReady({ services }: Lab): void {
    if (this.outdated) throw settingsChanged();
    if (!this.#servers.has(services)) throw notReady();
  }

  async reset({ services }: Lab): Promise<void> {
    if (this.outdated) throw settingsChanged();
    await Promise.all(
      [...this.#servers.pick(services).values()].map((server) => resetServer(server, this.#options.log)),
    );
  }

  async fingerprint({ services }: Lab): Promise<string> {
    const digests = [...this.#servers.pick(services)].map(
      async ([id, { node, service }]) => `${id} ${await service.fingerprint(node.endpoint)}`,
    );
    return (await Promise.all(digests)).join('\n');
  }

  url(id: string): string {
    const node = this.#servers.node(id);
    if (!node || !this.#servers.has([node])) throw notReady();
    return connectionUrl(node.kind, node.endpoint);
  }
}

export function settingsChanged(): HumanError {
  return new HumanError(
    'settings-changed',
    text(
      'The server settings changed, so the lab stopped using your external servers.',
      '服务器设置已更改，实验已停止使用原来的外部服务器。',
    ),
    text('Start the lab again to apply the new settings.', '请重新开始实验以应用新设置。'),
  );
}

/** Keeps the user's programs away from servers outside the sandbox for the length of a session. */

import { createServer, type Server } from 'node:net';
import { removeFolder, temporaryFolder } from '../../common/platform/processes/owned-resources.ts';
import type { SandboxKind } from '../../common/protocol/inspector/records.ts';
import { serverName } from '../../common/servers/server-kinds.ts';
import { type Text, text } from '../../common/text/text.ts';
import { formatList } from '../../engine/checkers/core/message-formatting.ts';
import { listenOnLoopback } from '../../servers/network/listen.ts';
import type { App } from '../service-file/read.ts';
import { describeServer, describeSetting, howToRedirect } from './bypass.ts';
import { type Configuration, checkConfiguration, type DoubtfulVariable } from './configuration-check.ts';
import { ConnectionWatch } from './connection-watch.ts';

export class Isolation {
  readonly connections: ConnectionWatch;
  /** Changes to the inherited environment. An undefined value removes a variable. */
  readonly variables: NodeJS.ProcessEnv;
  /** Names the inherited variables that were removed, if any. */
  readonly withheld: Text | undefined;
  /** The `lazy` servers that no serial run has used. It is undefined before the first run. */
  unused: readonly SandboxKind[] | undefined;
  /** The services that have connected to no server in any serial run. Undefined stands for the main service. */
  unconnected: readonly (string | undefined)[] = [];
  /** Explains a login that a server has refused, which a service may tolerate by skipping its locks or its cache. */
  refusedLogin: Text | undefined;
  /** Whether the user chose to go on although some connections cannot be observed. */
  areGapsAccepted = false;
  readonly #app: App;
  readonly #folder: string;
  readonly #doubtful: readonly DoubtfulVariable[];
  readonly #traps: Server[] = [];

  /** @throws AppFileError if the project's configuration directs the service to a server outside the sandbox. */
  static async open(app: App): Promise<Isolation> {
    const isolation = new Isolation(app, checkConfiguration(app), await temporaryFolder('connections'));
    await isolation.#setTraps();
    return isolation;
  }

  private constructor(app: App, { servers, withheld, doubtful }: Configuration, folder: string) {
    this.#folder = folder;
    const names = formatList(withheld);
    this.#app = app;
    this.#doubtful = doubtful;
    this.connections = new ConnectionWatch(app, servers, folder);
    this.variables = Object.fromEntries(withheld.map((name) => [name, undefined]));
    this.withheld =
      withheld.length === 0
        ? undefined
        : text(
            `Inherited variables that point outside the sandbox were not passed on: ${names.en}.`,
            `以下继承的环境变量指向沙箱之外，因此没有传给程序：${names['zh-cn']}。`,
          );
  }

  /** What a result must say about the sandbox's boundary. */
  get notes(): Text[] {
    const unused = (this.unused ?? [])
      .map(serverName)
      .map((name) =>
        text(
          `The serial runs did not connect to ${name}, so its use was not tested.`,
          `串行运行没有连接 ${name}，因此没有测试对它的使用。`,
        ),
      );
    const helpers = Object.values(this.#app.config.services)
      .filter(({ helper }) => helper)
      .map(({ name }) =>
        text(
          `Traffic to the helper ${name} was not decoded and received no faults.`,
          `与辅助程序 ${name} 之间的流量没有解码，也没有注入故障。`,
        ),
      );
    const unconnected = this.unconnected.map((name) =>
      text(
        `${name ?? 'The main service'} used no sandbox server in the serial runs. Any storage of its own received no faults.`,
        `${name ? `${name} ` : '主服务'}在串行运行中没有使用沙箱中的服务器。如果它有自己的存储，该存储没有注入故障。`,
      ),
    );
    const hasNoServer = (name: string): boolean => this.#app.servers.length === 0 || this.unconnected.includes(name);
    const notReset = Object.values(this.#app.config.services)
      .filter(({ name, start, url, helper, reset }) => !reset && (url || helper || (start && hasNoServer(name))))
      .map(({ name }) =>
        text(
          `${name} has no "reset", so any state that it keeps may have affected later runs.`,
          `${name} 没有设置 "reset"，如果它保存了状态，可能会影响之后的运行。`,
        ),
      );
    return [
      ...(this.refusedLogin ? [this.refusedLogin] : []),
      ...unused,
      ...unconnected,
      ...helpers,
      ...notReset,
      ...this.connections.notes,
      ...(this.withheld ? [this.withheld] : []),
    ];
  }

  /** Directs each doubtful variable to a port of our own. A connection to that port proves that the variable is used. */
  async #setTraps(): Promise<void> {
    for (const variable of this.#doubtful) {
      if (this.variables[variable.setting] !== undefined) continue;
      const trap = createServer((socket) => {
        this.#refuse(variable);
        socket.destroy();
      }).unref();
      this.#traps.push(trap);
      Object.assign(this.variables, variable.redirect(await listenOnLoopback(trap)));
    }
  }

  async close(): Promise<void> {
    for (const trap of this.#traps) trap.close();
    await this.connections.close();
    await removeFolder(this.#folder);
  }

  #refuse(variable: DoubtfulVariable): void {
    const [setting, target] = [describeSetting(variable) ?? text('', ''), describeServer(variable)];
    this.connections.refuse(
      text(
        `A program used ${setting.en}, which points to ${target.en}, outside the sandbox. The connection was blocked, and the test was stopped.`,
        `有程序使用了 ${setting['zh-cn']}，它指向沙箱之外${target['zh-cn']}。该连接已被拦截，测试已终止。`,
      ),
      howToRedirect(this.#app, variable, Object.keys(variable.redirect(0)).join(', ')),
    );
  }
}

/** Runs servers as local processes on loopback ports, each with its own temporary data folder. */
import { randomBytes } from 'node:crypto';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { freePort, isFree } from '../../../common/platform/free-port.ts';
import { removeFolder, temporaryFolder } from '../../../common/platform/processes/owned-resources.ts';
import { registerPassword } from '../../../common/redaction/process-secrets.ts';
import type { ServerKind } from '../../../common/servers/server-kinds.ts';
import { HumanError } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';
import type { Endpoint } from '../../core/admin.ts';
import type { ServerExecutable } from '../../core/executable.ts';
import { adminOf, servers } from '../../registry.ts';
import { ManagedNode, type Running, type ServerInstance } from '../managed-server.ts';
import { NodeSet } from '../node-set.ts';
import type { PeerNetwork, Runtime, ServerNode, StartOptions } from '../runtime.ts';
import { ClusterLinks } from './cluster-links.ts';
import { ServerProcess } from './server-process.ts';

class ProcessInstance implements ServerInstance {
  readonly #id: string;
  readonly #program: ServerExecutable;
  readonly #group: ClusterLinks | undefined;
  readonly #options: StartOptions;
  readonly #secret: string;
  #folder: string | undefined;
  #process: ServerProcess | undefined;
  #endpoint: Endpoint | undefined;
  #removed = false;

  constructor(id: string, program: ServerExecutable, group: ClusterLinks | undefined, options: StartOptions) {
    this.#id = id;
    this.#group = group;
    this.#program = program;
    this.#options = options;
    this.#secret = options.password ?? randomBytes(18).toString('base64url');
  }

  get endpoint(): Endpoint {
    if (!this.#endpoint) throw new Error(`${this.#id} was never started`);
    return this.#endpoint;
  }

  get peers(): PeerNetwork | undefined {
    const group = this.#group;
    return group && { cut: async () => group.cut(this.#id), heal: async () => group.heal(this.#id) };
  }

  async boot(signal: AbortSignal): Promise<Running> {
    this.#folder ??= await temporaryFolder(this.#id);
    const port = await this.#choosePort();
    const peers = this.#group?.peersOf(this.#id);
    for (const secret of [this.#secret, peers?.secret]) registerPassword(secret);
    const launch = await this.#program.prepare(this.#folder, port, this.#secret, signal, peers, this.#options.purpose);
    signal.throwIfAborted();
    if (this.#removed) throw new Error(`${this.#id} is stopped`);
    const process = await ServerProcess.start(launch, this.#folder, this.#options.log);
    this.#process = process;
    this.#endpoint = launch.endpoint;
    return process;
  }

  /**
   * Returns the requested port, if any. Otherwise, reuses the previous port if it is still free, or picks a new one.
   */
  async #choosePort(): Promise<number> {
    if (this.#options.port !== undefined) {
      if (await isFree(this.#options.port)) return this.#options.port;
      throw portTaken(this.#id, this.#options.port);
    }
    const before = this.#endpoint?.port;
    return before !== undefined && (await isFree(before)) ? before : freePort();
  }

  /** Allows a retry if another process took the chosen port before the server could bind it. */
  async canRetry(): Promise<boolean> {
    return !(await isFree(this.endpoint.port));
  }

  async kill(): Promise<void> {
    await this.#process?.kill();
  }

  async clear(): Promise<void> {
    if (!this.#folder) return;
    await this.#program.recycleData?.(this.#folder);
    for (const name of await readdir(this.#folder))
      await rm(join(this.#folder, name), { recursive: true, force: true });
  }

  async pause(): Promise<void> {
    await this.#process?.pause();
  }

  async resume(): Promise<void> {
    await this.#process?.resume();
  }

  async remove(): Promise<void> {
    this.#removed = true;
    await this.#process?.kill();
    if (!this.#folder) return;
    await this.#program.recycleData?.(this.#folder).catch(() => {});
    await removeFolder(this.#folder);
  }

  recentOutput(): Promise<string> {
    return Promise.resolve(this.#process?.lastLines ?? '');
  }
}

function portTaken(id: string, port: number): HumanError {
  return new HumanError(
    'port-taken',
    text(
      `${id} cannot listen on 127.0.0.1:${port}, because another program is using that port.`,
      `${id} 要监听的 127.0.0.1:${port} 已被其他程序占用。`,
    ),
    text('Stop that program, or choose another port.', '请结束占用该端口的程序，或换一个端口。'),
  );
}

/** Runs locally installed servers. */
export class ProcessRuntime implements Runtime {
  readonly kind = 'processes';
  readonly #programs: Partial<Record<ServerKind, ServerExecutable>>;
  readonly #nodes = new NodeSet();
  /** Cluster networks, keyed by their member IDs. */
  readonly #groups = new Map<string, ClusterLinks>();

  /** @param programs executables to run instead of the installed ones */
  constructor(programs: Partial<Record<ServerKind, ServerExecutable>> = {}) {
    this.#programs = programs;
  }

  start(id: string, kind: ServerKind, options: StartOptions): Promise<ServerNode> {
    return this.#nodes.start(options.signal, async (signal) => {
      const program = this.#programs[kind] ?? servers[kind].executable;
      await program.find();
      await servers[kind].fetch?.(signal, options.progress);
      options.progress({ text: text(`Starting ${id}`, `正在启动 ${id}`) });
      const instance = new ProcessInstance(id, program, this.#groupOf(options), options);
      return ManagedNode.start(id, adminOf(kind), instance, { ...options, signal });
    });
  }

  async close(): Promise<void> {
    try {
      await this.#nodes.close();
    } finally {
      for (const group of this.#groups.values()) await group.close();
      this.#groups.clear();
    }
  }

  #groupOf({ group }: StartOptions): ClusterLinks | undefined {
    if (!group) return undefined;
    const key = group.join(' ');
    const links = this.#groups.get(key) ?? new ClusterLinks(group);
    this.#groups.set(key, links);
    return links;
  }
}

/** A set of servers on one runtime. They start in parallel and keep running until the set is closed. */

import type { LabKind, ServerKind } from '../../common/servers/server-kinds.ts';
import type { ServerAdmin } from '../../servers/core/admin.ts';
import { adminOf } from '../../servers/registry.ts';
import type { Progress, Runtime, ServerNode } from '../../servers/runtimes/runtime.ts';
import type { RunningServer, ServerSpec } from './server-spec.ts';

interface Status extends Pick<ServerNode, 'id' | 'kind' | 'version'> {
  readonly state: 'stopped' | 'starting' | 'ready' | 'failed';
  readonly runtime: string;
  readonly address: string;
}

export interface ServerSetOptions {
  /** Replaces the built-in server definitions. */
  serviceOf?(kind: LabKind): ServerAdmin;
  /** Called with the status of all servers whenever one changes. */
  changed?(status: Status[]): void;
  log(line: string): void;
}

export class ServerSet {
  readonly #options: ServerSetOptions;
  readonly #running = new Map<string, ServerNode>();
  readonly #status = new Map<string, Status>();
  #runtime: Runtime | undefined;

  constructor(options: ServerSetOptions) {
    this.#options = options;
  }

  get runtime(): Runtime | undefined {
    return this.#runtime;
  }

  /**
   * Returns whether all the requested servers are ready. Both the ID and the kind must match, because different plans
   * may use the same ID for different kinds of server.
   */
  has(wanted: readonly ServerSpec<ServerKind>[]): boolean {
    return wanted.every((service) => this.#isReady(service));
  }

  #isReady({ id, kind }: ServerSpec<ServerKind>): boolean {
    const status = this.#status.get(id);
    return status?.state === 'ready' && status.kind === kind;
  }

  /**
   * Returns the requested servers by ID, in the requested order. Each entry combines the spec with the running server.
   * Servers that are not running are omitted.
   */
  pick<Spec extends Pick<ServerSpec, 'id' | 'kind'>>(wanted: readonly Spec[]): Map<string, Spec & RunningServer> {
    const { serviceOf = adminOf } = this.#options;
    return new Map(
      wanted.flatMap((spec) => {
        const node = this.node(spec.id);
        return node ? [[spec.id, { ...spec, node, service: serviceOf(spec.kind) }]] : [];
      }),
    );
  }

  node(id: string): ServerNode | undefined {
    return this.#running.get(id);
  }

  /**
   * Starts any requested servers that are not ready yet. The servers start in parallel on `runtime`. If any server
   * fails to start, all servers started by this call are stopped.
   * @throws HumanError if the runtime cannot start a server.
   * @throws The signal's reason if the signal is aborted.
   */
  async start(
    runtime: Runtime,
    wanted: readonly ServerSpec<ServerKind>[],
    signal: AbortSignal,
    progress: (progress: Progress) => void,
  ): Promise<void> {
    this.#runtime = runtime;
    const missing = wanted.filter((service) => !this.#isReady(service));
    const failed = new AbortController();
    const either = AbortSignal.any([signal, failed.signal]);
    const starts = missing.map(async ({ id, kind, group: name, logins = [], purpose = 'lab', password }) => {
      await this.#running.get(id)?.stop();
      this.#set({ id, kind, state: 'starting', version: '', runtime: runtime.kind, address: '' });
      try {
        const { log } = this.#options;
        const group =
          name === undefined ? undefined : wanted.filter((each) => each.group === name).map((each) => each.id);
        const node = await runtime.start(id, kind, {
          signal: either,
          progress,
          log: (line) => log(`${id}: ${line}`),
          group,
          logins: logins.length > 0,
          purpose,
          password,
        });
        this.#started(id, node);
      } catch (error) {
        failed.abort(error);
        this.#set({ id, kind, state: 'failed', version: '', runtime: runtime.kind, address: '' });
        throw error;
      }
    });
    const ends = await Promise.allSettled(starts);
    if (ends.every(({ status }) => status === 'fulfilled')) return;
    for (const { id } of missing) await this.#stop(id);
    signal.throwIfAborted();
    throw failed.signal.reason;
  }

  /**
   * Prepares for the next plan by clearing earlier failures. Also stops the servers that the plan does not list, so
   * that they do not accumulate. The plan's own external servers may also use the same addresses.
   */
  async prepareFor(wanted: readonly ServerSpec[]): Promise<void> {
    const stops = [...this.#status.values()].map(async (status) => {
      const isWanted = wanted.some(({ id, kind }) => id === status.id && kind === status.kind);
      const isSpare = status.state === 'ready' && !isWanted;
      if (status.state !== 'failed' && !isSpare) return;
      await this.#stop(status.id);
      this.#set({ ...status, state: 'stopped', address: '' });
    });
    await Promise.all(stops);
  }

  /** Stops all servers. Idempotent and safe to call at any time. */
  async close(): Promise<void> {
    const runtime = this.#runtime;
    this.#runtime = undefined;
    this.#running.clear();
    for (const status of this.#status.values()) this.#set({ ...status, state: 'stopped', address: '' });
    await runtime?.close();
  }

  #started(id: string, node: ServerNode): void {
    this.#running.set(id, node);
    this.#set(describe(id, node, this.#runtime));
    node.onDown((reason) => {
      if (this.#running.get(id) !== node) return;
      this.#options.log(`${id} exited: ${reason}`);
      this.#set({ ...describe(id, node, this.#runtime), state: 'failed' });
    });
  }

  async #stop(id: string): Promise<void> {
    const node = this.#running.get(id);
    this.#running.delete(id);
    if (!node) return;
    await node.stop();
    this.#set({ ...describe(id, node, this.#runtime), state: 'stopped', address: '' });
  }

  #set(status: Status): void {
    this.#status.set(status.id, status);
    this.#options.changed?.([...this.#status.values()]);
  }
}

function describe(id: string, node: ServerNode, runtime: Runtime | undefined): Status {
  const { host, port } = node.endpoint;
  return {
    id,
    kind: node.kind,
    state: 'ready',
    version: node.version,
    runtime: runtime?.kind ?? '',
    address: `${host}:${port}`,
  };
}

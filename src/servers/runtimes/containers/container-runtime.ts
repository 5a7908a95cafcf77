/** Runs servers in containers, using Testcontainers. */
import { randomBytes } from 'node:crypto';
import { recordEngine } from '../../../common/platform/processes/owned-resources.ts';
import type { Owner } from '../../../common/platform/processes/process-identity.ts';
import type { Settings } from '../../../common/protocol/settings.ts';
import { registerPassword } from '../../../common/redaction/process-secrets.ts';
import type { ServerKind } from '../../../common/servers/server-kinds.ts';
import { errorMessage } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';
import { adminOf, servers } from '../../registry.ts';
import { ManagedNode } from '../managed-server.ts';
import { NodeSet } from '../node-set.ts';
import type { EngineSize, Runtime, ServerNode, StartOptions } from '../runtime.ts';
import { ContainerNetwork } from './cluster-network.ts';
import { ContainerInstance } from './container-instance.ts';
import { type DockerApi, engineSize, findContainerEngine } from './docker-api.ts';
import { sweepContainers, windowLabels } from './labels-and-removal.ts';
import { findPublishedHost, type PublishedHost } from './published-host.ts';
import { hasImage, pullImage } from './pull-image.ts';

/** Starts containers on one engine. If the engine is local, ports are published on the loopback interface. */
export class ContainerRuntime implements Runtime {
  readonly kind = 'containers';
  engineSize: EngineSize | undefined;
  readonly #settings: Settings;
  readonly #owner: Owner;
  readonly #nodes = new NodeSet();
  /** Cluster networks, keyed by their member IDs. */
  readonly #networks = new Map<string, Promise<ContainerNetwork>>();
  #engine: Promise<{ readonly engine: DockerApi; readonly at: PublishedHost }> | undefined;

  constructor(settings: Settings, owner: Owner) {
    this.#settings = settings;
    this.#owner = owner;
  }

  start(id: string, kind: ServerKind, options: StartOptions): Promise<ServerNode> {
    return this.#nodes.start(options.signal, async (signal) => {
      this.#engine ??= this.#connect(options.log);
      this.#engine.catch(() => {
        this.#engine = undefined;
      });
      const { engine, at } = await this.#engine;
      const product = await this.#provideImage(engine, kind, { ...options, signal });
      await servers[kind].fetch?.(signal, options.progress);
      options.progress({ text: text(`Starting ${id}`, `正在启动 ${id}`) });
      const { group, log, purpose, password = randomBytes(18).toString('base64url') } = options;
      const membership = group && { id, network: await this.#networkOf(engine, group) };
      const peers = membership && { id, addresses: membership.network.addresses, secret: membership.network.secret };
      for (const secret of [password, peers?.secret]) registerPassword(secret);
      const settings = this.#settings;
      const config = servers[product].container(password, peers, purpose);
      const spec = { image: settings.images[product], ...config };
      const instance = new ContainerInstance(engine, at, spec, { settings, owner: this.#owner, membership, log });
      return ManagedNode.start(id, adminOf(kind), instance, { ...options, signal });
    });
  }

  async close(): Promise<void> {
    const stopped = await Promise.allSettled([this.#nodes.close()]);
    const networks = [...this.#networks.values()];
    this.#networks.clear();
    const removed = await Promise.allSettled(networks.map(async (network) => (await network).remove()));
    // The first error is the root cause, because a network cannot be removed while a container still uses it.
    const failed = [...stopped, ...removed].find((each) => each.status === 'rejected');
    if (failed) throw failed.reason;
  }

  #networkOf(engine: DockerApi, group: readonly string[]): Promise<ContainerNetwork> {
    const key = group.join(' ');
    const network = this.#networks.get(key) ?? ContainerNetwork.create(engine, group, windowLabels(this.#owner));
    this.#networks.set(key, network);
    network.catch(() => this.#networks.delete(key));
    return network;
  }

  async #connect(log: (line: string) => void): Promise<{ engine: DockerApi; at: PublishedHost }> {
    const engine = await findContainerEngine();
    const at = await findPublishedHost(engine);
    this.engineSize = await engineSize(engine);
    log(`Containers run on ${engine.address}, and their ports are reachable at ${at.host}.`);
    if (at.publishAt === undefined) {
      log(
        `${at.host} is a remote machine, so container ports are exposed to its network. Servers that use a password have a random one.`,
      );
    }
    recordEngine(engine.address);
    try {
      const swept = await sweepContainers(engine.address);
      if (swept > 0)
        log(`Removed ${swept} ${swept === 1 ? 'container' : 'containers'} left over from earlier sessions.`);
    } catch (error) {
      // The error is not fatal, because leftover containers do not prevent new containers from starting. Another editor
      // window may be removing the same containers.
      log(`Could not remove leftovers from earlier sessions: ${errorMessage(error)}`);
    }
    return { engine, at };
  }

  /** Returns the kind whose image is ready: `kind` itself, or its fallback. */
  async #provideImage(
    engine: DockerApi,
    kind: ServerKind,
    { signal, progress, log }: StartOptions,
  ): Promise<ServerKind> {
    const { images, containers } = this.#settings;
    const image = images[kind];
    if (await hasImage(engine, image, signal)) return kind;
    progress({ text: text(`Pulling ${image}`, `正在拉取 ${image}`) });
    try {
      await pullImage(engine, image, { signal, progress, stallLimit: containers.pullTimeout * 1000 });
      return kind;
    } catch (error) {
      const { fallback } = servers[kind];
      if (signal.aborted || !fallback || !(await hasImage(engine, images[fallback], signal))) throw error;
      log(`Using ${images[fallback]}. ${errorMessage(error)}`);
      return fallback;
    }
  }
}

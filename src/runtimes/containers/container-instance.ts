/** One server in one container. */
import { randomUUID } from 'node:crypto';
import * as v from 'valibot';
import type { Owner } from '../../platform/processes/process-identity.ts';
import { serialQueue } from '../../platform/serial-queue.ts';
import { within } from '../../platform/timeouts.ts';
import { errorMessage, HumanError } from '../../protocol/errors.ts';
import type { Settings } from '../../protocol/settings.ts';
import { text } from '../../protocol/text.ts';
import type { Endpoint } from '../../servers/core/admin.ts';
import type { Running, ServerInstance } from '../managed-server.ts';
import type { PeerNetwork } from '../runtime.ts';
import type { ContainerNetwork } from './cluster-network.ts';
import { ContainerLog } from './container-log.ts';
import { type DockerApi, engineMessage } from './docker-api.ts';
import { labelsFor, removeContainer, removeContainers } from './labels-and-removal.ts';
import type { PublishedHost } from './published-host.ts';
import type { ImageSpec } from './testcontainers.ts';
import { container } from './testcontainers.ts';

/** From 'create' to 'runs', ms; an engine that takes longer has stopped working. */
const startLimit = 60_000;

const inspected = v.object({
  State: v.object({ Running: v.boolean(), Paused: v.boolean(), ExitCode: v.number() }),
  NetworkSettings: v.object({
    Ports: v.record(v.string(), v.nullable(v.array(v.object({ HostIp: v.string(), HostPort: v.string() })))),
  }),
});

/** The network of a server's group, and who it is there. */
interface Membership {
  readonly id: string;
  readonly network: ContainerNetwork;
}

interface InstanceOptions {
  readonly settings: Settings;
  readonly owner: Owner;
  readonly membership: Membership | undefined;
  readonly log: (line: string) => void;
}

export class ContainerInstance implements ServerInstance {
  readonly #engine: DockerApi;
  readonly #at: PublishedHost;
  readonly #limits: Settings['containers'];
  readonly #spec: ImageSpec;
  readonly #labels: Record<string, string>;
  readonly #log: ContainerLog;
  /** Ends the long requests: the one that waits for the container's end, and its log. */
  readonly #over = new AbortController();
  #id: string | undefined;
  #creating: Promise<unknown> | undefined;
  #ended: Promise<string> = Promise.resolve('');
  #endpoint: Endpoint | undefined;
  readonly #membership: Membership | undefined;
  /** Off the network of its group. */
  #apart = false;
  readonly #networkChanges = serialQueue();

  constructor(
    engine: DockerApi,
    at: PublishedHost,
    spec: ImageSpec,
    { settings, owner, log, membership }: InstanceOptions,
  ) {
    this.#log = new ContainerLog(log);
    this.#membership = membership;
    this.#engine = engine;
    this.#at = at;
    this.#limits = settings.containers;
    this.#spec = spec;
    this.#labels = labelsFor(owner, randomUUID());
  }

  get endpoint(): Endpoint {
    if (!this.#endpoint) throw new Error('The container was never started');
    return this.#endpoint;
  }

  get peers(): PeerNetwork | undefined {
    return this.#membership && { cut: () => this.#setApart(true), heal: () => this.#setApart(false) };
  }

  async boot(signal: AbortSignal): Promise<Running> {
    const before = new Date();
    const started = this.#id ? this.#startAgain(this.#id) : this.#create(signal);
    await within(startLimit, started, () => notStarted(this.#spec.image, 'it takes too long'), signal);
    const id = this.#id as string;
    const { State, NetworkSettings } = v.parse(
      inspected,
      await this.#engine.requestOk(`/containers/${id}/json`, { signal }),
    );
    this.#log.follow(this.#engine, id, before, this.#over.signal);
    if (!State.Running) return { ended: Promise.resolve(`exit code ${State.ExitCode}`) };
    const port = NetworkSettings.Ports[`${this.#spec.port}/tcp`]?.[0]?.HostPort;
    this.#endpoint = { host: this.#at.host, port: Number(port), ...this.#spec.access };
    return { ended: this.#ended };
  }

  /** Takes the container off its group's network or puts it back; one that is made meanwhile is off it, too. */
  #setApart(apart: boolean): Promise<void> {
    return this.#plug(async ({ id, network }) => {
      if (this.#apart === apart) return;
      this.#apart = apart;
      if (this.#id) await (apart ? network.disconnect(this.#id) : network.connect(this.#id, id));
    });
  }

  /** One change of where it is plugged in after the other. */
  #plug(change: (membership: Membership) => Promise<void>): Promise<void> {
    return this.#networkChanges(() => this.#membership && change(this.#membership));
  }

  async #create(signal: AbortSignal): Promise<void> {
    const created = Promise.withResolvers<void>();
    const made = await container(this.#engine, this.#at.host, {
      spec: this.#spec,
      labels: this.#labels,
      limits: this.#limits,
      publishAt: this.#at.publishAt,
      onCreated: async (id) => {
        this.#id = id;
        await this.#plug(({ id: member, network }) => (this.#apart ? Promise.resolve() : network.connect(id, member)));
        this.#ended = this.#watchEnd(id);
        created.resolve();
      },
    });
    signal.throwIfAborted();
    const started = made.start();
    this.#creating = started;
    try {
      // A container that ends at once would have Testcontainers wait for its ports for 10 s.
      await Promise.race([started, created.promise.then(() => this.#ended)]);
    } catch (error) {
      throw notStarted(this.#spec.image, errorMessage(error));
    }
  }

  async #startAgain(id: string): Promise<void> {
    this.#ended = this.#watchEnd(id);
    await this.#engine.requestOk(`/containers/${id}/start`, { method: 'POST' });
  }

  /** Resolves at the container's next end. */
  async #watchEnd(id: string): Promise<string> {
    const path = `/containers/${id}/wait?condition=next-exit`;
    try {
      const { body } = await this.#engine.request(path, { method: 'POST', limit: 0, signal: this.#over.signal });
      const code = (body as { StatusCode?: number }).StatusCode ?? 0;
      return code > 128 ? `signal ${code - 128}` : `exit code ${code}`;
    } catch {
      return 'no answer';
    }
  }

  canRetry(): Promise<boolean> {
    return Promise.resolve(false);
  }

  async kill(): Promise<void> {
    const id = this.#id;
    if (!id || !(await killContainer(this.#engine, id))) return;
    await within(15_000, this.#ended, () => new Error(`Container ${id} does not end`));
  }

  /** A new container is made by the next `boot`. */
  async clear(): Promise<void> {
    if (this.#id) await removeContainer(this.#engine, this.#id);
    this.#id = undefined;
  }

  /** On a busy machine the kernel's freezer (cgroup v1) may not get hold of all threads, and runc gives up: once more, then. */
  async pause(): Promise<void> {
    const path = `/containers/${this.#id}/pause`;
    for (let left = 10; left > 0; left -= 1) {
      const { status, body } = await this.#engine.request(path, { method: 'POST' });
      if (status < 400) return;
      if (!engineMessage(body).includes('unable to freeze')) break;
    }
    await this.#engine.requestOk(path, { method: 'POST' });
  }

  async resume(): Promise<void> {
    await this.#engine.requestOk(`/containers/${this.#id}/unpause`, { method: 'POST' });
  }

  async remove(): Promise<void> {
    // What Testcontainers is creating cannot be stopped, only waited for; it is found by its label.
    if (this.#creating) await within(startLimit, this.#creating, () => new Error('late')).catch(() => {});
    await removeContainers(this.#engine.address, this.#labels);
    this.#over.abort();
  }

  recentOutput(): Promise<string> {
    return this.#log.lastLines(AbortSignal.timeout(1000));
  }
}

/** Sends SIGKILL. @returns false if the container had already exited */
export async function killContainer(engine: DockerApi, id: string): Promise<boolean> {
  // For a container that has already exited, Docker returns 409 and Podman 4 returns 500.
  const { status, body } = await engine.request(`/containers/${id}/kill?signal=KILL`, { method: 'POST' });
  const hasExited = status === 409 || engineMessage(body).includes('can only kill running containers');
  if (status >= 400 && !hasExited) throw new Error(`Container ${id}: ${JSON.stringify(body)}`);
  return !hasExited;
}

function notStarted(image: string, message: string): HumanError {
  return new HumanError(
    'container-not-started',
    text(`A container of ${image} could not be started: ${message}`, `无法启动镜像 ${image} 的容器：${message}`),
    text(
      'Run "Distributed Lab: Doctor", or choose the runtime "processes".',
      '请运行“Distributed Lab: 环境诊断”，或把运行方式改为“processes”。',
    ),
  );
}

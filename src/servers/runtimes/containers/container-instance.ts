/** A server that runs in a container. */
import { randomUUID } from 'node:crypto';
import * as v from 'valibot';
import type { Owner } from '../../../common/platform/processes/process-identity.ts';
import { serialQueue } from '../../../common/platform/serial-queue.ts';
import { until, within } from '../../../common/platform/timeouts.ts';
import type { Settings } from '../../../common/protocol/settings.ts';
import { errorMessage, HumanError } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';
import type { Endpoint } from '../../core/admin.ts';
import { EarlyExitError, type Running, type ServerInstance } from '../managed-server.ts';
import type { PeerNetwork } from '../runtime.ts';
import type { ContainerNetwork } from './cluster-network.ts';
import { ContainerLog } from './container-log.ts';
import { type DockerApi, engineMessage } from './docker-api.ts';
import { labelsFor, removeContainer, removeContainers } from './labels-and-removal.ts';
import type { PublishedHost } from './published-host.ts';
import { container, type ImageSpec } from './testcontainers.ts';

/**
 * Timeout for creating and starting a container, in milliseconds. An engine that takes longer is assumed to be hung.
 */
const startLimit = 60_000;

/**
 * Time allowed for a running container's port to appear, in milliseconds. Docker Desktop reports ports late, and
 * sometimes never.
 * Sources: https://github.com/docker/for-mac/issues/5445 and https://github.com/docker/desktop-feedback/issues/338
 */
const portLimit = 10_000;

const inspected = v.object({
  State: v.object({ Running: v.boolean(), ExitCode: v.number(), FinishedAt: v.string() }),
  NetworkSettings: v.object({
    Ports: v.nullish(v.record(v.string(), v.nullable(v.array(v.object({ HostPort: v.string() }))))),
  }),
});

/** A server's cluster network and member ID. */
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
  /** Cancels the long-running requests that wait for the container's exit and stream its log. */
  readonly #cancellation = new AbortController();
  #id: string | undefined;
  #creating: Promise<unknown> | undefined;
  #ended: Promise<string> = Promise.resolve('');
  #endpoint: Endpoint | undefined;
  /** Whether the latest start failed because the engine published no port. */
  #lostPort = false;
  readonly #membership: Membership | undefined;
  /** Whether the container is disconnected from its cluster network. */
  #isolated = false;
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
    return this.#membership && { cut: () => this.#setIsolated(true), heal: () => this.#setIsolated(false) };
  }

  async boot(signal: AbortSignal): Promise<Running> {
    const existing = this.#id;
    // Use the engine's own time, because the clock of its virtual machine can differ from the host's.
    const since = existing ? Date.parse((await this.#inspect(signal)).State.FinishedAt) : 0;
    this.#lostPort = false;
    const started = existing ? this.#startAgain(existing) : this.#create(signal);
    await within(startLimit, started, () => notStarted(this.#spec.image, 'startup timed out'), signal);
    this.#log.follow(this.#engine, this.#id as string, new Date(since), this.#cancellation.signal);
    const port = await this.#publishedPort(signal);
    if (port === undefined) {
      await this.kill();
      // An existing container is only started again, because it holds the server's data.
      if (!existing) await this.clear();
      this.#lostPort = true;
      throw new EarlyExitError('the container engine did not publish its port');
    }
    this.#endpoint = { host: this.#at.host, port, ...this.#spec.access };
    return { ended: this.#ended };
  }

  /**
   * Waits for the container's port on the host. Returns undefined if it does not appear in time.
   * @throws EarlyExitError if the container exits.
   */
  async #publishedPort(signal: AbortSignal): Promise<number | undefined> {
    const read = async (): Promise<number | undefined> => {
      const { State, NetworkSettings } = await this.#inspect(signal);
      if (!State.Running) throw new EarlyExitError(`it exited (exit code ${State.ExitCode})`);
      return Number(NetworkSettings.Ports?.[`${this.#spec.port}/tcp`]?.[0]?.HostPort) || undefined;
    };
    // A slow engine's reply may describe a moment before the limit, so the last request is sent after it.
    return (await until(read, { pause: 50, limit: portLimit })) ?? read();
  }

  async #inspect(signal: AbortSignal): Promise<v.InferOutput<typeof inspected>> {
    return v.parse(inspected, await this.#engine.requestOk(`/containers/${this.#id}/json`, { signal }));
  }

  /**
   * Disconnects the container from its cluster network, or reconnects it. A disconnected container stays disconnected
   * if it is recreated.
   */
  #setIsolated(isolated: boolean): Promise<void> {
    return this.#changeNetwork(async ({ id, network }) => {
      if (this.#isolated === isolated) return;
      this.#isolated = isolated;
      if (this.#id) await (isolated ? network.disconnect(this.#id) : network.connect(this.#id, id));
    });
  }

  /** Applies network changes one at a time. */
  #changeNetwork(change: (membership: Membership) => Promise<void>): Promise<void> {
    return this.#networkChanges(() => this.#membership && change(this.#membership));
  }

  async #create(signal: AbortSignal): Promise<void> {
    const builder = await container(this.#engine, this.#at.host, {
      spec: this.#spec,
      labels: this.#labels,
      limits: this.#limits,
      publishAt: this.#at.publishAt,
      onCreated: async (id) => {
        this.#id = id;
        await this.#changeNetwork(({ id: member, network }) =>
          this.#isolated ? Promise.resolve() : network.connect(id, member),
        );
        this.#ended = this.#watchEnd(id);
      },
    });
    signal.throwIfAborted();
    this.#creating = builder.start();
    try {
      await this.#creating;
    } catch (error) {
      throw notStarted(this.#spec.image, errorMessage(error));
    }
  }

  async #startAgain(id: string): Promise<void> {
    this.#ended = this.#watchEnd(id);
    await this.#engine.requestOk(`/containers/${id}/start`, { method: 'POST' });
  }

  /** Resolves with the reason when the container next exits. */
  async #watchEnd(id: string): Promise<string> {
    const path = `/containers/${id}/wait?condition=next-exit`;
    try {
      const { body } = await this.#engine.request(path, {
        method: 'POST',
        limit: 0,
        signal: this.#cancellation.signal,
      });
      const code = (body as { StatusCode?: number }).StatusCode ?? 0;
      return code > 128 ? `signal ${code - 128}` : `exit code ${code}`;
    } catch {
      return 'no response';
    }
  }

  canRetry(): Promise<boolean> {
    return Promise.resolve(this.#lostPort);
  }

  async kill(): Promise<void> {
    const id = this.#id;
    if (!id || !(await killContainer(this.#engine, id))) return;
    await within(15_000, this.#ended, () => new Error(`Container ${id} did not exit after SIGKILL`));
  }

  /** Removes the container. The next `boot` creates a new one. */
  async clear(): Promise<void> {
    if (this.#id) await removeContainer(this.#engine, this.#id);
    this.#id = undefined;
  }

  /**
   * Pauses the container, retrying if necessary. On a busy machine, runc can time out before the cgroup v1 freezer has
   * stopped all threads.
   */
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
    // Testcontainers cannot cancel container creation. Wait until the container has been created, then find it by
    // label.
    if (this.#creating) await within(startLimit, this.#creating, () => new Error('late')).catch(() => {});
    await removeContainers(this.#engine.address, this.#labels);
    this.#cancellation.abort();
  }

  recentOutput(): Promise<string> {
    return this.#log.lastLines(AbortSignal.timeout(1000));
  }
}

/**
 * Sends SIGKILL.
 * @returns false if the container had already exited
 */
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
    text(`Cannot start a container from the image ${image}: ${message}`, `无法启动镜像 ${image} 的容器：${message}`),
    text(
      'Run "Distributed Lab: Doctor", or choose the "processes" runtime.',
      '请运行“Distributed Lab: 环境诊断”，或把运行方式改为“processes”。',
    ),
  );
}

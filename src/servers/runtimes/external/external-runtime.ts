/** Connects to the user's own servers at configured addresses. This runtime never starts or stops them. */
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { hostAndPort } from '../../../common/inspector/server-url.ts';
import { machine, type Owner } from '../../../common/platform/processes/process-identity.ts';
import { serialQueue } from '../../../common/platform/serial-queue.ts';
import { within } from '../../../common/platform/timeouts.ts';
import type { Settings } from '../../../common/protocol/settings.ts';
import { type CommonKind, isCommon, type ServerKind } from '../../../common/servers/server-kinds.ts';
import { errorMessage, HumanError } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';
import type { Claim, ClaimedRun, Endpoint } from '../../core/admin.ts';
import { adminOf } from '../../registry.ts';
import { NodeSet } from '../node-set.ts';
import type { Runtime, ServerNode, StartOptions } from '../runtime.ts';
import { parseAddresses } from './addresses.ts';

/** Timeout for connecting to a server and for its first response, in milliseconds. */
const responseTimeout = 5000;

const useManagedRuntime = text(
  'Switch to the "containers" or "processes" runtime.',
  '如需此操作，请把运行方式改为“containers”或“processes”。',
);

export class ExternalNode implements ServerNode {
  readonly id: string;
  readonly kind: ServerKind;
  readonly version: string;
  readonly endpoint: Endpoint;
  readonly peers = undefined;
  readonly #claim: Claim;
  readonly #onStop: () => void;
  readonly #queue = serialQueue();
  #stopped: Promise<void> | undefined;

  constructor(id: string, kind: ServerKind, version: string, claim: Claim, onStop: () => void) {
    this.id = id;
    this.kind = kind;
    this.version = version;
    this.endpoint = claim.endpoint;
    this.#claim = claim;
    this.#onStop = onStop;
  }

  readonly kill = (): Promise<void> => Promise.reject(notOwned(this.id, this.endpoint));
  readonly restart = this.kill;
  readonly pause = this.kill;
  readonly resume = this.kill;

  /** See {@link Claim.reset}. */
  reset(): Promise<void> {
    return this.#serially(() => this.#claim.reset());
  }

  /** See {@link Claim.beginRun}. */
  beginRun(setup?: string): Promise<ClaimedRun> {
    return this.#serially(() => this.#claim.beginRun(setup));
  }

  #serially<T>(work: () => Promise<T>): Promise<T> {
    return this.#queue(work).catch((error: unknown) => {
      throw error instanceof HumanError ? error : refused(this.kind, this.endpoint, error);
    });
  }

  /**
   * Deletes the lab's data and releases the server. Any data that cannot be deleted is handled the next time the server
   * is claimed.
   */
  stop(): Promise<void> {
    this.#stopped ??= this.#serially(() => this.#claim.release())
      .finally(this.#onStop)
      .catch(() => {});
    return this.#stopped;
  }

  onDown(listener: (reason: string) => void): void {
    this.#claim.onLost(listener);
  }
}

function notOwned(id: string, endpoint: Endpoint): HumanError {
  const at = hostAndPort(endpoint);
  return new HumanError(
    'not-ours',
    text(
      `${id} at ${at} is an external server, so Distributed Lab will not stop or freeze it.`,
      `${at} 上的 ${id} 是你自己的服务器，Distributed Lab 不会停止或冻结它。`,
    ),
    useManagedRuntime,
  );
}

/**
 * Uses the server addresses from the settings. Only one window can claim a server at a time, and the server must be
 * empty apart from data left by Distributed Lab. Releasing a server deletes only the lab's data.
 */
export class ExternalRuntime implements Runtime {
  readonly kind = 'external';
  readonly #settings: Settings;
  readonly #owner: Owner;
  readonly #nodes = new NodeSet();
  readonly #taken = new Set<string>();

  constructor(settings: Settings, owner: Owner) {
    this.#settings = settings;
    this.#owner = owner;
  }

  start(id: string, kind: ServerKind, options: StartOptions): Promise<ServerNode> {
    if (options.group || !isCommon(kind)) return Promise.reject(noGroup(id));
    if (options.logins) return Promise.reject(noLogins(id));
    return this.#nodes.start(options.signal, async (signal) => {
      const endpoint = this.#take(id, kind);
      const releaseAddress = (): void => void this.#taken.delete(hostAndPort(endpoint));
      try {
        options.progress({ text: text(`Connecting to ${hostAndPort(endpoint)}`, `正在连接 ${hostAndPort(endpoint)}`) });
        const service = adminOf(kind);
        const version = await probeVersion(kind, endpoint, signal);
        const claim = await service.claim(endpoint, `${this.#owner.window}@${machine}`).catch((error: unknown) => {
          throw error instanceof HumanError ? error : refused(kind, endpoint, error);
        });
        if (signal.aborted) await claim.release();
        signal.throwIfAborted();
        return new ExternalNode(id, kind, version, claim, releaseAddress);
      } catch (error) {
        releaseAddress();
        throw error;
      }
    });
  }

  close(): Promise<void> {
    return this.#nodes.close();
  }

  /** Reserves the first address of this server type that the runtime is not already using. */
  #take(id: string, kind: CommonKind): Endpoint {
    const all = parseAddresses(kind, this.#settings.external[kind]);
    const free = all.find((endpoint) => !this.#taken.has(hostAndPort(endpoint)));
    if (!free) throw noAddress(id, kind, all.length);
    this.#taken.add(hostAndPort(free));
    return free;
  }
}

/**
 * Returns the server's version. Fails immediately if the connection is refused, or after a timeout if the server does
 * not respond.
 */
async function probeVersion(kind: ServerKind, endpoint: Endpoint, signal: AbortSignal): Promise<string> {
  const attempt = new AbortController();
  const either = AbortSignal.any([signal, attempt.signal]);
  try {
    const socket = createConnection({ host: endpoint.host, port: endpoint.port });
    const connected = within(responseTimeout, once(socket, 'connect'), undefined, either).finally(() =>
      socket.destroy(),
    );
    await connected.catch((error: Error) => {
      signal.throwIfAborted();
      throw unreachable(kind, endpoint, error.message);
    });
    const late = (): HumanError => unreachable(kind, endpoint, `no response within ${responseTimeout / 1000} s`);
    const { version } = await within(responseTimeout, adminOf(kind).ready(endpoint, either), late, signal);
    return version;
  } finally {
    attempt.abort(new Error('Probe canceled'));
  }
}

function noAddress(id: string, kind: ServerKind, given: number): HumanError {
  const setting = `distributedLab.external.${kind}`;
  return new HumanError(
    'no-address',
    given === 0
      ? text(
          `There is no address for ${id}: the setting ${setting} is empty.`,
          `没有 ${id} 的地址：设置项 ${setting} 为空。`,
        )
      : text(
          `There is no address for ${id}: the setting ${setting} lists only ${given}, and the lab needs more.`,
          `没有 ${id} 的地址：设置项 ${setting} 只有 ${given} 个，而实验需要更多。`,
        ),
    text(
      'Add addresses to that setting, separated by commas, or choose another runtime.',
      '请在该设置项中填写（多个用逗号分隔），或换一种运行方式。',
    ),
  );
}

/**
 * Creates an error explaining that an external server cannot join a lab's cluster. External servers have their own
 * peers, and a lab must not partition the user's network.
 */
function noGroup(id: string): HumanError {
  return new HumanError(
    'no-group',
    text(
      `${id} cannot be an external server, because it belongs to a cluster whose members the lab kills and partitions.`,
      `${id} 属于一组彼此相连的服务器，实验要停掉它们、切断它们之间的网络，因此不能使用你自己的服务器。`,
    ),
    useManagedRuntime,
  );
}

/**
 * Returns the error for a lab that creates login roles. Roles are server-wide, but a lab may use only one database on
 * an external server.
 */
function noLogins(id: string): HumanError {
  return new HumanError(
    'no-logins',
    text(
      `${id} cannot be an external server, because the lab creates server-wide login roles on it.`,
      `实验要在 ${id} 里创建自己的登录角色，这些角色属于整台服务器，因此不能使用你自己的服务器。`,
    ),
    useManagedRuntime,
  );
}

/**
 * Returns the error for a server that is reachable but unusable. For example, the server may be a read-only replica or
 * part of a cluster, or the account may lack privileges.
 */
function refused(kind: ServerKind, endpoint: Endpoint, cause: unknown): HumanError {
  const at = hostAndPort(endpoint);
  const message = errorMessage(cause);
  return new HumanError(
    'server-refused',
    text(`The ${kind} server at ${at} cannot be used: ${message}`, `${at} 上的 ${kind} 无法使用：${message}`),
    text(
      'Use a writable standalone server and an account with full privileges.',
      '实验需要一台可写的单机服务器，以及拥有全部权限的用户。',
    ),
    { cause },
  );
}

function unreachable(kind: ServerKind, endpoint: Endpoint, cause: string): HumanError {
  const at = hostAndPort(endpoint);
  return new HumanError(
    'unreachable',
    text(`Cannot connect to ${kind} at ${at}: ${cause}.`, `${at} 上没有可用的 ${kind}：${cause}。`),
    text(
      `Check that the server is running and that the address in distributedLab.external.${kind} is correct.`,
      `请确认它正在运行，并检查 distributedLab.external.${kind} 中的地址。`,
    ),
  );
}

/** Servers that the user has and gives the addresses of. They are used, never started or stopped. */
import { once } from 'node:events';
import { createConnection } from 'node:net';
import type { Owner } from '../../platform/processes/process-identity.ts';
import { machine } from '../../platform/processes/process-identity.ts';
import { serialQueue } from '../../platform/serial-queue.ts';
import { within } from '../../platform/timeouts.ts';
import { errorMessage, HumanError } from '../../protocol/errors.ts';
import { hostAndPort } from '../../protocol/inspector/server-url.ts';
import { type CommonKind, isCommon, type ServerKind } from '../../protocol/server-kinds.ts';
import type { Settings } from '../../protocol/settings.ts';
import { text } from '../../protocol/text.ts';
import type { Claim, ClaimedRun, Endpoint } from '../../servers/core/admin.ts';
import { adminOf } from '../../servers/registry.ts';
import { NodeSet } from '../node-set.ts';
import type { Runtime, ServerNode, StartOptions } from '../runtime.ts';
import { parseAddresses } from './addresses.ts';

/** A server that is there answers in less, ms. */
const answerLimit = 5000;

const useManagedRuntime = text(
  'For this choose the runtime "containers" or "processes".',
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

  /** Deletes the lab's data and releases the server. The next claim deals with anything that could not be deleted. */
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
      `${id} at ${at} is a server of yours: Distributed Lab does not stop or freeze it.`,
      `${at} 上的 ${id} 是你自己的服务器，Distributed Lab 不会停止或冻结它。`,
    ),
    useManagedRuntime,
  );
}

/**
 * Uses the addresses of the settings. A server is taken for one window at a time, has to be empty (or hold what Distributed
 * Lab has left), and loses only the lab's own data when it is released.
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
      const giveBack = (): void => void this.#taken.delete(hostAndPort(endpoint));
      try {
        options.progress({ text: text(`Connecting to ${hostAndPort(endpoint)}`, `正在连接 ${hostAndPort(endpoint)}`) });
        const service = adminOf(kind);
        const version = await answering(kind, endpoint, signal);
        const claim = await service.claim(endpoint, `${this.#owner.window}@${machine}`).catch((error: unknown) => {
          throw error instanceof HumanError ? error : refused(kind, endpoint, error);
        });
        if (signal.aborted) await claim.release();
        signal.throwIfAborted();
        return new ExternalNode(id, kind, version, claim, giveBack);
      } catch (error) {
        giveBack();
        throw error;
      }
    });
  }

  close(): Promise<void> {
    return this.#nodes.close();
  }

  /** The first address of this kind that no other node of ours has. */
  #take(id: string, kind: CommonKind): Endpoint {
    const all = parseAddresses(kind, this.#settings.external[kind]);
    const free = all.find((endpoint) => !this.#taken.has(hostAndPort(endpoint)));
    if (!free) throw noAddress(id, kind, all.length);
    this.#taken.add(hostAndPort(free));
    return free;
  }
}

/** The version of a server that answers. One that cannot be reached is told at once, one that is silent after a while. */
async function answering(kind: ServerKind, endpoint: Endpoint, signal: AbortSignal): Promise<string> {
  const attempt = new AbortController();
  const either = AbortSignal.any([signal, attempt.signal]);
  try {
    const socket = createConnection({ host: endpoint.host, port: endpoint.port });
    const connected = within(answerLimit, once(socket, 'connect'), undefined, either).finally(() => socket.destroy());
    await connected.catch((error: Error) => {
      signal.throwIfAborted();
      throw unreachable(kind, endpoint, error.message);
    });
    const late = (): HumanError => unreachable(kind, endpoint, `no answer within ${answerLimit / 1000} s`);
    const { version } = await within(answerLimit, adminOf(kind).ready(endpoint, either), late, signal);
    return version;
  } finally {
    attempt.abort(new Error('given up'));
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
          `There is no address for ${id}: the setting ${setting} has ${given}, and the lab needs more.`,
          `没有 ${id} 的地址：设置项 ${setting} 只有 ${given} 个，而实验需要更多。`,
        ),
    text(
      'Give it there, several separated by commas, or choose another runtime.',
      '请在该设置项中填写（多个用逗号分隔），或换一种运行方式。',
    ),
  );
}

/** Servers of the user know of others of theirs, and what lies between them is not ours to cut. */
function noGroup(id: string): HumanError {
  return new HumanError(
    'no-group',
    text(
      `${id} is one of several servers that know of one another and that the lab kills and cuts off from each other: they cannot be servers of yours.`,
      `${id} 属于一组彼此相连的服务器，实验要停掉它们、切断它们之间的网络，因此不能使用你自己的服务器。`,
    ),
    useManagedRuntime,
  );
}

/** Logins are the whole server's, and in a server of the user's nothing is ours but one database. */
function noLogins(id: string): HumanError {
  return new HumanError(
    'no-logins',
    text(
      `The lab makes logins of its own in ${id}, which belong to the whole server: it cannot be a server of yours.`,
      `实验要在 ${id} 里创建自己的登录角色，这些角色属于整台服务器，因此不能使用你自己的服务器。`,
    ),
    useManagedRuntime,
  );
}

/** It answers but cannot be used: a read-only replica, a cluster, a user with too few rights. */
function refused(kind: ServerKind, endpoint: Endpoint, cause: unknown): HumanError {
  const at = hostAndPort(endpoint);
  const message = errorMessage(cause);
  return new HumanError(
    'server-refused',
    text(`The ${kind} at ${at} cannot be used: ${message}`, `${at} 上的 ${kind} 无法使用：${message}`),
    text(
      'A lab needs a single server that may be written to, and a user who may do everything there.',
      '实验需要一台可写的单机服务器，以及拥有全部权限的用户。',
    ),
    { cause },
  );
}

function unreachable(kind: ServerKind, endpoint: Endpoint, cause: string): HumanError {
  const at = hostAndPort(endpoint);
  return new HumanError(
    'unreachable',
    text(`No ${kind} answers at ${at}: ${cause}.`, `${at} 上没有可用的 ${kind}：${cause}。`),
    text(
      `Check that it runs and that the address in distributedLab.external.${kind} is right.`,
      `请确认它正在运行，并检查 distributedLab.external.${kind} 中的地址。`,
    ),
  );
}

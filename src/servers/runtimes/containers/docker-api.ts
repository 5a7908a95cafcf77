/**
 * A client for the container engine's HTTP API. Unlike Testcontainers, whose requests can hang indefinitely, this
 * client enforces timeouts. Testcontainers is used only to create and start containers. All other operations (ping,
 * pull, kill, pause and cleanup) use this client. dockerode cannot cancel its image and network inspections, and
 * it is too slow to load for the ping that chooses a runtime.
 * Source: https://docs.docker.com/reference/api/engine/
 */
import type { IncomingMessage, RequestOptions } from 'node:http';
import {
  accessHint,
  dockerPackages as engineOrigin,
  installHint,
} from '../../../common/platform/executables/install-hints.ts';
import { HumanError } from '../../../common/text/errors.ts';
import { text } from '../../../common/text/text.ts';
import type { EngineSize } from '../runtime.ts';
import { certificates, type EngineAddress, engineAddresses, parseEngineAddress } from './docker-address.ts';

/**
 * Default request timeout in milliseconds. The timeout is long enough for a busy container engine to respond, but
 * prevents callers from hanging indefinitely.
 */
const requestLimit = 15_000;

/**
 * Time allowed for Docker Desktop to leave Resource Saver mode, in milliseconds. Restarting its VM takes 3 to 10 s.
 * Source: https://docs.docker.com/desktop/use-desktop/resource-saver/
 */
const wakeLimit = 12_000;

export interface EngineRequest {
  readonly method?: 'GET' | 'POST' | 'DELETE';
  /** Timeout for the complete response in milliseconds, or 0 for no timeout. */
  readonly limit?: number;
  /** The request body, sent as JSON. */
  readonly body?: object;
  readonly signal?: AbortSignal | undefined;
}

export interface EngineResponse {
  readonly status: number;
  /** The parsed body, or the raw text if it is not JSON. */
  readonly body: unknown;
}

/** Thrown when the engine does not respond in time. */
class EngineTimeout extends Error {}

export class DockerApi {
  readonly address: EngineAddress;

  constructor(address: EngineAddress) {
    this.address = address;
  }

  /** @throws the socket's error, or the signal's reason */
  async request(path: string, options: EngineRequest = {}): Promise<EngineResponse> {
    const limit = options.limit ?? requestLimit;
    const timer = new AbortController();
    const timeout = limit > 0 ? setTimeout(() => timer.abort(new EngineTimeout('no response')), limit) : undefined;
    const signal = options.signal ? AbortSignal.any([timer.signal, options.signal]) : timer.signal;
    try {
      const response = await this.stream(path, options.method ?? 'GET', signal, options.body);
      const chunks: Buffer[] = [];
      for await (const chunk of response) chunks.push(chunk as Buffer);
      const raw = Buffer.concat(chunks).toString('utf8');
      return { status: response.statusCode ?? 0, body: jsonOr(raw) };
    } catch (error) {
      throw signal.aborted ? signal.reason : error;
    } finally {
      clearTimeout(timeout);
    }
  }

  /**
   * Sends a request that must succeed, and returns the response body.
   * @throws HumanError 'engine-refused' with the engine's error message, or 'engine-silent' on a timeout.
   */
  async requestOk(path: string, options: EngineRequest = {}): Promise<unknown> {
    let reply: EngineResponse;
    try {
      reply = await this.request(path, options);
    } catch (error) {
      throw options.signal?.aborted ? error : unreachable(this.address, error);
    }
    if (reply.status >= 400) throw refused(engineMessage(reply.body));
    return reply.body;
  }

  /** @throws HumanError 'no-engine', 'engine-silent', 'engine-denied' */
  async ping(limit: number): Promise<void> {
    try {
      const { status, body } = await this.request('/_ping', { limit });
      if (status !== 200) throw refused(engineMessage(body));
    } catch (error) {
      throw unreachable(this.address, error);
    }
  }

  /**
   * Sends a request and resolves when the response headers arrive. The request has no timeout, but `signal` can abort
   * it.
   */
  async stream(path: string, method: string, signal: AbortSignal, body?: object): Promise<IncomingMessage> {
    const { secure, ...transport } = parseEngineAddress(this.address);
    const headers = { Host: 'docker', ...(body && { 'Content-Type': 'application/json' }) };
    const options: RequestOptions = { ...transport, path, method, signal, agent: false, headers };
    const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
    // Importing node:http would load all of its exports, including WebSocket, which slows startup.
    const { request: send } = process.getBuiltinModule(secure ? 'node:https' : 'node:http');
    const request = send(secure ? { ...options, ...(await certificates()) } : options);
    request.once('response', resolve);
    request.on('error', reject);
    request.end(body && JSON.stringify(body));
    return promise;
  }
}

function jsonOr(raw: string): unknown {
  try {
    return JSON.parse(raw);
  } catch {
    return raw;
  }
}

/** Extracts the error message from an engine response. */
export function engineMessage(body: unknown): string {
  const message = (body as { message?: unknown } | null)?.message ?? body;
  return (typeof message === 'string' ? message : JSON.stringify(message)).trim();
}

/** Returns the product name and version, such as 'Podman 4.3.1'. */
export async function engineName(engine: DockerApi): Promise<string> {
  const {
    Version = '?',
    Platform,
    Components = [],
  } = (await engine.requestOk('/version')) as {
    Version?: string;
    Components?: { Name?: string }[];
    Platform?: { Name?: string };
  };
  // Detect Podman from the component list, because its `Platform` field contains the operating system name.
  const isPodman = Components.some(({ Name }) => Name?.startsWith('Podman'));
  return `${isPodman ? 'Podman' : Platform?.Name || 'Docker'} ${Version}`;
}

/** Returns undefined if the engine does not report its size. */
export async function engineSize(engine: DockerApi): Promise<EngineSize | undefined> {
  const { NCPU, MemTotal } = (await engine.requestOk('/info')) as { NCPU?: number; MemTotal?: number };
  return NCPU && MemTotal ? { processors: NCPU, memory: MemTotal } : undefined;
}

/**
 * Returns the first engine that responds, allowing `limit` milliseconds for each address. An engine in a virtual
 * machine also gets time to wake up.
 * @throws HumanError with the most informative failure if no engine responds.
 */
export async function findContainerEngine(
  limit = 2000,
  platform: NodeJS.Platform = process.platform,
): Promise<DockerApi> {
  // The addresses share this deadline, because several of them can lead to the same engine.
  const awakeBy = performance.now() + wakeLimit;
  let failure: HumanError | undefined;
  for (const address of await engineAddresses()) {
    const engine = new DockerApi(address);
    const maySleep = platform !== 'linux' || address.endsWith('/.docker/desktop/docker.sock');
    try {
      await engine.ping(maySleep ? Math.max(limit, awakeBy - performance.now()) : limit);
      return engine;
    } catch (error) {
      if (!(error instanceof HumanError)) throw error;
      // Prefer a timeout or permission error, which is more informative than a 'no-engine' error.
      if (!failure || (failure.code === 'no-engine' && error.code !== 'no-engine')) failure = error;
    }
  }
  throw failure ?? unreachable('', new Error('none found'));
}

function refused(message: string): HumanError {
  return new HumanError(
    'engine-refused',
    text(`The container engine rejected the request: ${message}`, `容器引擎拒绝了请求：${message}`),
    text('Try again, or choose the "processes" runtime.', '请重试，或把运行方式改为“processes”。'),
  );
}

function unreachable(address: EngineAddress, error: unknown): HumanError {
  if (error instanceof HumanError) return error;
  const cause = error instanceof Error ? error : new Error(String(error));
  const { code } = cause as NodeJS.ErrnoException;
  const where = process.env.DOCKER_HOST === address ? `${address} (DOCKER_HOST)` : address;
  if (cause instanceof EngineTimeout) {
    return new HumanError(
      'engine-silent',
      text(
        `The container engine at ${where} accepts connections but is not responding.`,
        `${where} 上的容器引擎接受连接，但没有任何响应。`,
      ),
      text('Restart it, or choose the "processes" runtime.', '请重启容器引擎，或把运行方式改为“processes”。'),
      { cause },
    );
  }
  if (code === 'EACCES' || code === 'EPERM') {
    return new HumanError(
      'engine-denied',
      text(
        `You do not have permission to use the container engine at ${where}.`,
        `当前用户无权访问 ${where} 上的容器引擎。`,
      ),
      accessHint(parseEngineAddress(address).socketPath ?? ''),
      { cause },
    );
  }
  return new HumanError(
    'no-engine',
    text(
      `Cannot connect to a container engine at ${where}: ${cause.message}`,
      `${where} 上没有可用的容器引擎：${cause.message}`,
    ),
    installHint(engineOrigin),
    { cause },
  );
}

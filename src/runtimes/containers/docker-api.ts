/**
 * A container engine over its HTTP interface, every request limited in time. Testcontainers creates and starts
 * containers; all else (is it there, pull, kill, pause, sweep) is asked here, because its own requests can wait for ever.
 * Source: https://docs.docker.com/reference/api/engine/
 */
import type { IncomingMessage, RequestOptions } from 'node:http';
import { accessHint, dockerPackages as engineOrigin, installHint } from '../../platform/executables/install-hints.ts';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';
import type { EngineAddress } from './docker-address.ts';
import { certificates, engineAddresses, parseEngineAddress } from './docker-address.ts';

/** ms; a busy engine takes its time, a silent one must not hold anybody up. */
const requestLimit = 15_000;

export interface EngineRequest {
  readonly method?: 'GET' | 'POST' | 'DELETE';
  /** ms until the answer is complete (until its head, for a stream); 0: none. */
  readonly limit?: number;
  /** Sent as JSON. */
  readonly body?: object;
  readonly signal?: AbortSignal | undefined;
}

export interface EngineResponse {
  readonly status: number;
  /** Parsed JSON, or the text as it is. */
  readonly body: unknown;
}

/** The engine did not answer in time. */
class Silence extends Error {}

export class DockerApi {
  readonly address: EngineAddress;

  constructor(address: EngineAddress) {
    this.address = address;
  }

  /** @throws the socket's error, or the signal's reason */
  async request(path: string, options: EngineRequest = {}): Promise<EngineResponse> {
    const limit = options.limit ?? requestLimit;
    const timer = new AbortController();
    const timeout = limit > 0 ? setTimeout(() => timer.abort(new Silence('no answer')), limit) : undefined;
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
   * Like `request`, for what has to succeed.
   * @throws HumanError 'engine-refused' with the engine's own words; 'engine-silent'
   */
  async requestOk(path: string, options: EngineRequest = {}): Promise<unknown> {
    let answer: EngineResponse;
    try {
      answer = await this.request(path, options);
    } catch (error) {
      throw options.signal?.aborted ? error : unreachable(this.address, error);
    }
    if (answer.status >= 400) throw refused(engineMessage(answer.body));
    return answer.body;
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

  /** Resolves when the response headers arrive. Only the signal limits the wait. */
  async stream(path: string, method: string, signal: AbortSignal, body?: object): Promise<IncomingMessage> {
    const { secure, ...reach } = parseEngineAddress(this.address);
    const headers = { Host: 'docker', ...(body && { 'Content-Type': 'application/json' }) };
    const options: RequestOptions = { ...reach, path, method, signal, agent: false, headers };
    const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>();
    // An import of it would load all that it offers, WebSockets too: a fifth of a second at each start.
    const { request: ask } = process.getBuiltinModule(secure ? 'node:https' : 'node:http');
    const request = ask(secure ? { ...options, ...(await certificates()) } : options);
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

/** The engine's own words for what went wrong. */
export function engineMessage(body: unknown): string {
  const message = (body as { message?: unknown } | null)?.message ?? body;
  return (typeof message === 'string' ? message : JSON.stringify(message)).trim();
}

/** The product and its version, such as 'Podman 4.3.1'. */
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
  // Podman reports the operating system as its platform.
  const isPodman = Components.some(({ Name }) => Name?.startsWith('Podman'));
  return `${isPodman ? 'Podman' : Platform?.Name || 'Docker'} ${Version}`;
}

/** The first engine that answers within `limit` ms each. @throws HumanError, that of the most telling address */
export async function findContainerEngine(limit = 2000): Promise<DockerApi> {
  let failure: HumanError | undefined;
  for (const address of await engineAddresses()) {
    const engine = new DockerApi(address);
    try {
      await engine.ping(limit);
      return engine;
    } catch (error) {
      if (!(error instanceof HumanError)) throw error;
      // One that is there but silent or forbidden says more than one that is not there.
      if (!failure || (failure.code === 'no-engine' && error.code !== 'no-engine')) failure = error;
    }
  }
  throw failure ?? unreachable('', new Error('none found'));
}

function refused(message: string): HumanError {
  return new HumanError(
    'engine-refused',
    text(`The container engine refused: ${message}`, `容器引擎拒绝了请求：${message}`),
    text('Try again, or choose the runtime "processes".', '请重试，或把运行方式改为“processes”。'),
  );
}

function unreachable(address: EngineAddress, error: unknown): HumanError {
  if (error instanceof HumanError) return error;
  const cause = error instanceof Error ? error : new Error(String(error));
  const { code } = cause as NodeJS.ErrnoException;
  const where = process.env.DOCKER_HOST === address ? `${address} (DOCKER_HOST)` : address;
  if (cause instanceof Silence) {
    return new HumanError(
      'engine-silent',
      text(
        `The container engine at ${where} accepts connections but does not answer.`,
        `${where} 上的容器引擎接受连接，但没有任何响应。`,
      ),
      text('Restart it, or choose the runtime "processes".', '请重启容器引擎，或把运行方式改为“processes”。'),
      { cause },
    );
  }
  if (code === 'EACCES' || code === 'EPERM') {
    return new HumanError(
      'engine-denied',
      text(`You may not use the container engine at ${where}.`, `当前用户无权访问 ${where} 上的容器引擎。`),
      accessHint(parseEngineAddress(address).socketPath ?? ''),
      { cause },
    );
  }
  return new HumanError(
    'no-engine',
    text(
      `No container engine answers at ${where}: ${cause.message}`,
      `${where} 上没有可用的容器引擎：${cause.message}`,
    ),
    installHint(engineOrigin),
    { cause },
  );
}

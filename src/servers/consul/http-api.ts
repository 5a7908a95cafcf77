/** Questions to a Consul, over its HTTP API. Source: Consul's API documentation, "Consistency Modes" and "Blocking Queries". */
import { setTimeout as delay } from 'node:timers/promises';
import type { Endpoint } from '../core/admin.ts';

/** A server that serves answers within this, ms. */
const answerLimit = 4000;

export interface ConsulRequest {
  readonly method?: 'GET' | 'PUT' | 'DELETE';
  /** Sent as JSON. */
  readonly body?: unknown;
  /** Given up after so many ms. */
  readonly limit?: number;
  readonly signal?: AbortSignal;
}

export interface Reply<Body> {
  readonly body: Body;
  readonly headers: Headers;
}

/** It has answered with an error. */
export class ConsulRefusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message.trim());
    this.status = status;
  }
}

/**
 * Asks a Consul and reads its answer, which is JSON.
 * @param path with the query: '/v1/catalog/services?stale'
 * @throws ConsulRefusal; the connection's error; a TimeoutError
 */
export async function requestConsul<Body>(
  { host, port }: Endpoint,
  path: string,
  { method = 'GET', body, limit = answerLimit, signal }: ConsulRequest = {},
): Promise<Reply<Body>> {
  const late = AbortSignal.timeout(limit);
  const response = await fetch(`http://${host}:${port}${path}`, {
    method,
    signal: signal ? AbortSignal.any([signal, late]) : late,
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (!response.ok) throw new ConsulRefusal(response.status, text || response.statusText);
  return { body: JSON.parse(text) as Body, headers: response.headers };
}

/**
 * Does something that needs the leader and may be done twice. During an election a server answers 500 or nothing, and so it does
 * for a moment after one, or after a cut: it knows its leader before it has a connection to it.
 * @throws the last error, when there was no way for 20 s
 */
export async function retryDuringElection<T>(attempt: () => Promise<T>): Promise<T> {
  for (const end = performance.now() + 20_000; ; await delay(30)) {
    try {
      return await attempt();
    } catch (error) {
      const passes = error instanceof ConsulRefusal ? error.status === 500 : (error as Error).name === 'TimeoutError';
      if (!passes || performance.now() > end) throw error;
    }
  }
}

/** For `catch`: takes the answer that there is no such thing for `value`. */
export function ifNotFound<T>(value: T): (error: unknown) => Pick<Reply<T>, 'body'> {
  return (error) => {
    if (error instanceof ConsulRefusal && error.status === 404) return { body: value };
    throw error;
  };
}

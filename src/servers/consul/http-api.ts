/** Requests to Consul's HTTP API. Source: Consul's API documentation, "Consistency Modes" and "Blocking Queries". */
import { retryUntilReady } from '../../common/platform/timeouts.ts';
import type { Endpoint } from '../core/admin.ts';

/** The default request timeout, which is long enough for any healthy server to respond. */
const defaultTimeoutMs = 4000;

export interface ConsulRequest {
  readonly method?: 'GET' | 'PUT' | 'DELETE';
  /** Sent as JSON. */
  readonly body?: unknown;
  /** Timeout in milliseconds. */
  readonly limit?: number;
  readonly signal?: AbortSignal;
}

export interface Reply<Body> {
  readonly body: Body;
  readonly headers: Headers;
}

/** An error response from Consul. */
export class ConsulRefusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message.trim());
    this.status = status;
  }
}

/**
 * Sends a request to Consul and parses the JSON response.
 * @param path The path and query string, such as '/v1/catalog/services?stale'.
 * @throws ConsulRefusal if the server returns an error.
 * @throws Error if the connection fails, or TimeoutError if the request times out.
 */
export async function requestConsul<Body>(
  { host, port }: Endpoint,
  path: string,
  { method = 'GET', body, limit = defaultTimeoutMs, signal }: ConsulRequest = {},
): Promise<Reply<Body>> {
  const timeout = AbortSignal.timeout(limit);
  const response = await fetch(`http://${host}:${port}${path}`, {
    method,
    signal: signal ? AbortSignal.any([signal, timeout]) : timeout,
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  if (!response.ok) throw new ConsulRefusal(response.status, text || response.statusText);
  return { body: JSON.parse(text) as Body, headers: response.headers };
}

/**
 * Retries an idempotent operation that requires a leader. During an election, requests fail with status 500 or time
 * out. Requests can also fail just after an election or a network partition, while servers are still connecting to the
 * leader.
 * @throws the last error if the operation is still failing after 20 seconds.
 */
export function retryDuringElection<T>(attempt: () => Promise<T>): Promise<T> {
  const isTransient = (error: Error): boolean =>
    error instanceof ConsulRefusal ? error.status === 500 : error.name === 'TimeoutError';
  return retryUntilReady(20_000, 30, attempt, (error) => !isTransient(error) && error);
}

/** Returns a `catch` handler that treats a 404 response as if its body were `value`. */
export function ifNotFound<T>(value: T): (error: unknown) => Pick<Reply<T>, 'body'> {
  return (error) => {
    if (error instanceof ConsulRefusal && error.status === 404) return { body: value };
    throw error;
  };
}

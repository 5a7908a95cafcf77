/**
 * Calls operations on other processes. Each call is an HTTP POST through a link on the loopback interface, and is never
 * retried.
 */

import type { Call, CallFailure } from '../../../common/learner-api/api.ts';
import type { PeerCalls } from '../../../common/protocol/client-messages.ts';
import type { CallerLine, Tracer } from '../../../servers/instrumentation/tracer.ts';
import { maxBodyBytes, readJson, toBoundedJson } from '../json-body.ts';

class CallError extends Error implements CallFailure {
  readonly answered: boolean;

  constructor(message: string, answered: boolean) {
    super(message);
    this.answered = answered;
  }
}

/** The header that identifies the calling command and its request, to which the receiver's work belongs. */
export const parentHeader = 'x-distributed-lab-parent';

interface Post {
  readonly to: string;
  readonly port: number;
  readonly operation: string;
  readonly body: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Timeout in milliseconds. */
  readonly limit: number;
}

/** @param line for a program, which is not on the stack: the line to record, or null if it is unknown */
export function createCall({ ports, token, limit }: PeerCalls, tracer: Tracer, line?: CallerLine | null): Call {
  return async <Reply>(to: string, operation: string, request: unknown): Promise<Reply> => {
    const port = ports[to];
    if (port === undefined) throw new Error(`${tracer.name} has no link to a process named ${to}.`);
    const payload = toBoundedJson(request, `The request to ${to} is longer than ${maxBodyBytes} bytes.`);
    const reply = await tracer.command<unknown>(
      {
        operation: `call ${operation}`,
        service: to,
        args: payload,
        line,
        refused: (error) => error instanceof CallError && error.answered,
      },
      (_notice, ids) => {
        const headers = {
          authorization: `Bearer ${token}`,
          ...(ids && { [parentHeader]: `${ids.op} ${ids.request}` }),
        };
        return post({ to, port, operation, body: JSON.stringify(payload), headers, limit }, tracer);
      },
    );
    return reply as Reply;
  };
}

/** @throws CallError if the receiver returns an error or does not respond. */
function post({ to, port, operation, body, headers, limit }: Post, run: Pick<Tracer, 'onEnd'>): Promise<unknown> {
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  let isOver = false;
  const onNoResponse = ({ message }: Error): void => {
    if (isOver) return;
    reject(new CallError(`${to} did not respond to '${operation}' (${message}), so the outcome is unknown.`, false));
  };
  // Importing node:http would load all of its exports, including WebSocket, which takes longer than the rest of client
  // startup.
  const { request: open } = process.getBuiltinModule('node:http');
  const options = { host: '127.0.0.1', port, method: 'POST', path: `/${encodeURIComponent(operation)}` };
  // Use a new connection for each call, because the server could close a keep-alive connection just as it is reused.
  const outgoing = open({ ...options, agent: false, headers: { ...headers, 'content-type': 'application/json' } });
  const timer = setTimeout(() => outgoing.destroy(new Error(`no reply within ${limit} ms`)), limit);
  outgoing.once('error', onNoResponse);
  outgoing.once('response', (response) => {
    readJson(response).then((reply) => {
      if (response.statusCode === 200) resolve(reply);
      else reject(new CallError(`${to} responded to '${operation}' with an error: ${errorOf(reply)}`, true));
    }, onNoResponse);
  });
  outgoing.end(body);
  // The caller's code must not continue after its run, so the promise never settles.
  const forget = run.onEnd(() => {
    isOver = true;
    clearTimeout(timer);
    outgoing.destroy();
  });
  return promise.finally(() => {
    clearTimeout(timer);
    forget();
  });
}

function errorOf(reply: unknown): string {
  return String((reply as { readonly error?: unknown } | null)?.error);
}

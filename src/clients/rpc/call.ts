/** Asks other processes for their operations: a POST over HTTP on the loopback, through the lab's link, sent once. */

import type { Tracer } from '../../instrumentation/tracer.ts';
import type { Call, CallFailure } from '../../learner-api/api.ts';
import type { PeerCalls } from '../../protocol/client-messages.ts';
import { maxBodyBytes, readJson, toBoundedJson } from '../json-body.ts';

class CallError extends Error implements CallFailure {
  readonly answered: boolean;

  constructor(message: string, answered: boolean) {
    super(message);
    this.answered = answered;
  }
}

/** Names the command that asks, so that what is done for it can be told as its doing. */
export const parentHeader = 'x-distributed-lab-parent';

interface Post {
  readonly to: string;
  readonly port: number;
  readonly operation: string;
  readonly body: string;
  readonly headers: Readonly<Record<string, string>>;
  /** ms */
  readonly limit: number;
}

export function createCall({ ports, token, limit }: PeerCalls, tracer: Tracer): Call {
  return async <Reply>(to: string, operation: string, request: unknown): Promise<Reply> => {
    const port = ports[to];
    if (port === undefined) throw new Error(`${tracer.name} has no link to a process ${to}.`);
    const asked = toBoundedJson(request, `The request to ${to} is longer than ${maxBodyBytes} bytes.`);
    const reply = await tracer.command<unknown>(
      {
        operation: `call ${operation}`,
        service: to,
        args: asked,
        refused: (error) => error instanceof CallError && error.answered,
      },
      (_notice, op) => {
        const headers = {
          authorization: `Bearer ${token}`,
          ...(op === undefined ? {} : { [parentHeader]: String(op) }),
        };
        return post({ to, port, operation, body: JSON.stringify(asked), headers, limit });
      },
    );
    return reply as Reply;
  };
}

/** @throws CallError */
function post({ to, port, operation, body, headers, limit }: Post): Promise<unknown> {
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  const unanswered = ({ message }: Error): void =>
    reject(new CallError(`${to} did not answer '${operation}' (${message}): nobody knows whether it was done.`, false));
  // An import of it would load all that it offers, WebSockets too, which takes longer than all the rest of a client.
  const { request: open } = process.getBuiltinModule('node:http');
  const options = { host: '127.0.0.1', port, method: 'POST', path: `/${encodeURIComponent(operation)}` };
  // A connection for each: one that is kept may be closed by the other side just when it is used again.
  const asking = open({ ...options, agent: false, headers: { ...headers, 'content-type': 'application/json' } });
  const timer = setTimeout(() => asking.destroy(new Error(`no reply within ${limit} ms`)), limit);
  asking.once('error', unanswered);
  asking.once('response', (response) => {
    readJson(response).then((reply) => {
      if (response.statusCode === 200) resolve(reply);
      else reject(new CallError(`${to} answered '${operation}' with an error: ${errorOf(reply)}`, true));
    }, unanswered);
  });
  asking.end(body);
  return promise.finally(() => clearTimeout(timer));
}

function errorOf(reply: unknown): string {
  return String((reply as { readonly error?: unknown } | null)?.error);
}

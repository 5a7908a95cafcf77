/** An HTTP call from one of the user's processes to a named service. */
import type { IncomingMessage } from 'node:http';
import type { Address } from '../../../servers/network/link.ts';
import { mailRoute } from '../../setup/service-file/route-patterns.ts';
import type { HttpResponse } from './response.ts';

/** The gateway of the process that takes a call, which serves only to identify it. A test double has none. */
export type Receiver = { readonly client: { readonly id: string } } | undefined;

/** An entry of `services` whose traffic is decoded. */
export interface Callee {
  /** Whether it answers for an outside host. */
  readonly isOutside?: boolean;
  /** Waits while the service restarts. */
  address(): Promise<Address>;
  /** Sends a call to one of the service's copies. Without it, every call goes to {@link address}. */
  balance?<T>(route: string, send: (address: Address, receiver: Receiver) => Promise<T>): Promise<T>;
  /** Returns the idempotency key that the callee is known to honor. */
  keyOf?(request: IncomingMessage, body: string): string | undefined;
}

/** Marks the response to a repeated idempotency key. Stripe's API uses the same header. */
export const replayHeader = 'idempotent-replayed';

/** Resolves with undefined if the connection to the callee fails. `arrived` is called when the callee can take the call. */
export type Deliver = (arrived?: (receiver: Receiver) => void) => Promise<CallResponse | undefined>;

export interface CallResponse extends HttpResponse {
  readonly status: number;
  readonly rawHeaders: readonly string[];
  readonly bytes: Buffer;
}

export interface Call {
  readonly method: string;
  /** Includes the query. */
  readonly path: string;
  /** A JSON or form body as a value, and any other body as text. */
  readonly body: unknown;
  /** The key that the callee honors, or else the value of a header such as Idempotency-Key. */
  readonly idempotencyKey: string | undefined;
  /** Resolves if the connection closes before the caller has its response. */
  readonly closed: Promise<void>;
  isClosed: boolean;
  /** Responds in the callee's place, as a gateway does. The delivery goes on. */
  respond(response: CallResponse): void;
  /** Resolves with the argument of `respond`. */
  readonly replacement: Promise<CallResponse>;
  /** Decides when and how often the call is delivered. Without a response, the caller's connection is reset. */
  route(deliver: Deliver): Promise<CallResponse | undefined>;
}

/** Returns a call, and the function that reports that its connection has closed without a response. */
export function newCall(sent: Pick<Call, 'method' | 'path' | 'body' | 'idempotencyKey'>): [Call, () => void] {
  const { promise: closed, resolve } = Promise.withResolvers<void>();
  const { promise: replacement, resolve: respond } = Promise.withResolvers<CallResponse>();
  const call: Call = { ...sent, closed, isClosed: false, respond, replacement, route: (deliver) => deliver() };
  const close = (): void => {
    call.isClosed = true;
    resolve();
  };
  return [call, close];
}

/** SMTP has one reply for all temporary failures. */
export const failureStatus = (line: string, status: number): number => (line.startsWith(mailRoute) ? 451 : status);

/** Returns the response of a gateway that did not get one from the callee. SDKs expect `error` to be an object. */
export function gatewayError(line: string, status: number, message: string): CallResponse {
  const body = JSON.stringify({ error: { message } });
  const rawHeaders = ['Content-Type', 'application/json'];
  return { status: failureStatus(line, status), headers: {}, rawHeaders, body, bytes: Buffer.from(body) };
}

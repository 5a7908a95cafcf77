import type { Outcome, Tracer } from '../../instrumentation/tracer.ts';
import type { Call } from '../../learner-api/api.ts';
import type { ClientLink } from '../../protocol/client-messages.ts';

export interface RoleContext {
  readonly name: string;
  /** The namespace of the client's file. */
  readonly code: Readonly<Record<string, unknown>>;
  readonly links: Readonly<Record<string, ClientLink>>;
  readonly tracer: Tracer;
  /** Asks the other processes that it may call. */
  readonly call: Call;
}

/** What a client can be asked to do, by name of the operation. */
export type Role = Readonly<Record<string, (key: string, value: unknown) => Promise<Outcome>>>;

/** The code exports something else than its role asks for. */
export class InvalidClientError extends Error {}

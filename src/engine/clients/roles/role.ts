import type { Call } from '../../../common/learner-api/api.ts';
import type { ClientLink } from '../../../common/protocol/client-messages.ts';
import type { Outcome, Tracer } from '../../../servers/instrumentation/tracer.ts';

export interface RoleContext {
  readonly name: string;
  /** The exports of the client's file. */
  readonly code: Readonly<Record<string, unknown>>;
  readonly links: Readonly<Record<string, ClientLink>>;
  readonly tracer: Tracer;
  /** Calls an operation on another process. The client must have a link to that process. */
  readonly call: Call;
}

/** The operations that a client supports, by name. */
export type Role = Readonly<Record<string, (key: string, value: unknown) => Promise<Outcome>>>;

/** Thrown when the code does not provide what its role requires. */
export class InvalidClientError extends Error {}

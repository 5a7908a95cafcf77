/** Messages between the lab process and a client process. Client code is untrusted, so its messages are validated. */
import * as v from 'valibot';
import type { InstrumentedSources } from './coverage-probes.ts';
import { completion, invoke, passed, type SourceLine, sourceLine, watch } from './history.ts';
import { type TimeRequest, timeReports } from './time-skips.ts';

const { index: _i, ...invokeFields } = invoke.entries;
const { index: _j, ...completionFields } = completion.entries;
const { index: _k, ...watchFields } = watch.entries;

/** A client's connection settings for a server. The address is always one of the lab's proxies. */
export interface ClientLink {
  readonly kind: string;
  readonly host: string;
  readonly port: number;
  readonly user?: string;
  readonly password?: string;
  readonly database?: string;
  /** Session timeout in milliseconds, for servers that have sessions. */
  readonly sessionTimeout?: number;
}

/** Settings for calls between processes. */
export interface PeerCalls {
  /** Maps each process name to the loopback port of the proxy for that process. */
  readonly ports: Readonly<Record<string, number>>;
  /** Whether the client accepts calls from other processes. */
  readonly serves: boolean;
  /** A secret shared only by the run's processes. */
  readonly token: string;
  /** Call timeout in milliseconds. */
  readonly limit: number;
}

/** Specifies which module export a client runs. */
export type ClientEntry =
  /** The default export, which implements a role such as 'lock'. */
  | { readonly role: string }
  /** A named export that creates an object with a method for each operation. */
  | { readonly part: string; readonly operations: readonly string[] };

/**
 * Specifies where a client should pause. The client pauses at the nth command boundary that matches all of the given
 * fields.
 */
export interface Boundary {
  /**
   * With 'before', the client pauses just before sending the command. With 'after', the client pauses once the response
   * arrives, before the calling code receives it.
   */
  readonly side?: 'before' | 'after';
  /** The command's operation name: 'postgres.query', 'call reserve', 'redis.xadd'. */
  readonly operation?: string;
  /** The server or process that the command is sent to. */
  readonly service?: string;
  /**
   * A SQL command ('commit prepared') or write ('update account'), which is matched by meaning. Any other text must
   * occur in the statement, arguments or request. Case is ignored.
   */
  readonly words?: string;
  /** The operation that issues the command, such as 'release'. */
  readonly during?: string;
  /** The source line that issues the command. Null matches only commands that have no source line. */
  readonly line?: SourceLine | null;
  /** The occurrence number, starting at 1. */
  readonly nth: number;
}

/** The driver hooks through which a program reports its source lines. */
export interface ProgramHooks {
  /** A private folder in which the client creates the program's channel. */
  readonly folder: string;
  /** Arguments to insert after the program's executable. */
  readonly arguments: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

export type ToClient =
  | {
      readonly type: 'load';
      readonly name: string;
      /** The client's zero-based index in the run. */
      readonly ordinal: number;
      /** The number of the client's first command. A restarted client continues its numbering. */
      readonly firstCommand: number;
      readonly runs: ClientEntry;
      /** Absolute path of the code to run. */
      readonly file: string;
      /** Whether to report a debug port and wait for a debugger before loading the code. */
      readonly debug: boolean;
      /** The labs folder. Source lines in built-in labs and patterns are reported relative to it. */
      readonly labs: string;
      readonly links: Readonly<Record<string, ClientLink>>;
      readonly calling: PeerCalls;
      /** The milliseconds skipped so far. Present only if the run may skip time. */
      readonly skipped?: number | undefined;
      /** Whether every command waits for a `go` message. */
      readonly stepped?: boolean | undefined;
      /** Present if the run measures the coverage of this client's code. */
      readonly instrumented?: InstrumentedSources | undefined;
      /** Present if the code is a program that should report its source lines. */
      readonly hooks?: ProgramHooks | undefined;
      /** Additional environment variables for a program. */
      readonly environment?: Readonly<Record<string, string>>;
      /** Whether later runs will start the same program from this process. */
      readonly isRepeated?: boolean;
    }
  /** Starts the run. `epoch` is time zero: the lab process's `process.hrtime.bigint()` as a decimal string. */
  | { readonly type: 'begin'; readonly epoch: string }
  | {
      readonly type: 'invoke';
      /** The target client within the process. */
      readonly name: string;
      readonly op: number;
      readonly operation: string;
      readonly key?: string;
      readonly value?: unknown;
    }
  /** Sets a crash point that triggers only once. The client responds with an `armed` message. */
  | { readonly type: 'arm'; readonly name: string; readonly id: number; readonly boundary: Boundary }
  /** Removes a crash point and resumes any operation that is waiting at it. */
  | { readonly type: 'go'; readonly name: string; readonly id: number }
  /** Sets the clock skew in milliseconds. A negative value sets the clock back. */
  | { readonly type: 'clock'; readonly ahead: number }
  | TimeRequest
  | { readonly type: 'freeze' }
  /** Kills the process's programs and closes their connections. The client responds with a `killed` message. */
  | { readonly type: 'kill' }
  /** Ends the run and prepares the process for reuse. */
  | { readonly type: 'leave' };

/** The client within the process that sent the message. */
const sender = { client: v.string() };
const port = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65_535));
const failure = { error: v.string(), stack: v.string(), line: v.optional(sourceLine) };

const heldCommand = v.object({
  command: v.object({ operation: v.string(), service: v.string(), args: v.unknown() }),
  op: passed.entries.parent,
  line: v.optional(sourceLine),
  parent: passed.entries.parent,
  /** Whether it shares an ordered connection with the operation's other commands to that server. */
  inOrder: v.boolean(),
  id: v.number(),
  /** Set if the program has closed the connection, for example after its driver's timeout. */
  abandoned: v.optional(v.boolean()),
});
export type HeldCommand = v.InferOutput<typeof heldCommand>;

export const fromClient = v.variant('type', [
  /** The code has loaded. `port` is where the client accepts calls on 127.0.0.1. */
  v.object({ type: v.literal('loaded'), ...sender, port: v.optional(port) }),
  /**
   * The code could not be loaded. The cause is a compile error ('compile'), incorrect exports ('shape') or an exception
   * during loading ('threw').
   */
  v.object({ type: v.literal('unfit'), why: v.picklist(['compile', 'shape', 'threw']), ...sender, ...failure }),
  /** One of the process's clients threw an uncaught error, and the process is exiting. */
  v.object({ type: v.literal('crashed'), ...failure }),
  /** Reports that a command was sent, a command completed, or a watch fired. */
  v.object({
    type: v.literal('event'),
    ...sender,
    event: v.variant('type', [v.object(invokeFields), v.object(completionFields), v.object(watchFields)]),
  }),
  /** An invoked operation has completed. The lab process assigns the timestamp. */
  v.object({
    type: v.literal('done'),
    ...sender,
    op: completionFields.op,
    outcome: v.pick(v.object(completionFields), ['type', 'value', 'token', 'fence', 'lease', 'error', 'line']),
  }),
  /** The port on 127.0.0.1 that a debugger can attach to. */
  v.object({ type: v.literal('debugger'), ...sender, port }),
  /** Acknowledges `arm`. */
  v.object({ type: v.literal('armed'), ...sender, id: v.number() }),
  /** The client is waiting at a crash point. */
  v.object({ type: v.literal('crash-point'), ...sender, id: v.number(), at: passed, command: completionFields.op }),
  /** In step mode, a command is ready to be sent. The message is repeated if the command is abandoned. */
  v.object({ type: v.literal('held'), ...sender, held: heldCommand }),
  v.object({ type: v.literal('thawed') }),
  v.object({ type: v.literal('killed') }),
  ...timeReports,
  /** The process has executed a branch for the first time in this run. */
  v.object({ type: v.literal('branch'), index: v.number() }),
  /** Acknowledges `leave`, once all activity from the run has stopped. */
  v.object({ type: v.literal('left') }),
  /** The main thread's scheduling lag in milliseconds, excluding time that the thread spent running. */
  v.object({ type: v.literal('late'), late: v.number() }),
  /** The client has reconnected to a server. Commands sent while it was disconnected were rejected. */
  v.object({ type: v.literal('connected'), ...sender, service: v.string() }),
  /** The client has opened a session. Server state that belongs to the session is attributed to this client. */
  v.object({
    type: v.literal('session'),
    ...sender,
    service: v.string(),
    /** The driver library used for the session. */
    library: v.pipe(v.string(), v.maxLength(100)),
    id: v.string(),
  }),
]);
export type FromClient = v.InferOutput<typeof fromClient>;

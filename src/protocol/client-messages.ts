/** Messages between the lab process and a client process. The client's code is not trusted: what it sends is checked. */
import * as v from 'valibot';
import { completion, invoke, passed, type SourceLine, sourceLine, watch } from './history.ts';

const { index: _i, ...invokeFields } = invoke.entries;
const { index: _j, ...completionFields } = completion.entries;
const { index: _k, ...watchFields } = watch.entries;

/** How a client reaches a service: always one of the lab's proxies. */
export interface ClientLink {
  readonly kind: string;
  readonly host: string;
  readonly port: number;
  readonly user?: string;
  readonly password?: string;
  readonly database?: string;
  /** After how much silence a session is to end, ms; where a service has sessions. */
  readonly sessionTimeout?: number;
}

/** How a client asks other processes, and lets itself be asked. */
export interface PeerCalls {
  /** By name of the process: the port of the link to it, on 127.0.0.1. */
  readonly ports: Readonly<Record<string, number>>;
  /** Whether others may ask it. */
  readonly serves: boolean;
  /** Known to the processes of the run alone. */
  readonly token: string;
  /** So long it waits for a reply, ms. */
  readonly limit: number;
}

/** What a client runs of its code. */
export type ClientEntry =
  /** The default export, as what the role asks for: 'lock'. */
  | { readonly role: string }
  /** The export of this name, which makes an object with a method for each of the operations. */
  | { readonly part: string; readonly operations: readonly string[] };

/** Where a client is to stand: at the n-th boundary that fits. What is left out fits whatever is there. */
export interface Boundary {
  /** Before a command is sent; after its reply has come, before the code has it. */
  readonly side?: 'before' | 'after';
  /** Of the command: 'postgres.query', 'call reserve', 'redis.xadd'. */
  readonly operation?: string;
  /** The server, or the process, that the command goes to. */
  readonly service?: string;
  /** What the statement, the arguments or the request contain, in capitals or not: 'commit prepared'. */
  readonly words?: string;
  /** The operation that issues the command: 'release'. */
  readonly during?: string;
  /** Where in the client's code it is issued. */
  readonly line?: SourceLine;
  /** Counts from 1. */
  readonly nth: number;
}

export type ToClient =
  | {
      readonly type: 'load';
      readonly name: string;
      /** Its place among the clients of the run, from 0. */
      readonly ordinal: number;
      /** Number of its first command: one that was started again goes on counting. */
      readonly firstCommand: number;
      readonly runs: ClientEntry;
      /** Absolute path of the code to run. */
      readonly file: string;
      /** Waits for a debugger before it loads the code, and tells where it listens. */
      readonly debug: boolean;
      /** Lines are reported relative to this folder where they lie below `root`. */
      readonly labs: string;
      readonly links: Readonly<Record<string, ClientLink>>;
      readonly calling: PeerCalls;
    }
  /** The run begins. `epoch`: zero of its clock, `process.hrtime.bigint()` of the lab process as a decimal string. */
  | { readonly type: 'begin'; readonly epoch: string }
  | {
      readonly type: 'invoke';
      /** Which of the process's clients is asked. */
      readonly name: string;
      readonly op: number;
      readonly operation: string;
      readonly key?: string;
      readonly value?: unknown;
    }
  /** Arms a crash point, which is confirmed; it is for one time. */
  | { readonly type: 'arm'; readonly name: string; readonly id: number; readonly boundary: Boundary }
  /** Takes a crash point away, and lets go on what stands there. */
  | { readonly type: 'go'; readonly name: string; readonly id: number }
  /** How far its clock is ahead from now on, ms; less than 0: behind. */
  | { readonly type: 'clock'; readonly ahead: number }
  | { readonly type: 'freeze' }
  /** The run is over, and the process is kept for another. */
  | { readonly type: 'leave' };

/** Which of the process's clients it is that speaks. */
const speaker = { client: v.string() };
const port = v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65_535));
const failure = { error: v.string(), stack: v.string(), line: v.optional(sourceLine) };

export const fromClient = v.variant('type', [
  /** `port`: where it can be asked, on 127.0.0.1. */
  v.object({ type: v.literal('loaded'), ...speaker, port: v.optional(port) }),
  /** The code cannot be run. 'compile': it is no TypeScript that runs; 'shape': it exports the wrong thing; 'threw': it threw while it was loaded. */
  v.object({ type: v.literal('unfit'), why: v.picklist(['compile', 'shape', 'threw']), ...speaker, ...failure }),
  /** An error that nobody caught, of whichever of its clients; the process ends with it. */
  v.object({ type: v.literal('crashed'), ...failure }),
  /** A command to a service: its invoke, then its completion; and what a watch tells that it has set. */
  v.object({
    type: v.literal('event'),
    ...speaker,
    event: v.variant('type', [v.object(invokeFields), v.object(completionFields), v.object(watchFields)]),
  }),
  /** An operation that was asked for has ended; when, is for the lab process to say. */
  v.object({
    type: v.literal('done'),
    ...speaker,
    op: completionFields.op,
    outcome: v.pick(v.object(completionFields), ['type', 'value', 'token', 'fence', 'lease', 'error', 'line']),
  }),
  /** A debugger can attach here, on 127.0.0.1. */
  v.object({ type: v.literal('debugger'), ...speaker, port }),
  /** It will stand where it was told to. */
  v.object({ type: v.literal('armed'), ...speaker, id: v.number() }),
  /** It stands there. */
  v.object({ type: v.literal('crash-point'), ...speaker, id: v.number(), at: passed }),
  v.object({ type: v.literal('thawed') }),
  /** Nothing of the run that it was to leave goes on any more. */
  v.object({ type: v.literal('left') }),
  /** Its main thread got a turn so much too late, ms, and not for what it was doing itself. */
  v.object({ type: v.literal('late'), late: v.number() }),
  /** It has connected to a service anew: commands sent before that were refused. */
  v.object({ type: v.literal('connected'), ...speaker, service: v.string() }),
  /** It has a session at a service: what the server says of that session it says of this client. */
  v.object({
    type: v.literal('session'),
    ...speaker,
    service: v.string(),
    /** What it speaks to the service by. */
    library: v.pipe(v.string(), v.maxLength(100)),
    id: v.string(),
  }),
]);
export type FromClient = v.InferOutput<typeof fromClient>;

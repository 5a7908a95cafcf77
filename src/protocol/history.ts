/**
 * The history of a run: what is written to the file, what the checkers read and what the panel draws.
 * One JSON object a line, the header first. `docs/history.md` describes it for people.
 * Operations follow Jepsen: an `invoke`, then one of `ok` (it happened), `fail` (it did not) or `info` (nobody knows).
 */

import * as v from 'valibot';
import { faultKinds } from './faults.ts';

/**
 * Nanoseconds since the run began, on one monotonic clock shared by all processes of the machine.
 * Each process stamps its own events, so lines stand in the order of arrival and a time can step back by a little: sort by time.
 */
const time = v.pipe(v.number(), v.integer(), v.minValue(0));
const index = v.pipe(v.number(), v.integer(), v.minValue(0));
const bilingual = v.object({ en: v.string(), 'zh-cn': v.string() });

export const sourceLine = v.object({ file: v.string(), line: v.pipe(v.number(), v.integer(), v.minValue(1)) });
/** A line of a client's code: `file` is relative to the folder of labs, '/'-separated ('redis-lock/naive.ts', '../patterns/redis-lock.ts'), or absolute when it is the learner's; `line` counts from 1. */
export type SourceLine = v.InferOutput<typeof sourceLine>;

const json = v.custom<unknown>(() => true);

export const runHeader = v.object({
  type: v.literal('run'),
  /** Version of this format. */
  format: v.literal(1),
  run: v.string(),
  lab: v.string(),
  scene: v.string(),
  /** Which code the clients run: 'naive', 'reference', or a file's path. */
  client: v.string(),
  /** The scene was played without its faults. */
  faultless: v.optional(v.boolean()),
  /** The client that had a debugger: it may have stood at breakpoints, and no wait of the scene had a limit. */
  debugged: v.optional(v.string()),
  runtime: v.string(),
  /** Wall-clock time of time 0, ISO 8601; for people only, nothing is computed from it. */
  startedAt: v.string(),
  processes: v.array(v.string()),
  /** Who can reach whom: 'A>redis'. */
  links: v.optional(v.array(v.string())),
  /** Of processes that each run a part of the code: its name, by theirs. */
  parts: v.optional(v.record(v.string(), v.string())),
  services: v.array(
    v.object({
      id: v.string(),
      kind: v.string(),
      version: v.string(),
      /** Of servers that talk to one another, over a network that can be cut: the name that they share. */
      group: v.optional(v.string()),
      /** After how much silence it ends a client's session, ns; where the lab says so. */
      sessionTimeout: v.optional(time),
      /** What the clients speak to it by; where there are several. */
      library: v.optional(v.string()),
    }),
  ),
});
export type RunHeader = v.InferOutput<typeof runHeader>;

const operationFields = {
  index,
  time,
  process: v.string(),
  /** 'acquire', 'release', 'work'; a command to a service is 'redis.set'. */
  operation: v.string(),
  /** Joins an invoke with its completion; unique in the run. */
  op: index,
  /** The operation that issued this command. */
  parent: v.optional(index),
  /** Id of the service that a command goes to. */
  service: v.optional(v.string()),
  key: v.optional(v.string()),
  value: v.optional(json),
  line: v.optional(sourceLine),
};

export const invoke = v.object({ type: v.literal('invoke'), ...operationFields });
export const completion = v.object({
  type: v.picklist(['ok', 'fail', 'info']),
  ...operationFields,
  /** The lock's own value: who holds it. */
  token: v.optional(v.string()),
  /** Fencing token, decimal. */
  fence: v.optional(v.string()),
  /** For a lock with a lease: it is held from `from` (when the winning request was sent) for `length` at the most. */
  lease: v.optional(v.object({ from: time, length: time })),
  error: v.optional(v.string()),
});

/** A watch tells the client that set it of a change, once. By the client's word, as its commands are. */
export const watch = v.object({
  type: v.literal('watch'),
  index,
  time,
  process: v.string(),
  /** Id of the service that told. */
  service: v.string(),
  key: v.string(),
  /** The service's word for the change: 'NodeDeleted', 'NodeChildrenChanged'. */
  event: v.string(),
  /** `op` of the command that set the watch. */
  setBy: index,
  /** The operation that issued that command; it may be over by now. */
  parent: index,
  /** Where the watch was set. */
  line: v.optional(sourceLine),
});

export const faultKind = v.picklist(faultKinds);

/** A boundary between two commands of a client: before one is sent, or after its reply has come and before the code has it. */
export const passed = v.object({
  side: v.picklist(['before', 'after']),
  /** Of the command: 'postgres.query', 'call reserve'. */
  operation: v.string(),
  service: v.string(),
  /** What is sent, in a line: a statement, arguments, a request. */
  words: v.pipe(v.string(), v.maxLength(500)),
  /** The operation that issues the command. */
  parent: index,
});
export type Passed = v.InferOutput<typeof passed>;

export const fault = v.object({
  type: v.literal('fault'),
  index,
  time,
  fault: faultKind,
  phase: v.picklist(['begin', 'end']),
  /** A process ('A'), a service node ('redis'), or a link ('A>redis'). */
  target: v.string(),
  /** Joins begin and end. */
  id: index,
  /** 'scene' when the scene placed it, 'learner' when the person did. */
  by: v.picklist(['scene', 'learner']),
  /** Of 'stop': where. */
  at: v.optional(passed),
});

/** What a server itself says of a key: its value, the process that the value names, and how long the lease has to run. */
export const serverState = v.object({
  type: v.literal('state'),
  index,
  time,
  service: v.string(),
  key: v.string(),
  /** null: the key does not exist. */
  value: v.nullable(v.string()),
  /** The process the value belongs to, where that is known. */
  owner: v.nullable(v.string()),
  /** Lease left at `time`, ns; null: none. */
  left: v.nullable(time),
  /** The server's word for the change: 'set', 'del', 'expired', 'pexpire'; 'seen' for a look without a change. */
  cause: v.string(),
  /** Of an ephemeral znode: the session that it goes with, hexadecimal; null: of a znode that goes with none. */
  session: v.optional(v.nullable(v.string())),
  /** Of a znode that stands in a queue: the znode whose queue it is. */
  queue: v.optional(v.string()),
  /** Of a change that a Postgres's journal tells of: the process that made it. */
  by: v.optional(v.string()),
  /** Of such a change: the transaction that made it, the server's number for it. */
  transaction: v.optional(v.string()),
  /** Since when it is so by the server's own clock: of a change that a journal tells of, when it was made, which is before it was committed. */
  since: v.optional(time),
});

export const life = v.object({
  type: v.literal('life'),
  index,
  time,
  /** A process or a service node. */
  of: v.string(),
  phase: v.picklist(['start', 'ready', 'paused', 'resumed', 'exit']),
  /** Why it ended: 'SIGKILL', 'code 1'. */
  reason: v.optional(v.string()),
});

export const logLine = v.object({ type: v.literal('log'), index, time, of: v.string(), text: v.string() });

export const verdict = v.object({
  type: v.literal('verdict'),
  index,
  time,
  /** holds: every check passed. violated: one is proven broken. unknown: nothing proven. aborted: the run could not be judged (see `reason`). */
  outcome: v.picklist(['holds', 'violated', 'unknown', 'aborted']),
  /** For aborted: 'service-down', 'cancelled', 'timeout', or what is wrong with the code: 'does-not-compile', 'does-not-fit', 'threw', 'hung', 'ended-early', 'flooded', 'out-of-memory'. */
  reason: v.optional(v.string()),
  /** What was found, in a word or a few: 'held-by-two'. Sentences change, names stay. Absent: the run could not be judged, or is older than names. */
  name: v.optional(v.string()),
  /** Whether this is what the lab says of this client. */
  expected: v.boolean(),
  /** What a colleague would say: 'B and C both held lock:order-42 for 640 ms.' */
  sentence: bilingual,
  /** How it came about: 'A's DEL at 2.30 s removed B's lock…' */
  cause: v.optional(bilingual),
  /** `op` numbers of the smallest set of operations that proves a violation. */
  operations: v.array(index),
  /** Where in the code these operations were done: the line of the last command of each. */
  places: v.optional(v.array(v.object({ op: index, process: v.string(), line: sourceLine }))),
  /** The `op` that is to blame, and its line. */
  guilty: v.optional(index),
  line: v.optional(sourceLine),
  /** Where on the time axis the violation is. */
  interval: v.optional(v.object({ from: time, to: time })),
  /** What was measured, by name: `docs/history.md` has the names and units. */
  figures: v.optional(v.record(v.string(), v.number())),
});

export const historyEvent = v.variant('type', [invoke, completion, watch, fault, serverState, life, logLine, verdict]);

export type Invoke = v.InferOutput<typeof invoke>;
export type Completion = v.InferOutput<typeof completion>;
export type WatchNotice = v.InferOutput<typeof watch>;
export type Fault = v.InferOutput<typeof fault>;
export type ServerState = v.InferOutput<typeof serverState>;
export type Life = v.InferOutput<typeof life>;
export type LogLine = v.InferOutput<typeof logLine>;
export type Verdict = v.InferOutput<typeof verdict>;
export type HistoryEvent = v.InferOutput<typeof historyEvent>;
/** An event before the recorder numbers it. */
export type Unrecorded<E extends HistoryEvent = HistoryEvent> = E extends HistoryEvent ? Omit<E, 'index'> : never;

export interface History {
  readonly header: RunHeader;
  readonly events: readonly HistoryEvent[];
}

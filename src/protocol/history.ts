/**
 * The history of a run: what is written to the file, what the checkers read and what the panel draws.
 * One JSON object a line, the header first. The tables of `docs/history.md` are made of the fields and their comments.
 * Operations follow Jepsen: an `invoke`, then one of `ok` (it happened), `fail` (it did not) or `info` (nobody knows).
 */

import * as v from 'valibot';
import { faultKinds } from './faults.ts';
import { bilingual } from './text-schema.ts';

/**
 * Nanoseconds since the run began, on one monotonic clock shared by all processes of the machine.
 * Each process stamps its own events, so lines stand in the order of arrival and a time can step back by a little: sort by time.
 */
const time = v.pipe(v.number(), v.integer(), v.minValue(0));
const index = v.pipe(v.number(), v.integer(), v.minValue(0));

export const sourceLine = v.object({ file: v.string(), line: v.pipe(v.number(), v.integer(), v.minValue(1)) });
/** A line of a client's code: `file` is relative to the folder of labs, '/'-separated ('redis-lock/naive.ts', '../patterns/redis-lock.ts'), or absolute when it is the learner's; `line` counts from 1. */
export type SourceLine = v.InferOutput<typeof sourceLine>;

const json = v.custom<unknown>(() => true);

export const runService = v.object({
  id: v.string(),
  kind: v.string(),
  version: v.string(),
  /** Of servers that talk to one another, over a network that can be cut: the name that they share. */
  group: v.optional(v.string()),
  /** After how much silence it ends a client's session, ns; where the lab says so. */
  sessionTimeout: v.optional(time),
  /** What the clients speak to it by; where there are several: 'zookeeper' (native), 'node-zookeeper-client'. */
  library: v.optional(v.string()),
});

export const runHeader = v.object({
  type: v.literal('run'),
  /** Version of this format. */
  format: v.literal(1),
  /** The run's own name. */
  run: v.string(),
  lab: v.string(),
  scene: v.string(),
  /** Which code the clients ran: `"naive"`, `"reference"`, or a file's path. */
  client: v.string(),
  /** `true`: the scene was played without its faults, to see whether they are what breaks it. */
  faultless: v.optional(v.boolean()),
  /** The client that had a debugger: it may have stood at breakpoints (`life` `"paused"`), and no wait of the scene had a limit. */
  debugged: v.optional(v.string()),
  /** Where the servers ran: `"containers"`, `"processes"`, `"external"`. */
  runtime: v.string(),
  /** Wall-clock time of time 0, ISO 8601; for people, nothing is computed from it. */
  startedAt: v.string(),
  /** The processes that took part: clients that all play one role, or parts that each have code of their own. */
  processes: v.array(v.string()),
  /** Who can reach whom: `"A>redis"`; `"orders>accounts"` between two processes. */
  links: v.optional(v.array(v.string())),
  /** Of processes that each run a part of the code: which. One that was killed can be started again under its name. */
  parts: v.optional(v.record(v.string(), v.string())),
  /** The servers. */
  services: v.array(runService),
});
export type RunHeader = v.InferOutput<typeof runHeader>;

const operationFields = {
  index,
  time,
  /** The client that did it. */
  process: v.string(),
  /**
   * What a client is asked for: `"acquire"`, `"work"`, `"release"`; what it sends to a server: `"redis.set"`; what it asks
   * another process for: `"call reserve"`.
   */
  operation: v.string(),
  /** The same in an invoke and its completion, unique in the run. */
  op: index,
  /**
   * The `op` of the operation that issued this command; of an operation that another process has asked for, the `op` of its
   * call.
   */
  parent: v.optional(index),
  /** Of a command: `id` of the server it goes to, or name of the process that is called. */
  service: v.optional(v.string()),
  /** What it is about; `acquire` and `release` always have one. */
  key: v.optional(v.string()),
  /**
   * At the invoke the arguments, at the completion the reply; `null` is the server's nil. Of a release: whether the lock was
   * still held; of a write: whether it was made; of a work that was stopped because the lock was lost: `false`.
   */
  value: v.optional(json),
  /** Where in the client's code; `file` is relative to the folder of the labs, lines count from 1. */
  line: v.optional(sourceLine),
};

export const invoke = v.object({ type: v.literal('invoke'), ...operationFields });
export const completion = v.object({
  type: v.picklist(['ok', 'fail', 'info']),
  ...operationFields,
  /** The lock's own value, where it names one acquisition. */
  token: v.optional(v.string()),
  /** Fencing token, decimal. */
  fence: v.optional(v.string()),
  /**
   * A lock with a lease is held from `from` (when the winning request was sent) for `length` ns at the most. `stated`: the code has
   * said so itself.
   */
  lease: v.optional(v.object({ from: time, length: time, stated: v.optional(v.literal(true)) })),
  /** Of an answer by ZooKeeper: the client's session in which it came, hexadecimal. */
  session: v.optional(v.string()),
  /** What the client was told. */
  error: v.optional(v.string()),
});

/** A watch tells the client that set it of a change, once. By the client's word, as its commands are. */
export const watch = v.object({
  type: v.literal('watch'),
  index,
  time,
  /** The client that is told. */
  process: v.string(),
  /** `id` of the server. */
  service: v.string(),
  /** What has changed. */
  key: v.string(),
  /** The server's word for the change: `"NodeCreated"`, `"NodeDeleted"`, `"NodeDataChanged"`, `"NodeChildrenChanged"`. */
  event: v.string(),
  /** The `op` of the command that set the watch. */
  setBy: index,
  /** The `op` of the operation that issued that command; it may be over by now. */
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
export type CommandBoundary = v.InferOutput<typeof passed>;

export const fault = v.object({
  type: v.literal('fault'),
  index,
  time,
  fault: faultKind,
  phase: v.picklist(['begin', 'end']),
  /** A client (`"A"`), a server (`"redis"`), or a link (`"A>redis"`). */
  target: v.string(),
  /** Joins begin and end. */
  id: index,
  /** Who placed it. */
  by: v.picklist(['scene', 'learner']),
  /** Of 'stop': the crash point. */
  at: v.optional(passed),
});

/** What a server itself says of a key: its value, the process that the value names, and how long the lease has to run. */
export const serverState = v.object({
  type: v.literal('state'),
  index,
  time,
  /** `id` of the server. */
  service: v.string(),
  key: v.string(),
  /** Null: the key does not exist; empty: it was written and gone before it could be read. */
  value: v.nullable(v.string()),
  /** The process that the value belongs to, where that is known. */
  owner: v.nullable(v.string()),
  /** What is left of the lease at `time`, ns; null: no lease. */
  left: v.nullable(time),
  /** The server's word for the change: `"set"`, `"del"`, `"expired"`…; `"seen"` for a look without a change. */
  cause: v.string(),
  /**
   * Of an ephemeral znode: the session that it goes with, hexadecimal; null for a znode that goes with none. Its `owner` is
   * the client whose session that is, whatever is written in it.
   */
  session: v.optional(v.nullable(v.string())),
  /** Of a znode that stands in a queue: the znode whose queue it is. */
  queue: v.optional(v.string()),
  /** Of a change in a Postgres: the process that made it, by the name of its connection. */
  by: v.optional(v.string()),
  /** Of a change in a Postgres: the transaction that made it, by the server's number; changes of one transaction have one number. */
  transaction: v.optional(v.string()),
  /**
   * Since when it is so by the server's own clock, ns of the run; of a change that is told by a journal, when it was made,
   * which may be long before it was committed. If the wall clock of the server is set meanwhile, this is off by as much.
   */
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

export const logLine = v.object({
  type: v.literal('log'),
  index,
  time,
  /** A client or a server. */
  of: v.string(),
  /** A line that it has printed. */
  text: v.string(),
});

export const verdict = v.object({
  type: v.literal('verdict'),
  index,
  time,
  /** holds: every check passed. violated: one is proven broken. unknown: nothing proven. aborted: the run could not be judged (see `reason`). */
  outcome: v.picklist(['holds', 'violated', 'unknown', 'aborted']),
  /**
   * Of an aborted run: `"service-down"`, `"cancelled"`, `"timeout"`, `"observer-disconnected"`, or what is wrong with the
   * code: `"does-not-compile"`, `"does-not-fit"`, `"threw"`, `"hung"`, `"ended-early"`, `"flooded"`, `"out-of-memory"`.
   */
  reason: v.optional(v.string()),
  /**
   * What was found, in a few words of the field: `"held-by-two"`, `"stale-read"`, `"exactly-once"`. One finding has one name
   * in all labs, and keeps it when its sentence is put in other words: programs and tests go by it. Where several checks
   * passed, the name is the first one's. Absent: the run could not be judged (`reason` says why), or is older than names.
   */
  name: v.optional(v.string()),
  /** Whether this is what the lab says of this client. */
  expected: v.boolean(),
  /** What a colleague would say. */
  sentence: bilingual,
  /** How it came about, as far as the history proves it. */
  cause: v.optional(bilingual),
  /** The `op`s of the smallest set of operations that proves a violation. */
  operations: v.array(index),
  /** Where in the code these operations were done: the last command of each. */
  places: v.optional(v.array(v.object({ op: index, process: v.string(), line: sourceLine }))),
  /** The `op` to blame. */
  guilty: v.optional(index),
  /** Where that is in the code. */
  line: v.optional(sourceLine),
  /** Where on the time axis the violation is. */
  interval: v.optional(v.object({ from: time, to: time })),
  /**
   * What was measured. `commands`: commands for each time that the lock was got. `handoverP50`, `handoverP99`: from a release
   * to the next who has it, ns. `fairness`: Jain's index, 1 when all have got it equally often. `recovery`: from a holder's
   * death to the next who has it, ns. `calls`, `statements`: of one report. `touchedBefore`, `touchedAfter`, `touchedAgain`:
   * operations of which a statement broke by a change, in one schema, after the first and after the second split.
   */
  figures: v.optional(v.record(v.string(), v.number())),
  /** The number of events that were checked but not stored, because the history reached a limit. */
  omittedEvents: v.optional(index),
});

export const historyEvent = v.variant('type', [invoke, completion, watch, fault, serverState, life, logLine, verdict]);

export type Invoke = v.InferOutput<typeof invoke>;
export type Completion = v.InferOutput<typeof completion>;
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

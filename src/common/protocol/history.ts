/**
 * The schema of a run's history, which is saved to a file, read by the checkers and drawn by the panel. The file has
 * one JSON object per line, starting with the header. The tables in `docs/reference/history.md` are generated from
 * these fields and their comments.
 * Operations follow Jepsen's model: an `invoke` is followed by `ok` (it took effect), `fail` (it did not) or `info`
 * (the outcome is unknown).
 */

import * as v from 'valibot';
import { faultKinds } from '../faults/faults.ts';
import { serverErrorCodes } from '../servers/server-errors.ts';
import { appFinding } from './app/evidence.ts';
import { diagnosis } from './diagnosis-schema.ts';
import { runSummary } from './run-summary.ts';
import { callStack, sourceLine } from './source-line.ts';
import { bilingual } from './text-schema.ts';

/**
 * Nanoseconds since the run began, on a monotonic clock shared by all processes on the machine. Each process timestamps
 * its own events and lines are written in arrival order, so times can be slightly out of order. Readers should sort by
 * time.
 */
const time = v.pipe(v.number(), v.integer(), v.minValue(0));
const index = v.pipe(v.number(), v.integer(), v.minValue(0));

// biome-ignore lint/performance/noBarrelFile: These are part of the format. They are defined apart to avoid an import cycle.
export { callStack, type SourceLine, type StackFrame, sourceLine } from './source-line.ts';

const json = v.custom<unknown>(() => true);

export const runService = v.object({
  id: v.string(),
  kind: v.string(),
  version: v.string(),
  /** The name of the server's cluster. A lab can partition the network between servers in the same cluster. */
  group: v.optional(v.string()),
  /** The client session timeout in nanoseconds, if the lab sets one. */
  sessionTimeout: v.optional(time),
  /** The clients' driver library, if there is a choice: `"zookeeper"` (native) or `"node-zookeeper-client"`. */
  library: v.optional(v.string()),
});

export const runHeader = v.object({
  type: v.literal('run'),
  /** The version of the history format. */
  format: v.literal(1),
  /** The run's unique ID. */
  run: v.string(),
  lab: v.string(),
  scene: v.string(),
  /** The code that the clients ran: `"naive"`, `"reference"` or a file path. */
  client: v.string(),
  /** `true` if the scene ran with fault injection disabled, to check whether the faults caused the failure. */
  faultless: v.optional(v.boolean()),
  /**
   * The client that was being debugged. Pauses at breakpoints appear as `life` events with phase `"paused"`. Scene
   * timeouts are disabled during debugging.
   */
  debugged: v.optional(v.string()),
  /** The runtime that the servers used: `"containers"`, `"processes"` or `"external"`. */
  runtime: v.string(),
  /** The wall-clock time at which the run began, in ISO 8601 format. For display only. */
  startedAt: v.string(),
  /**
   * The names of the run's processes. In some labs, all processes are clients with the same role. In other labs, each
   * process runs a different application component (see `parts`).
   */
  processes: v.array(v.string()),
  /** The links from a process to a server (`"A>redis"`) or to another process (`"orders>accounts"`). */
  links: v.optional(v.array(v.string())),
  /**
   * The application component that each process runs, if any. A process listed here can be restarted under the same
   * name after it is killed.
   */
  parts: v.optional(v.record(v.string(), v.string())),
  /** The run's servers. */
  services: v.array(runService),
});
export type RunHeader = v.InferOutput<typeof runHeader>;

const operationFields = {
  index,
  time,
  /** The client that performed the operation. */
  process: v.string(),
  /**
   * The name of a client operation (`"acquire"`, `"work"`, `"release"`), a command sent to a server (`"redis.set"`) or
   * a call to another process (`"call reserve"`).
   */
  operation: v.string(),
  /** The operation's ID. It is unique within the run and shared by an invocation and its completion. */
  op: index,
  /**
   * The ID (`op`) of the parent operation. A command's parent is the operation that issued the command. If this
   * operation handles a call from another process, the parent is that call.
   */
  parent: v.optional(index),
  /** The `op` of the top-level operation that led to this one, through any calls and messages. */
  request: v.optional(index),
  /** For a command, the `id` of the target server or the name of the called process. */
  service: v.optional(v.string()),
  /** The connection that carried a command, identified by the `op` of its first command. */
  connection: v.optional(index),
  /**
   * The SQL transaction that a command is sent in or, in a completion, that the server reported as open after it. It is
   * identified by the `op` of its first command.
   */
  transaction: v.optional(index),
  /** The key that the operation acts on. Always present for `acquire` and `release`. */
  key: v.optional(v.string()),
  /**
   * The arguments (in an invocation) or the result (in a completion). `null` represents a nil response from the server.
   * For `release`, the result indicates whether the lock was still held. For `write`, the result indicates whether the
   * write was applied. For `work`, the result is `false` if the client stopped working because it lost the lock.
   */
  value: v.optional(json),
  /**
   * The location in the client's code. Lines start at 1. `file` is relative to the labs folder, or absolute for the
   * learner's code.
   */
  line: v.optional(sourceLine),
};

export const invoke = v.object({
  type: v.literal('invoke'),
  ...operationFields,
  /**
   * The calls that led to a command, innermost first, each with a `file`, a `line` and usually a function `name`. The
   * first frame is at `line`. If only an installed package was involved, `line` is absent and the frames have `library`.
   */
  stack: v.optional(callStack),
});
export const completion = v.object({
  type: v.picklist(['ok', 'fail', 'info']),
  ...operationFields,
  /** The value stored in the lock. Present only if the value is unique to this acquisition. */
  token: v.optional(v.string()),
  /** The fencing token, as a decimal string. */
  fence: v.optional(v.string()),
  /**
   * The lock's lease. `from` is the time at which the successful request was sent. The lease lasts at most `length`
   * nanoseconds from that time. `stated` is set if the expiration time was reported by the client's code.
   */
  lease: v.optional(v.object({ from: time, length: time, stated: v.optional(v.literal(true)) })),
  /** For a ZooKeeper response, the ID of the client session that received it, in hexadecimal. */
  session: v.optional(v.string()),
  /** The error message that the client received. */
  error: v.optional(v.string()),
});

/**
 * A one-time change notification sent to a client that set a watch. Like command events, watch events are reported by
 * the client.
 */
export const watch = v.object({
  type: v.literal('watch'),
  index,
  time,
  /** The client that received the notification. */
  process: v.string(),
  /** The server's `id`. */
  service: v.string(),
  /** The key that changed. */
  key: v.string(),
  /** The server's event type: `"NodeCreated"`, `"NodeDeleted"`, `"NodeDataChanged"` or `"NodeChildrenChanged"`. */
  event: v.string(),
  /** The `op` of the command that set the watch. */
  setBy: index,
  /**
   * The ID (`op`) of the operation that issued the `setBy` command. The operation may complete before the watch
   * fires.
   */
  parent: index,
  /** The source line that set the watch. */
  line: v.optional(sourceLine),
});

export const faultKind = v.picklist(faultKinds);

/**
 * A command boundary. The `before` boundary is just before the command is sent. The `after` boundary is when the
 * response has arrived but has not yet been returned to the client's code.
 */
export const passed = v.object({
  side: v.picklist(['before', 'after']),
  /** The command's operation name, such as `"postgres.query"` or `"call reserve"`. */
  operation: v.string(),
  service: v.string(),
  /** The command's statement, arguments or request, on one line. */
  words: v.pipe(v.string(), v.maxLength(500)),
  /** The ID (`op`) of the operation that issued the command. */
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
  /** An ID shared by the fault's `begin` and `end` events. */
  id: index,
  /** Indicates whether the fault was scripted by the scene or injected manually by the learner. */
  by: v.picklist(['scene', 'learner']),
  /**
   * The `op` of the command at which the fault was injected. Absent if the fault was not aimed at a command. A client
   * that is killed before the command never invokes it.
   */
  command: v.optional(index),
  /** The crash point where the client paused. Present only for `stop` faults. */
  at: v.optional(passed),
  /** The time skipped, in nanoseconds. Present only on the `end` event of a `time-skip` fault. */
  length: v.optional(time),
  /** The code of the error that the server returns. Present only for `reject` faults. */
  error: v.optional(v.picklist(serverErrorCodes)),
});

/** A key's state as reported by the server: its value, its owner and the remaining lease time. */
export const serverState = v.object({
  type: v.literal('state'),
  index,
  time,
  /** The server's `id`. */
  service: v.string(),
  key: v.string(),
  /**
   * The key's value, or `null` if the key does not exist. An empty string is recorded if the key was deleted before its
   * value could be read.
   */
  value: v.nullable(v.string()),
  /** The process that owns the value, if known. */
  owner: v.nullable(v.string()),
  /** The lease time remaining at `time`, in nanoseconds, or `null` if there is no lease. */
  left: v.nullable(time),
  /**
   * The type of change as reported by the server, such as `"set"`, `"del"` or `"expired"`. `"seen"` means that the
   * event records a read of the key rather than a change.
   */
  cause: v.string(),
  /**
   * The ID of the session that owns an ephemeral znode, in hexadecimal, or `null` for a persistent znode. `owner` is
   * that session's client, regardless of the znode's data.
   */
  session: v.optional(v.nullable(v.string())),
  /** For a znode in a queue, the queue's parent znode. */
  queue: v.optional(v.string()),
  /** For a Postgres change, the process that made it, identified by its connection name. */
  by: v.optional(v.string()),
  /** For a Postgres change, the server's transaction ID, which is shared by all changes in the transaction. */
  transaction: v.optional(v.string()),
  /**
   * The time at which the key entered this state, measured by the server's clock in nanoseconds since the run began. If
   * the change was read from a journal, the value is the time of the write, which may be long before the commit. If the
   * server's wall clock is adjusted before the change is observed, the value shifts by the same amount.
   */
  since: v.optional(time),
});

export const life = v.object({
  type: v.literal('life'),
  index,
  time,
  /** The name of a process or server. */
  of: v.string(),
  phase: v.picklist(['start', 'ready', 'paused', 'resumed', 'exit']),
  /** The reason for an exit, such as `"SIGKILL"` or `"exit code 1"`. */
  reason: v.optional(v.string()),
});

export const logLine = v.object({
  type: v.literal('log'),
  index,
  time,
  /** The name of a client or server. */
  of: v.string(),
  /** One line of output. */
  text: v.string(),
});

export const verdict = v.object({
  type: v.literal('verdict'),
  index,
  time,
  /**
   * `holds`: every check passed. `violated`: an invariant was violated. `unknown`: the checks were inconclusive.
   * `aborted`: the run could not be checked (see `reason`).
   */
  outcome: v.picklist(['holds', 'violated', 'unknown', 'aborted']),
  /**
   * The reason the run was aborted, such as `"service-down"`, `"cancelled"`, `"timeout"` or `"observer-disconnected"`.
   * The following reasons indicate a problem in the client's code: `"does-not-compile"`, `"does-not-fit"`, `"threw"`,
   * `"hung"`, `"ended-early"`, `"flooded"` and `"out-of-memory"`. The reason `"starved"` means that the machine was
   * overloaded.
   */
  reason: v.optional(v.string()),
  /**
   * A stable ID for the finding, such as `"held-by-two"`, `"stale-read"` or `"exactly-once"`. Scripts and tests can
   * rely on the ID, because it is the same in every lab and does not change when `sentence` is reworded. If several
   * checks passed, the first check's ID is used. This field is absent for aborted runs (see `reason`) and in older
   * histories.
   */
  name: v.optional(v.string()),
  /**
   * Present if a scene did not run as planned. `reason` is `"fault-not-injected"` if the checks passed but the code
   * never triggered a planned fault, so the run is not evidence of correctness. It is `"cut-short"` if an error or a
   * timeout ended the scene early. `note` explains what was not tested.
   */
  incomplete: v.optional(v.object({ reason: v.picklist(['fault-not-injected', 'cut-short']), note: bilingual })),
  /** Present if the machine was busy and its load could have caused this unexpected outcome. */
  busy: v.optional(v.boolean()),
  /** Whether the lab expects this outcome for this client. */
  expected: v.boolean(),
  /** A plain-language summary of the result. */
  sentence: bilingual,
  /** An explanation of the cause, based only on evidence in the history. */
  cause: v.optional(bilingual),
  /** The `op`s of the smallest set of operations that proves a violation. */
  operations: v.array(index),
  /**
   * The source line for each entry in `operations`. An operation's source line is the line that issued its last
   * command.
   */
  places: v.optional(v.array(v.object({ op: index, process: v.string(), line: sourceLine }))),
  /**
   * The IDs of the requests, transactions or messages that the failure is about, such as `"order-1"`, starting with the
   * main one. Like `keys` and `actor`, this field is absent in older histories.
   */
  ids: v.optional(v.array(v.string())),
  /** The keys and rows that the failure is about, each written like the `key` of a `state` event. */
  keys: v.optional(v.array(v.string())),
  /** The `process` and `operation` that threw or hung, or that `cause` singles out from the cited operations. */
  actor: v.optional(v.object({ process: v.string(), operation: v.string() })),
  /** The `op` of the operation that caused the violation. */
  guilty: v.optional(index),
  /** The source line that caused the failure. */
  line: v.optional(sourceLine),
  /** The calls that led to `line`, if a lab blames a command that has a `stack`. */
  stack: v.optional(callStack),
  /** For a failure of the learner's code: the `fault`, the code's `reaction`, any `advice` and the number of `replays`. */
  diagnosis: v.optional(diagnosis),
  /** The result in the terms of the lab's domain. Absent in older histories and in runs that neither passed nor failed. */
  summary: v.optional(runSummary),
  /** For a failure of the user's service: the `invariant`, the offending `rows` or `output`, and the `lesson` that teaches the fix. */
  finding: v.optional(appFinding),
  /** The time interval in which the violation occurred. */
  interval: v.optional(v.object({ from: time, to: time })),
  /**
   * Measurements from the run. `commands` is the number of commands per lock acquisition. `handoverP50` and
   * `handoverP99` measure the time from a release to the next acquisition, in nanoseconds. `fairness` is Jain's index,
   * which is 1 if all clients acquired the lock equally often. `recovery` is the time from the holder's crash to the
   * next acquisition, in nanoseconds. `calls` and `statements` count the calls and SQL statements needed to produce one
   * report. `touchedBefore` is the number of operations whose SQL is broken by a schema change in the monolith.
   * `touchedAfter` and `touchedAgain` give the same count after the first and second splits of the monolith.
   */
  figures: v.optional(v.record(v.string(), v.number())),
  /** In step mode, the time at which each move began. The verdict's text then cites moves instead of times. */
  moves: v.optional(v.array(time)),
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
/** An event that has not yet been assigned an index by the recorder. */
export type Unrecorded<E extends HistoryEvent = HistoryEvent> = E extends HistoryEvent ? Omit<E, 'index'> : never;

export interface History {
  readonly header: RunHeader;
  readonly events: readonly HistoryEvent[];
}

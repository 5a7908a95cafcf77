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
  /** The server's cluster, which a lab can partition. */
  group: v.optional(v.string()),
  /** The clients' session timeout. */
  sessionTimeout: v.optional(time),
  /** The ZooKeeper driver: `"zookeeper"` (native) or `"node-zookeeper-client"`. */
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
  /** The code under test: `"naive"`, `"reference"` or a file path. */
  client: v.string(),
  /** Whether fault injection was disabled. */
  faultless: v.optional(v.boolean()),
  /** The client that was being debugged. Breakpoints appear as `"paused"` `life` events. */
  debugged: v.optional(v.string()),
  /** `"containers"`, `"processes"` or `"external"`. */
  runtime: v.string(),
  /** The wall-clock start time, in ISO 8601 format. */
  startedAt: v.string(),
  /** The processes' names. */
  processes: v.array(v.string()),
  /** The links to servers (`"A>redis"`) and processes (`"orders>accounts"`). */
  links: v.optional(v.array(v.string())),
  /** The application component that each process runs. Only these processes can restart. */
  parts: v.optional(v.record(v.string(), v.string())),
  services: v.array(runService),
});
export type RunHeader = v.InferOutput<typeof runHeader>;

const operationFields = {
  index,
  time,
  process: v.string(),
  /** A client operation (`"acquire"`), a command (`"redis.set"`) or a call (`"call reserve"`). */
  operation: v.string(),
  /** The ID that an invocation shares with its completion. */
  op: index,
  /** The `op` of the operation that issued this one, or of the call that it handles. */
  parent: v.optional(index),
  /** The `op` of the top-level operation that led to this one. */
  request: v.optional(index),
  /** The server's `id`, or the called process. */
  service: v.optional(v.string()),
  /**
   * The command's connection, identified by the `op` of its first command. In labs, HTTP and RocketMQ commands have
   * none, and a ZooKeeper client counts as one.
   */
  connection: v.optional(index),
  /**
   * The SQL transaction that a command is sent in or, in a completion, that is open after it. It is identified by the
   * `op` of its first command.
   */
  transaction: v.optional(index),
  /** Always present for `acquire` and `release`. */
  key: v.optional(v.string()),
  /**
   * The arguments or the result. The result of `release` or `work` is `false` if the lock was lost, and that of `write`
   * if it was not applied.
   */
  value: v.optional(json),
  /** The location in the client's code. A relative `file` is in the labs folder. */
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
  /** The lock's value, if it is unique to this acquisition. */
  token: v.optional(v.string()),
  /** The fencing token, as a decimal string. */
  fence: v.optional(v.string()),
  /**
   * The lease lasts at most `length` from the request's time, `from`. It is `stated` if the client's code reported it.
   */
  lease: v.optional(v.object({ from: time, length: time, stated: v.optional(v.literal(true)) })),
  /** The ZooKeeper session ID, in hexadecimal. */
  session: v.optional(v.string()),
  /** The error's message. */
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
  process: v.string(),
  service: v.string(),
  key: v.string(),
  /** `"NodeCreated"`, `"NodeDeleted"`, `"NodeDataChanged"` or `"NodeChildrenChanged"`. */
  event: v.string(),
  /** The `op` of the command that set the watch. */
  setBy: index,
  /** That command's `parent`. */
  parent: index,
  /** That command's `line`. */
  line: v.optional(sourceLine),
});

export const faultKind = v.picklist(faultKinds);

/**
 * A command boundary. The `before` boundary is just before the command is sent. The `after` boundary is when the
 * response has arrived but has not yet been returned to the client's code.
 */
export const passed = v.object({
  side: v.picklist(['before', 'after']),
  operation: v.string(),
  service: v.string(),
  /** The command's text, on one line. */
  words: v.pipe(v.string(), v.maxLength(500)),
  /** The command's `parent`. */
  parent: index,
});
export type CommandBoundary = v.InferOutput<typeof passed>;

export const fault = v.object({
  type: v.literal('fault'),
  index,
  time,
  fault: faultKind,
  phase: v.picklist(['begin', 'end']),
  /** A client (`"A"`), a server (`"redis"`) or a link (`"A>redis"`). */
  target: v.string(),
  /** Shared by `begin` and `end`. */
  id: index,
  by: v.picklist(['scene', 'learner']),
  /**
   * In `begin`, the `op` of the command at which the fault was injected, if any. A crash can keep that command from
   * being invoked.
   */
  command: v.optional(index),
  /** The crash point of a `stop`. */
  at: v.optional(passed),
  /** In the `end` of a `time-skip`, the time skipped. */
  length: v.optional(time),
  /** The error code of a `reject`. */
  error: v.optional(v.picklist(serverErrorCodes)),
});

/** A key's state as reported by the server: its value, its owner and the remaining lease time. */
export const serverState = v.object({
  type: v.literal('state'),
  index,
  time,
  service: v.string(),
  key: v.string(),
  /** `null` if the key does not exist, and empty if it was deleted before it could be read. */
  value: v.nullable(v.string()),
  /** The process that owns the value, if known. */
  owner: v.nullable(v.string()),
  /** The remaining lease time. */
  left: v.nullable(time),
  /** The change, such as `"set"` or `"expired"`, or `"seen"` for a read. */
  cause: v.string(),
  /** An ephemeral znode's session ID, in hexadecimal. Its client is the `owner`. */
  session: v.optional(v.nullable(v.string())),
  /** The parent of a znode in a queue. */
  queue: v.optional(v.string()),
  /** The process that changed a row. */
  by: v.optional(v.string()),
  /** The server's ID for the transaction that changed a row. */
  transaction: v.optional(v.string()),
  /** When the state began, by the server's wall clock. For a row, this is the write, not the commit. */
  since: v.optional(time),
});

export const life = v.object({
  type: v.literal('life'),
  index,
  time,
  /** A process or server. */
  of: v.string(),
  phase: v.picklist(['start', 'ready', 'paused', 'resumed', 'exit']),
  /** The cause of an exit, such as `"SIGKILL"`. */
  reason: v.optional(v.string()),
});

export const logLine = v.object({
  type: v.literal('log'),
  index,
  time,
  /** A process or server. */
  of: v.string(),
  /** One line of output. */
  text: v.string(),
});

export const verdict = v.object({
  type: v.literal('verdict'),
  index,
  time,
  /** `unknown` is inconclusive, and an `aborted` run could not be checked. */
  outcome: v.picklist(['holds', 'violated', 'unknown', 'aborted']),
  /**
   * Why the run was aborted, such as `"service-down"`, `"cancelled"`, `"timeout"`, `"observer-disconnected"` or
   * `"starved"` (an overloaded machine). The client's code causes `"does-not-compile"`, `"does-not-fit"`, `"threw"`,
   * `"hung"`, `"ended-early"`, `"flooded"` and `"out-of-memory"`.
   */
  reason: v.optional(v.string()),
  /** A stable ID, such as `"held-by-two"`. A pass has the ID of its first check. */
  name: v.optional(v.string()),
  /**
   * The `reason` is `"fault-not-injected"` if the code never triggered a planned fault, or `"cut-short"` after an error
   * or timeout. `note` says what was not tested.
   */
  incomplete: v.optional(v.object({ reason: v.picklist(['fault-not-injected', 'cut-short']), note: bilingual })),
  /** Whether the machine's load could have caused an unexpected outcome. */
  busy: v.optional(v.boolean()),
  /** Whether the lab expects this outcome. */
  expected: v.boolean(),
  /** The result. */
  sentence: bilingual,
  /** Its explanation. */
  cause: v.optional(bilingual),
  /** The `op`s that prove a violation. */
  operations: v.array(index),
  /** The line of each of these operations' last command. */
  places: v.optional(v.array(v.object({ op: index, process: v.string(), line: sourceLine }))),
  /** The requests, transactions or messages that the failure is about, main one first. */
  ids: v.optional(v.array(v.string())),
  /** The keys and rows that the failure is about. */
  keys: v.optional(v.array(v.string())),
  /** The operation that threw or hung, or that `cause` singles out. */
  actor: v.optional(v.object({ process: v.string(), operation: v.string() })),
  /** The `op` that caused the violation. */
  guilty: v.optional(index),
  /** The line that caused it. */
  line: v.optional(sourceLine),
  /** The calls that led to `line`. */
  stack: v.optional(callStack),
  /** The analysis of a failure of the learner's code. */
  diagnosis: v.optional(diagnosis),
  /** The result in the lab's own terms. */
  summary: v.optional(runSummary),
  /** The evidence for a failure of the user's service. */
  finding: v.optional(appFinding),
  /** When the violation occurred. */
  interval: v.optional(v.object({ from: time, to: time })),
  /**
   * Lock labs measure `commands` per acquisition, the time to the next acquisition after a release (`handoverP50`,
   * `handoverP99`) or crash (`recovery`), and `fairness` (Jain's index). Service labs count the `calls` and
   * `statements` per report, and the operations that a schema change breaks before and after each split
   * (`touchedBefore`, `touchedAfter`, `touchedAgain`).
   */
  figures: v.optional(v.record(v.string(), v.number())),
  /** In step mode, when each move began. */
  moves: v.optional(v.array(time)),
  /** How many events were checked but exceeded the size limit. */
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

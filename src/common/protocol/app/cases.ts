/** A run of a scenario in the form of data, so that it can be saved as a regression test and replayed. */

import * as v from 'valibot';
import { serverErrorCodes } from '../../servers/server-errors.ts';
import { bilingual } from '../text-schema.ts';

/**
 * The faults, by their names in a service file, and what the service sees of each. A 'pause' holds a request at a command,
 * and a 'sole pause' is one that is never combined with another fault. `src/break-my-service/run/faults/` defines them.
 */
const natures = {
  crash: 'crash',
  'drop-request': 'error',
  'drop-reply': 'error',
  'server-error': 'error',
  pause: 'pause',
  'skip-time': 'pause',
  unavailable: 'error',
  'late-request': 'error',
  duplicate: 'repeat',
  'late-message': 'delay',
  redeliver: 'repeat',
  'restart-broker': 'error',
  'long-pause': 'sole pause',
  'restart-peer': 'sole pause',
  'slow-commit': 'sole pause',
  'slow-callee': 'sole pause',
  'bad-gateway': 'error',
} as const;

export type AppFaultKind = keyof typeof natures;
export const appFaultKinds = Object.keys(natures) as AppFaultKind[];
/** The faults that a search injects unless the service file lists its own. */
export const defaultAppFaults: AppFaultKind[] = appFaultKinds.filter((kind) => kind !== 'duplicate');

export const isSolePause = (fault: AppFaultKind): boolean => natures[fault] === 'sole pause';

export const isPause = (fault: AppFaultKind | undefined): boolean =>
  fault !== undefined && (natures[fault] === 'pause' || isSolePause(fault));

/** Returns whether a fault only selects an order of events, so that nothing fails. */
export const isInterleaving = (fault: AppFaultKind): boolean => isPause(fault) || natures[fault] === 'delay';

/** Returns whether a fault makes the driver report an error for a command or a call. */
export const failsCommand = ({ fault, callee, service }: AppFault): boolean =>
  natures[fault] === 'error' || (natures[fault] === 'crash' && Boolean(callee ?? service));

const ordinal = v.pipe(v.number(), v.integer(), v.minValue(1));

/** A command boundary. It contains no source line, so it remains valid when the code is edited. */
export const appPoint = v.object({
  /** The request's position in `together`, counted from 1. Absent for background work in any process. */
  request: v.optional(ordinal),
  side: v.picklist(['before', 'after']),
  /** The named service that sends the command. Absent for the instances and workers. */
  service: v.optional(v.string()),
  /** Set for a delivery from this queue, and for the commands of its handler. `request` then led to the message. */
  queue: v.optional(v.string()),
  /** The message's number among the request's messages in that queue, counted from 1. */
  message: v.optional(ordinal),
  /** The server or, for a call, the called service. */
  server: v.string(),
  /** The command without its literals and generated names. */
  statement: v.string(),
  /** The execution of the statement, counted from 1. */
  occurrence: ordinal,
});
export type AppPoint = v.InferOutput<typeof appPoint>;

export const appFault = v.object({
  fault: v.picklist(appFaultKinds),
  ...appPoint.entries,
  /** Set if a `crash` kills the called service instead of the caller. */
  callee: v.optional(v.literal(true)),
  /** The time that a `skip-time` fault skips, or that a `long-pause` lasts at most, in milliseconds. */
  ms: v.optional(ordinal),
  /** The error that a `server-error` fault injects. */
  error: v.optional(v.picklist(serverErrorCodes)),
});
export type AppFault = v.InferOutput<typeof appFault>;

export const appCase = v.object({
  scenario: v.string(),
  /** The positions in `together` of the requests to send, in the order in which they start. */
  order: v.pipe(v.array(ordinal), v.minLength(1)),
  /** Each fault is armed when the previous one has been injected. */
  faults: v.array(appFault),
  /** Set if instance A takes all of the requests, and one process takes all of a queue's messages. */
  oneInstance: v.optional(v.literal(true)),
});
export type AppCase = v.InferOutput<typeof appCase>;

/** The content of a regression test file. */
export const appTest = v.object({
  format: v.literal(1),
  /** The path of the service file, relative to the workspace root, with '/' as the separator. */
  app: v.string(),
  invariant: v.string(),
  /** Set if the invariant is an `after` step with `expect`, so that the step alone does not satisfy the test. */
  expects: v.optional(v.literal(true)),
  /** Set by the user if the bug is not fixed yet. The failure then does not fail a build, but a pass does. */
  knownFailure: v.optional(v.boolean()),
  /** A description of the faults. */
  description: bilingual,
  ...appCase.entries,
});
export type AppTest = v.InferOutput<typeof appTest>;
/** A case, with the invariant that it must check if it comes from a regression test. */
export type TestedCase = AppCase & Partial<Pick<AppTest, 'invariant' | 'expects' | 'knownFailure'>>;

/** The questions about a step that a run, a search and a report all ask. */
import { type Analysis, analyzeCommand, isStatement } from '../../../common/sql/analyze.ts';
import { framesOf } from '../../../common/verdicts/call-stack.ts';
import type { RecordedCommand, RecordedFault, RecordedHandling, RecordedStep } from './recorded-run.ts';

/** Returns whether the driver hooks report a task that handles exactly one HTTP request. */
export const isRequestTask = (task: string | undefined): boolean => task?.startsWith('request:') === true;

/** Returns whether a command belongs to an HTTP request that came from outside the scenario. */
export const isCallback = ({ attempt, outlives, within, command }: RecordedStep): boolean =>
  !attempt && !outlives && !within && isRequestTask(command.origin?.task);

export const activityOf = <S extends RecordedStep>({ attempt, handling }: S): S['attempt'] | S['handling'] =>
  attempt ?? handling;

/** Returns whether a step belongs to work that no request, call or message started, such as an outbox relay. */
export const isPolled = (step: RecordedStep): boolean =>
  !(activityOf(step) ?? step.within ?? step.outlives) && !isCallback(step);

export const isSameTask = (one: RecordedStep, other: RecordedStep): boolean =>
  other.attempt ? one.attempt === other.attempt : one.parent === other.parent;

/** Identifies the code that sends a statement, in any run. The caller counts, because the line may be in a helper. */
export function siteOf({ connection, statement, origin }: RecordedCommand, depth = 2): string {
  const lines = framesOf(origin).flatMap(({ file, line, library }) => (library ? [] : `${file}:${line}`));
  return [connection.gateway.service, connection.server, statement.shape, ...lines.slice(0, depth)].join(' ');
}

/** The hooks stop recording call stacks while a program sends commands very fast. */
export const hasSite = ({ command }: RecordedStep): boolean => framesOf(command.origin).length > 0;

/** Returns the position in `together` of the request that led to a step, directly or through messages. */
export const requestOf = ({ attempt, handling }: RecordedStep): number | undefined =>
  attempt?.request ?? handling?.request;

/** Returns the acknowledgment of a later message that also settled the message of a paused handler. */
export function cumulativeAck<S extends RecordedStep>(steps: readonly S[], paused: S | undefined): S | undefined {
  const channel = paused?.handling?.delivery.channel;
  return (
    channel &&
    steps.find(({ command: { amqp }, overtakes }) => overtakes && amqp?.multiple && amqp.delivery?.channel === channel)
  );
}

export const isSql = ({ command }: RecordedStep): boolean => isStatement(command.operation);

/** The analyzer's own cache is smaller than a long run. */
const analyses = new WeakMap<RecordedCommand, Analysis>();

export function sqlOf({ command }: RecordedStep): Analysis {
  if (!analyses.has(command))
    analyses.set(command, analyzeCommand({ operation: command.operation, value: command.args }));
  return analyses.get(command) as Analysis;
}

export const isRead = ({ command: { statement, call }, after, reply }: RecordedStep): boolean =>
  !call && (statement.role === 'read' || statement.role === 'lock') && after !== undefined && !reply?.error;

export const isPublish = ({ command }: RecordedStep): boolean => command.amqp?.message !== undefined;

/** Returns the command with which the consumer acknowledged or rejected a delivery. */
export const settlementOf = <S extends RecordedStep>(
  steps: readonly S[],
  { delivery }: RecordedHandling,
): S | undefined => steps.find(({ command }) => command.amqp?.delivery === delivery);

export const wasRejected = (steps: readonly RecordedStep[], handling: RecordedHandling): boolean =>
  settlementOf(steps, handling)?.command.operation === 'rabbitmq.reject';

/** Returns when a fault began, in nanoseconds. */
export const faultTime = ({ fault, step }: Pick<RecordedFault, 'fault' | 'step'>): number =>
  fault.side === 'before' && !fault.error && fault.fault !== 'slow-commit' ? step.issuedAt : (step.time ?? 0);

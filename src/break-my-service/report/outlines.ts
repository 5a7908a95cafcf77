/** Builds the outline of the request, delivery or background work that a step of a run belongs to. */
import type { Invoke } from '../../common/protocol/history.ts';
import type { Outline } from '../../common/protocol/outline.ts';
import { redact } from '../../common/redaction/process-secrets.ts';
import { type OutlineHeader, type OutlineOperation, outlineOf } from '../../common/run-model/outline.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import type { RecordedStep } from '../run/record/recorded-run.ts';
import { activityOf, isCallback, isSql } from '../run/record/steps.ts';
import type { Calls } from './calls/calls.ts';
import { statementText } from './statement-text.ts';

export const handoffOf = ({ command }: RecordedStep): number | undefined => command.origin?.handoff;

/** Returns the position of a command among those of its process, or 0 if no hook has reported it. */
export const sequenceOf = ({ command }: RecordedStep): number => command.origin?.sequence ?? 0;

/** Returns a step of the thread that handed over a step's work, or else the step itself. */
export function starterOf(step: RecordedStep, steps: readonly RecordedStep[]): RecordedStep {
  const { origin, connection } = step.command;
  const isStarter = (one: RecordedStep): boolean =>
    handoffOf(one) === undefined &&
    one.command.connection.client.id === connection.client.id &&
    one.command.origin?.activity === origin?.activity &&
    one.issuedAt < step.issuedAt;
  return (handoffOf(step) !== undefined && steps.findLast(isStarter)) || step;
}

/** All background work of a process has one parent, so only the hooks can tell its jobs apart. */
export function workOf(step: RecordedStep): string {
  const { parent, within, outlives, handling, command } = step;
  if (step === handling?.arrival) return String(step.invoke?.op);
  if (within ?? activityOf(step) ?? outlives) return String(outlives?.invoke.op ?? parent);
  return `${parent}/${command.origin?.activity ?? command.origin?.task ?? ''}`;
}

function headerOf(step: RecordedStep): OutlineHeader {
  const { within, attempt, outlives, handling, command } = step;
  const request = within ?? attempt ?? outlives;
  return {
    id: workOf(step),
    kind: request || isCallback(step) ? 'request' : handling ? 'delivery' : 'job',
    name: request?.invoke.operation ?? handling?.queue ?? '',
    client: command.connection.client.id,
    status: request?.response?.status,
  };
}

/** @param reach the most steps that the outline has on each side of the given one */
export function outlineAround(calls: Calls, step: RecordedStep, reach = 100): Outline {
  const { steps, events, polls } = calls.run;
  const header = headerOf(starterOf(step, steps));
  const isNoise = (one: RecordedStep): boolean =>
    one === one.handling?.arrival ||
    (header.kind === 'job' &&
      !isSql(one) &&
      (one.command.statement.blocks || polls.includes(one.command.statement.shape)));
  const all = steps.filter((one) => !isNoise(one) && workOf(starterOf(one, steps)) === header.id);
  // A driver can write a message to its socket after the commands that follow it.
  if (header.kind === 'request' && all.every(sequenceOf)) all.sort((a, b) => sequenceOf(a) - sequenceOf(b));
  const own = all.slice(Math.max(0, all.indexOf(step) - reach), all.indexOf(step) + reach);
  const mask = (value: string): string => redact(calls.mask(value));
  const handoffs = new Map<number | undefined, OutlineOperation>();
  const unplaced = [...new Set(own.flatMap((one) => handoffOf(one) ?? []))].sort((a, b) => a - b);
  const model = runModelOf(events);
  const operations = own.flatMap((one): OutlineOperation[] => {
    const { invoke, command, acquired, released } = one;
    if (!invoke) return [];
    // No proxy sees a handoff. Its number tells which command it preceded.
    const earlier = unplaced.filter((number) => !handoffs.has(number) && number < sequenceOf(one));
    for (const number of earlier) handoffs.set(number, handoffBefore(invoke, number));
    const { completion } = model.operations.get(invoke.op) ?? {};
    const operation: OutlineOperation = {
      invoke: { ...invoke, stack: undefined },
      completion: completion?.type === 'ok' && calls.hasFailed(one) ? { ...completion, type: 'fail' } : completion,
      text: statementText(command, mask).text,
      kind: command.call && 'call',
      handoff: handoffs.get(handoffOf(one)),
      isolation: command.isolation,
      acquired: acquired?.map(mask),
      released: released?.map(mask),
    };
    return [...earlier.flatMap((number) => handoffs.get(number) ?? []), operation];
  });
  const tasks = new Set(own.flatMap((one) => (isSql(one) && !handoffOf(one) && one.command.origin?.task) || []));
  const isMixed = tasks.size > 1 || header.id.endsWith('/');
  const outline = outlineOf({ ...header, isMixed, ...(own.length < all.length && { isPartial: true }) }, operations);
  return { ...outline, steps: outline.steps.map((one) => (one.kind === 'handoff' ? { ...one, op: undefined } : one)) };
}

function handoffBefore({ index, time, process }: Invoke, number: number): OutlineOperation {
  const invoke = { type: 'invoke', index, time, process, op: -number, operation: 'handoff' } as const;
  return { invoke, completion: { ...invoke, type: 'ok' }, kind: 'handoff', text: 'handoff' };
}

/** Returns a function that builds the complete outline of a step's work, once for each piece of work. */
export function wholeOutlines(calls: Calls): (step: RecordedStep) => Outline {
  const outlines = new Map<string, Outline>();
  return (step) => {
    const id = workOf(starterOf(step, calls.run.steps));
    return outlines.set(id, outlines.get(id) ?? outlineAround(calls, step, Infinity)).get(id) as Outline;
  };
}

/** Returns one outline for each piece of work that has one of the steps. */
export function outlinesOf(calls: Calls, cited: readonly RecordedStep[]): Outline[] {
  const outlines = cited.filter((step) => calls.run.steps.includes(step)).map((step) => outlineAround(calls, step));
  return outlines
    .filter(({ id, steps }, i) => steps.length > 0 && outlines.findIndex((one) => one.id === id) === i)
    .sort((a, b) => a.since - b.since);
}

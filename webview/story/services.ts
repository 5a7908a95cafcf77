/** Builds the steps that describe service calls, their responses and changes to database rows. */

import { verbOf } from '../../src/protocol/command-classification.ts';
import { fieldText, taskText } from '../model/format.ts';
import { parseRow } from '../model/json-rows.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Operation } from '../model/run-types.ts';
import { brokerEvents } from './broker.ts';
import { preparedBefore } from './faults.ts';
import { fieldOf, issuedBy, requestIdOf, rootOf, type StoryEvent, weights } from './story-event.ts';

/** A row that changes more than this many times is assumed to contain a service's internal bookkeeping data. */
const maxChanges = 2;

export function serviceEvents(model: RunModel): StoryEvent[] {
  const operations = [...model.operations.values()];
  const done = operations.filter(({ to }) => to !== undefined);
  const calls = done.filter(({ name }) => name.startsWith('call '));
  const steps = done.filter((operation) => stepOf(operation) !== undefined && operation.outcome === 'ok');
  const roots = operations.filter(({ parent }) => parent === undefined);
  return [
    ...grouped(calls, (call) => [
      ...[rootOf(model, call).op, call.service, call.name, requestIdOf(model, call), call.outcome, stateOf(call)],
    ]).map((alike) => callBeat(model, alike)),
    ...grouped(steps, (step) => [step.process, stepOf(step), step.parent]).map((alike) => stepBeat(model, alike)),
    ...roots.flatMap((root) => rootBeats(model, root)),
    ...changeBeats(model),
    ...waitBeats(model),
    ...brokerEvents(model),
    ...done
      .filter(({ name, outcome }) => name === 'eureka.get' && outcome === 'ok' && calls.length > 0)
      .map((read) => listBeat(model, read)),
    ...missingBeats(model, calls),
  ];
}

function grouped(operations: readonly Operation[], by: (operation: Operation) => readonly unknown[]): Operation[][] {
  return [...Map.groupBy(operations, (operation) => by(operation).join('\n')).values()];
}

/**
 * Returns a single step for a group of calls with the same service, name, request ID and outcome. The step uses the
 * last call's completion time.
 */
function callBeat(model: RunModel, calls: readonly Operation[]): StoryEvent {
  const call = calls.at(-1) as Operation;
  const { process, service = '', to = call.from, outcome, reply } = call;
  const task = taskOf(call);
  const about = requestIdOf(model, call);
  const common = { time: to, who: [process, service], ops: calls.map(({ op }) => op), about };
  if (outcome === 'info') {
    return { ...common, weight: weights.follows, describe: (t) => t.hearsNothing(process, task, service, about) };
  }
  if (outcome === 'fail')
    return { ...common, weight: weights.follows, describe: (t) => t.fails(process, task, service, about) };
  if (stateOf(call) === 'refused' || Number(fieldOf(reply, 'status')) >= 400) {
    const reason = fieldOf(reply, 'reason');
    return { ...common, weight: weights.fault, describe: (t) => t.refuses(service, task, about, reason) };
  }
  if (isOld(reply)) return { ...common, weight: weights.follows, describe: (t) => t.ignores(service, task, about) };
  // Detect a fallback call, which is made when another instance of the same service does not respond.
  const isInstead = issuedBy(model, call.parent ?? -1).some(
    ({ service: other = '', outcome: came }) =>
      came === 'info' && other !== service && kindOf(other) === kindOf(service),
  );
  // Give more weight to a call that succeeds after a rejection or a lost response. Such a recovery is usually what the
  // scene is meant to demonstrate.
  const isAfterTrouble = issuedBy(model, call.parent ?? -1).some(
    (other) =>
      other.service === service && other.from < call.from && (other.outcome !== 'ok' || stateOf(other) === 'refused'),
  );
  return {
    ...common,
    weight: isInstead ? weights.follows : isAfterTrouble ? weights.next : weights.helps,
    describe: (t) => t.does(service, task, about, calls.length),
  };
}

/**
 * Returns an operation's label. If the request has a version number, the label includes it so that updates can be told
 * apart, as in '`write` #2'.
 */
function taskOf(operation: Operation): string {
  const version = fieldOf(operation.args, 'version');
  return `\`${taskText(operation)}\`${version && ` #${version}`}`;
}

const kindOf = (instance: string): string => instance.replace(/-\d+$/, '');

/** Returns the step for a registry lookup. The step lists the returned service instances. */
function listBeat(model: RunModel, read: Operation): StoryEvent {
  const { process, service = '', to = read.from, op, reply } = read;
  const common = {
    time: to,
    who: [process, service],
    ops: [op],
    about: requestIdOf(model, read),
    weight: weights.next,
  };
  return { ...common, describe: (t) => t.lists(service, [reply].flat().join(', ')) };
}

/** Returns whether the receiver already had this version or a newer one. */
function isOld(reply: unknown): boolean {
  return typeof reply === 'object' && reply !== null && 'news' in reply && reply.news === false;
}

const steps: ReadonlySet<string> = new Set([
  ...['PREPARE TRANSACTION', 'COMMIT PREPARED', 'ROLLBACK PREPARED'],
  ...['XA PREPARE', 'XA COMMIT', 'XA ROLLBACK', 'KILL'],
]);

/**
 * Returns the SQL command name, such as 'XA PREPARE', if the statement is part of two-phase commit or its recovery.
 * Returns undefined for other statements.
 */
function stepOf(operation: Operation): string | undefined {
  const verb = verbOf(taskText(operation));
  return steps.has(verb) ? verb : undefined;
}

/** Returns one step for a statement that a process sends to several databases in parallel. */
function stepBeat(model: RunModel, steps: readonly Operation[]): StoryEvent {
  const [first] = steps as readonly [Operation];
  const { process, to = first.from } = first;
  const databases = steps.map(({ service = '' }) => service);
  const about = requestIdOf(model, first);
  const common = { time: to, who: [process], ops: steps.map(({ op }) => op), about, weight: weights.helps + 1 };
  const seen = Math.max(to, ...preparedBefore(model, to));
  return { ...common, seen, describe: (t) => t.sends(process, `\`${stepOf(first)}\``, t.join(databases)) };
}

/** Returns up to two steps for a top-level operation: one for the request and one for the response. */
function rootBeats(model: RunModel, root: Operation): StoryEvent[] {
  const { process, op, from, to, reply, outcome } = root;
  const about = requestIdOf(model, root);
  const common = { who: [process], ops: [op], about };
  const task = taskOf(root);
  const asked: StoryEvent = {
    ...{ ...common, time: from, weight: weights.fills - 1, isBeginning: true },
    describe: (t) => t.isAsked(process, task, about),
  };
  const begins = to === undefined || root.name === 'run' ? [] : [asked];
  if (to === undefined || outcome !== 'ok' || fieldOf(root.args, 'address')) return begins;
  const [state, address, unknown] = [['state', 'status'], ['address'], ['unknown']].map((names) =>
    names.map((name) => fieldOf(reply, name)).find(Boolean),
  );
  const end = { ...common, time: to, weight: weights.helps + 1 };
  if (state) return [...begins, { ...end, describe: (t) => t.answers(process, `“${fieldText(state)}”`, about) }];
  if (address) return [...begins, { ...end, describe: (t) => t.isTold(process, `“${fieldText(address)}”`) }];
  if (unknown) return [...begins, { ...end, weight: weights.fault, describe: (t) => t.knowsNot(process) }];
  return begins;
}

/**
 * Returns the steps for row changes. A change is weighted as evidence if it marks the start or end of the violation.
 */
function changeBeats(model: RunModel): StoryEvent[] {
  const { interval } = model.verdict ?? {};
  const changes = new Map<string, number>();
  for (const event of model.events) {
    if (event.type === 'state' && event.by) changes.set(event.key, (changes.get(event.key) ?? 0) + 1);
  }
  return model.events.flatMap((event): StoryEvent[] => {
    if (event.type !== 'state' || event.cause === 'seen') return [];
    const { by, key, service, time: seen, value } = event;
    // Compare both timestamps. Depending on the checker, the violation interval is based on when a change happened or
    // on when it was observed.
    const proved = [event.since, seen].find(
      (one) => one !== undefined && (one === interval?.from || one === interval?.to),
    );
    const { since = seen } = event;
    // Because of clock skew, a process can appear to write after it was killed. Move such a write to just before the
    // crash.
    const death = model.faults.find(
      ({ kind, target, from, to = seen }) => kind === 'kill' && target === by && from <= seen && to >= since,
    );
    const time = death ? Math.min(since, death.from - 1) : (proved ?? since);
    const isProof = proved !== undefined;
    const order = fieldOf(parseRow(value ?? undefined), 'order_id');
    // Prefer rows with an order ID, which are more informative than a service's internal rows.
    const inserted = weights.helps - (order ? 0.4 : 0.5);
    const weight = isProof ? weights.proof : event.cause === 'insert' ? inserted : weights.fills;
    const common = { time, seen, weight, who: [by ?? service, service], about: isProof ? '' : order };
    const row = `\`${key}\`${key.includes(order) ? '' : ` (${order})`}`;
    if (by && isGivenUp(value))
      return [{ ...common, weight: weights.follows, describe: (t) => t.stopsTrying(by, row) }];
    // Skip frequently updated rows, which contain a service's internal bookkeeping rather than its results.
    if (by && !isProof && (changes.get(key) ?? 0) > maxChanges) return [];
    if (value === null) return by ? [{ ...common, describe: (t) => t.deletes(by, row, service) }] : [];
    if (by) return [{ ...common, describe: (t) => t.changes(by, row, service, stateIn(value)) }];
    // Skip JSON values, which would be unreadable in a one-line description.
    return isProof && !/^[{[]/.test(value) ? [{ ...common, describe: (t) => t.knows(service, `“${value}”`, row) }] : [];
  });
}

/**
 * Returns the steps in which a process starts waiting for a lock held by another transaction. See `docs/history.md`.
 */
function waitBeats(model: RunModel): StoryEvent[] {
  const known = new Set<string>();
  return model.events.flatMap((event): StoryEvent[] => {
    if (event.type !== 'state' || !event.key.startsWith('waiting/') || event.value === null) return [];
    const process = event.key.slice('waiting/'.length);
    const [wait] = JSON.parse(event.value) as readonly unknown[];
    const target = fieldOf(wait, 'for');
    if (target === '' || known.has(process + target)) return [];
    known.add(process + target);
    const { time, service, since = time } = event;
    const common = { time: since, seen: time, weight: weights.fault, who: [process, service] };
    return [{ ...common, describe: (t) => t.waits(process, `\`${target}\``) }];
  });
}

/**
 * Returns a step if a compensation is missing. A compensation is missing when one service rejects a request but another
 * service is never asked to undo its work.
 */
function missingBeats(model: RunModel, calls: readonly Operation[]): StoryEvent[] {
  const { name, interval, guilty = -1 } = model.verdict ?? {};
  const blamed = model.operations.get(guilty);
  const about = blamed ? requestIdOf(model, blamed) : '';
  const refusal = calls.find((call) => stateOf(call) === 'refused' && requestIdOf(model, call) === about);
  if (name !== 'half-done' || !refusal) return [];
  const others = calls.filter((call) => call.service !== refusal.service && requestIdOf(model, call) === about);
  const asked = new Set(others.filter(({ from }) => from > refusal.from).map(({ service }) => service));
  const left = others.findLast(({ service, outcome }) => outcome === 'ok' && !asked.has(service));
  if (!left) return [];
  const { service = '', process } = left;
  const common = { time: interval?.to ?? model.end, weight: weights.proof, who: [service, process], about };
  return [{ ...common, describe: (t) => t.isLeft(service, `\`${taskText(left)}\``, about) }];
}

/** Returns a row's `status` or `state` field, or '' if it has neither. */
function stateIn(value: string): string {
  const row = parseRow(value);
  return fieldOf(row, 'status') || fieldOf(row, 'state');
}

/** Returns whether a row represents a message whose retries are exhausted. Such a message needs manual attention. */
function isGivenUp(value: string | null): boolean {
  const row = parseRow(value ?? undefined);
  return row?.['state'] === 'given up' || (row?.['parked'] === true && Number(row['tries']) > 0);
}

const stateOf = ({ reply }: Operation): string => fieldOf(reply, 'state');

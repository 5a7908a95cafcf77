/** Reduces a failing history to the requests, commands and faults that moves can express. Pauses become their order. */
import { isDeepStrictEqual } from 'node:util';
import type { FoundRequest } from '../../common/protocol/step/found-failure.ts';
import type { MoveKind } from '../../common/protocol/step/moves.ts';
import { effectOf, isBlockingCommand } from '../../common/run-model/command-classification.ts';
import type { RunOperation } from '../../common/run-model/model-types.ts';
import { endOf, isCall, wasRefused } from '../../common/run-model/operations.ts';
import type { RunModel } from '../../common/run-model/run-model.ts';
import { analyzeCommand, isStatement } from '../../common/sql/analyze.ts';

/** Requests that are kept or removed together: one request to a service, or one turn with a lock. */
export type RequestGroup = readonly RunOperation[];

/** Something that happened in the failing run, with the kind and target of the move that would repeat it. */
export interface TraceEntry {
  readonly time: number;
  readonly kind: MoveKind;
  readonly target: string;
  readonly request?: FoundRequest;
  readonly command?: RunOperation;
  /** The name of the operation that sent the command. */
  readonly during?: string | undefined;
}

export function requestGroups(run: RunModel): RequestGroup[] {
  const groups: RunOperation[][] = [];
  for (const request of run.requests.filter(({ name }) => name !== 'run' && name !== 'work')) {
    const continuesTurn = request.key !== undefined && request.name !== 'acquire';
    if (continuesTurn) groups.findLast(([first]) => first?.process === request.process)?.push(request);
    else groups.push([request]);
  }
  return groups;
}

const requestOf = ({ process, name, key, args }: RunOperation): FoundRequest => ({
  process,
  operation: name,
  ...(key !== undefined && { key }),
  ...(args !== undefined && { value: args }),
});

export function requestsOf(groups: readonly RequestGroup[]): FoundRequest[] {
  const all = groups.flat();
  return groups.flatMap((group): FoundRequest[] => {
    const [first] = group;
    if (!first) return [];
    const { process, key, from } = first;
    // A turn that was cut short can run to its end under other moves.
    if (key !== undefined)
      return [...group.filter(({ name }) => name !== 'release').map(requestOf), { process, operation: 'release', key }];
    const concurrent = all.some((other) => other.process === process && other.from < from && endOf(other) > from);
    return [{ ...requestOf(first), ...(concurrent && { concurrent }) }];
  });
}

/** Returns the request that an operation serves. */
export function rootOf(run: RunModel, operation: RunOperation): RunOperation {
  return run.operations.get(operation.invoke.request ?? -1) ?? operation;
}

/** @param byReply Whether to order commands by their replies. A server may run overlapping commands in either order. */
export function traceOf(run: RunModel, groups: readonly RequestGroup[], byReply: boolean): TraceEntry[] {
  const kept = new Set(groups.flat());
  const roots = new Set([...kept, ...run.named('run')]);
  const senders = [...run.operations.values()].filter((one) => !one.service && roots.has(rootOf(run, one)));
  const commands = senders.flatMap((sender) => withoutPolling(sender, run.childrenOf(sender)));
  const sent = commands.flatMap((command) => commandEntries(run, command, byReply));
  // A client times its lease from before its request, so it must not spend the removed polling rounds in one attempt.
  const startOf = ({ name, op, from }: RunOperation): number =>
    (name === 'acquire' && sent.find(({ command }) => command?.parent === op)?.time) || from;
  const entries: TraceEntry[] = [
    ...[...kept].map((one) => ({
      time: startOf(one),
      kind: 'run' as const,
      target: one.process,
      request: requestOf(one),
    })),
    ...sent,
    ...expirations(run),
  ];
  for (const { kind, target, from, to } of run.faults) {
    if (kind === 'kill') entries.push({ time: from, kind: 'crash', target });
    if (kind === 'kill' && Number.isFinite(to))
      entries.push({ time: restartTime(run, target, from, to), kind: 'run', target });
  }
  return entries.sort((a, b) => a.time - b.time);
}

/** A restarted process can begin its work before the end of the fault is recorded. */
const restartTime = (run: RunModel, process: string, from: number, to: number): number =>
  run.received.find((one) => one.type === 'life' && one.of === process && one.phase === 'start' && one.time > from)
    ?.time ?? to;

function commandEntries(run: RunModel, command: RunOperation, byReply: boolean): TraceEntry[] {
  const { process, service, name, args, from, to = from, outcome } = command;
  const target = `${process}>${service}`;
  const entry = { time: from, target, command, during: run.parentOf(command)?.name };
  const overlaps = (kind: string, on: string, until: number): boolean =>
    run.faults.some((fault) => fault.kind === kind && fault.target === on && fault.from <= until && fault.to >= from);
  if (outcome !== 'info' || overlaps('kill', process, to) || overlaps('kill', service ?? '', to)) {
    const waits =
      isBlockingCommand(name, [args].flat()) || ((byReply || overlaps('cut', target, from)) && !isCall(command));
    return [{ ...entry, kind: 'run', time: waits && outcome !== 'info' ? to : from }];
  }
  if (!isCall(command)) return [{ ...entry, kind: overlaps('cut', target, from) ? 'lose' : 'drop' }];
  return [{ ...entry, kind: run.childrenOf(command).length > 0 ? 'drop' : 'lose' }];
}

/** Removes each round of a polling loop that found nothing and was repeated, or that was the loop's last. */
function withoutPolling(sender: RunOperation, commands: readonly RunOperation[]): RunOperation[] {
  const kept: RunOperation[] = [];
  let idleFrom = 0;
  for (const command of commands) {
    const isSame = ({ name, service, args }: RunOperation): boolean =>
      name === command.name && service === command.service && isDeepStrictEqual(args, command.args);
    const earlier = kept.slice(idleFrom).findIndex(isSame);
    if (earlier !== -1) kept.length = idleFrom + earlier;
    kept.push(command);
    if (!isIdle(command, kept.slice(idleFrom, -1))) idleFrom = kept.length;
  }
  return sender.name === 'run' && !sender.completion ? kept.slice(0, idleFrom) : kept;
}

/** @param round The idle commands just before this one. */
function isIdle(command: RunOperation, round: readonly RunOperation[]): boolean {
  const effect = ({ name, args }: RunOperation): string => effectOf(name, String([args].flat()[0]));
  if (command.outcome !== 'ok') return command.outcome === 'pending';
  if (!isStatement(command.name)) return wasRefused(command) || effect(command) === 'reads';
  // A COMMIT also has no rows, and is idle only if its whole transaction was.
  const isEmpty = (command.reply as { rowCount?: number } | null)?.rowCount === 0;
  return (
    isEmpty &&
    (effect(command) === 'none' ||
      analyzeCommand(command.invoke).verb === 'SELECT' ||
      round.some((one) => effect(one) === 'none'))
  );
}

function expirations(run: RunModel): TraceEntry[] {
  return run.states.flatMap((state): TraceEntry[] => {
    const { cause, key, service, time } = state;
    if (state.value !== null || (cause !== 'expired' && cause !== 'closeSession')) return [];
    const before = run
      .statesOf(key)
      .findLast((one) => one.service === service && one.time < time && one.value !== null);
    if (!before) return [];
    // Redis reports an expiration late, often after the command that took the key again.
    if (cause === 'expired')
      return [{ time: Math.min(time, before.time + (before.left ?? time)), kind: 'expire', target: key }];
    const woken = run.received.find((one) => one.type === 'watch' && one.key === key && one.time > before.time);
    return [
      { time: Math.min(time, woken?.time ?? time), kind: 'expire-session', target: `${before.owner}>${service}` },
    ];
  });
}

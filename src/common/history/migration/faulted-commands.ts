/** Infers the command at which each fault was injected, in a history that names only the fault's target. */
import type { HistoryEvent } from '../../protocol/history.ts';
import type { FaultInterval, RunOperation } from '../../run-model/model-types.ts';
import { isCall } from '../../run-model/operations.ts';
import { type RunModel, runModelOf } from '../../run-model/run-model.ts';

export function withFaultedCommands(events: readonly HistoryEvent[]): HistoryEvent[] {
  const model = runModelOf(events);
  const commands = new Map(model.faults.map((fault) => [fault.begin, commandOf(model, fault)?.op]));
  return events.map((event) => {
    const command = event.type === 'fault' ? commands.get(event) : undefined;
    return command === undefined ? event : { ...event, command };
  });
}

function commandOf(model: RunModel, fault: FaultInterval): RunOperation | undefined {
  const { at, target, from } = fault;
  if (!at)
    return model.commands.findLast((one) => `${one.process}>${one.service}` === target && hits(model, fault, one));
  const own = model.childrenOf(at.parent).filter(({ name }) => name === at.operation);
  return at.side === 'before' ? own.find((one) => one.from > from) : own.findLast((one) => one.from <= from);
}

/** Break My Service records a lost command as complete while the fault lasts. */
function hits(model: RunModel, { kind, from, to }: FaultInterval, command: RunOperation): boolean {
  if (command.from > from) return false;
  if (kind === 'hold' || kind === 'cut') return command.to !== undefined && command.to >= from && command.to <= to;
  if (!isCall(command)) return false;
  const deliveries = model.childrenOf(command);
  if (kind === 'duplicate') return deliveries.length > 1;
  return (kind === 'late' || kind === 'unavailable') && deliveries.every((one) => one.from >= to);
}

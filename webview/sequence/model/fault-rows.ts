/** Builds the rows for faults and recoveries. */

import { isAppRun } from '../../../src/common/course/service-lab-info.ts';
import type { FaultInterval } from '../../../src/common/run-model/model-types.ts';
import { lastIndex } from '../../../src/common/run-model/sorted-lists.ts';
import { spansServices } from '../../model/http-calls.ts';
import { covers } from '../../model/state-at-time.ts';
import { type DraftRow, draftRow, weights } from './draft-row.ts';
import { faultLabelsOf } from './fault-labels.ts';
import type { RunIndex } from './run-index.ts';

/** A pause at a crash point that is shorter than this many nanoseconds may only serve to time another fault. */
const briefStop = 50e6;
/** A pause shorter than this many nanoseconds only lets the scene observe that a crash point was reached. */
const negligibleStop = 2e6;

/** Returns the fault that `fault` only helps to inject, if any. */
function mainFault(
  { kind, target, from, to }: FaultInterval,
  nearby: readonly FaultInterval[],
): FaultInterval | undefined {
  if (kind === 'sever') {
    return nearby.find(
      (other) =>
        ['cut', 'hold'].includes(other.kind) && other.target === target && other.from <= from && other.to >= from,
    );
  }
  if (kind !== 'stop') return undefined;
  return nearby.find((other) => {
    // Another operation can reach its crash point while the kill signal is on its way.
    if (other.kind === 'kill' && other.target === target && covers(other, from) && from - other.from < briefStop)
      return true;
    if (other.kind === 'stop' || other.from < from || other.from > Math.min(to, from + briefStop)) return false;
    return other.target === target
      ? ['kill', 'freeze'].includes(other.kind)
      : to - from < briefStop && other.target.split('>').includes(target);
  });
}

export function faultRows(run: RunIndex): DraftRow[] {
  const { faults, events } = run.model;
  const lastActivity =
    events.findLast((event) => 'op' in event || (event.type === 'state' && event.cause !== 'seen'))?.time ?? 0;
  // Faults that are still active when a scene ends are healed as part of its cleanup.
  const isCleanup = (time: number): boolean => run.model.verdict !== undefined && time > lastActivity;
  const indexesOf = ({ begin, end }: FaultInterval, phase?: string): number[] =>
    [begin, end].flatMap((event) => (event && event.phase === (phase ?? event.phase) ? event.index : []));
  const groups = Map.groupBy(faults, (fault) => {
    const main = mainFault(fault, faults);
    return main ? (mainFault(main, faults) ?? main) : fault;
  });
  return [...groups].flatMap(([fault, group]) => {
    const { id, kind, target, to } = fault;
    const [source = '', receiver] = target === '*' ? [run.columns.participants[0]?.id] : target.split('>');
    const point = group.find(({ at }) => at)?.at;
    const request = run.model.operations.get(point?.parent ?? -1);
    const [label, recovery] = faultLabelsOf(run, fault, {
      group,
      point: receiver === undefined ? point : undefined,
      requestId: run.requests.of(request?.op),
      lastsToEnd: isCleanup(to),
    });
    const commands = run.model.childrenOf(request);
    const previous = commands.findLast(({ from }) => from <= fault.from);
    const next = commands.find(({ from }) => from > fault.from);
    const isUnnoticed = kind === 'stop' && to - fault.from < negligibleStop && !isAppRun(run.model);
    if (isUnnoticed && !indexesOf(fault).some((index) => run.cited.has(index))) return [];
    const row = draftRow({
      id: `fault-${id}`,
      kind: 'fault',
      time: fault.from,
      from: source,
      to: receiver === undefined ? [] : [receiver],
      label,
      events: group.flatMap((one) => indexesOf(one, one === fault && recovery ? 'begin' : undefined)),
      line: ((point?.side === 'before' && next) || previous)?.line,
      requestId: run.requests.of((previous ?? request)?.op),
      weight: weights.fault,
    });
    const restart = kind === 'kill' && run.model.client(target) ? addExit(run, row) : undefined;
    // Other services react to a crash before the exit is recorded.
    if (spansServices(run.model)) row.time = fault.from;
    // The end of a pause can be recorded after the process has already sent its next command.
    const resumed = receiver === undefined && next && to - next.from < briefStop ? Math.min(to, next.from - 1) : to;
    const time = kind === 'kill' ? (restart?.time ?? to) : resumed;
    if (!recovery || time === Infinity) return [row];
    if (kind !== 'kill' && isCleanup(time) && !indexesOf(fault, 'end').some((index) => run.cited.has(index)))
      return [row];
    const ends = [...indexesOf(fault, 'end'), ...(restart ? [restart.index] : [])];
    // A pause also ends when the process is killed.
    if (
      kind !== 'kill' &&
      faults.some(
        (other) => other.kind === 'kill' && other.target === target && other.from >= fault.from && other.from <= time,
      )
    ) {
      return [{ ...row, events: [...row.events, ...ends] }];
    }
    const weight = kind === 'kill' ? weights.fault - 1 : weights.recovery;
    return [
      row,
      draftRow({
        ...row,
        id: `recovery-${id}`,
        kind: 'recovery',
        time,
        to: [...row.to],
        label: recovery,
        events: ends,
        line: undefined,
        weight,
        origin: row,
      }),
    ];
  });
}

/**
 * Adds a process's exit and its interrupted requests to the row of a kill. A signal takes time to arrive, so the row
 * moves behind the process's last activity. Returns the event that reports the restart, if any.
 */
function addExit(
  { model: { events } }: RunIndex,
  row: DraftRow,
): { readonly time: number; readonly index: number } | undefined {
  let hasExited = false;
  for (let i = lastIndex(events, row.time - 1, ({ time }) => time) + 1; i < events.length; i++) {
    const event = events[i];
    if (event?.type === 'life' && event.of === row.from) {
      if (event.phase === 'ready') return event;
      hasExited ||= event.phase === 'exit';
      row.events.push(event.index);
    } else if (event && 'op' in event && event.process === row.from) {
      if (!hasExited) row.time = event.time + 1;
      else if (event.type === 'info') row.events.push(event.index);
    }
  }
  return undefined;
}

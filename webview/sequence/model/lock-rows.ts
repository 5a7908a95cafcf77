/** Builds the rows of a finished lock run. They follow the lock, and show a command only if the verdict needs it. */

import { faultBehavior } from '../../../src/common/faults/faults.ts';
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { expirationOf } from '../../../src/common/run-model/lease-ends.ts';
import type { RunOperation } from '../../../src/common/run-model/model-types.ts';
import { observerLag, setsWatch } from '../../../src/common/run-model/operations.ts';
import { type Text, text } from '../../../src/common/text/text.ts';
import { commandName } from '../../model/format.ts';
import { lockEffect } from '../../model/lock-effects.ts';
import type { Span } from '../../model/run-types.ts';
import { citedRows } from './cited-rows.ts';
import { type DraftRow, draftRow, weights } from './draft-row.ts';
import { faultRows } from './fault-rows.ts';
import { evidenceLabel, lockCallLabel, routineLabel } from './lock-labels.ts';
import { mergeFanOut } from './merge-rows.ts';
import type { RunIndex } from './run-index.ts';
import { essential } from './sequence-types.ts';

export function lockRows(run: RunIndex): DraftRow[] {
  const { model, cited } = run;
  const calls = run.operations.filter(({ parent, service }) => parent === undefined && service === undefined);
  const results = new Map(calls.map((call) => [call.op, resultRow(run, call)]));
  const faults = faultRows(run).map((row) => reweighed(run, row));
  const all = [...results.values(), ...lossRows(run), ...queueRows(run), ...pauseRows(run), ...faults];
  for (const event of model.events.filter(({ index }) => cited.has(index))) {
    if (all.some(({ events }) => events.includes(event.index))) continue;
    const operation = model.operationOf(event);
    const events = 'op' in event && operation?.service ? eventsOf(run, operation) : [event.index];
    const evidence = evidenceLabel(model, event);
    if (evidence) all.push({ ...note(event, ...evidence), events, line: operation?.line });
    else results.get(operation?.parent ?? -1)?.events.push(...events);
  }
  const isCited = ({ events }: DraftRow): boolean => events.some((index) => cited.has(index));
  const shown = [...all, ...citedRows(run, all)].filter((row) => row.weight > 0 || isCited(row));
  const rows = mergeFanOut(
    run,
    shown.sort((a, b) => a.time - b.time),
  );
  const last = rows.findLastIndex(isCited);
  // Of two equally important rows, the one nearer to the evidence explains more. Nothing later explains a failure.
  return rows
    .slice(0, model.verdict?.outcome === 'violated' && last >= 0 ? last + 1 : undefined)
    .map((row, i) => ({ ...row, weight: isCited(row) ? essential : row.weight - Math.abs(i - last) / rows.length }));
}

const eventsOf = (run: RunIndex, command: RunOperation): number[] => [...run.startOf(command), ...run.endOf(command)];

function note({ index, time }: HistoryEvent, from: string, label: Text): DraftRow {
  return draftRow({ id: `event-${index}`, time, from, label, events: [index], weight: weights.vote });
}

function resultRow(run: RunIndex, call: RunOperation): DraftRow {
  const { model } = run;
  const { name, process, outcome, from, to = from } = call;
  const label = lockCallLabel(model, call);
  // The cards show the lock or row that a call stored only once its servers have reported it.
  const stored = run.states.filter(
    (state) =>
      state.owner === process &&
      state.time >= from &&
      state.time < to + observerLag &&
      name === (model.holdsRows(state.service) ? 'write' : 'acquire') &&
      !state.queue &&
      !evidenceLabel(model, state),
  );
  const reports = stored.filter(
    (state) => run.cited.has(state.index) || stored.find(({ service }) => service === state.service) === state,
  );
  // Without a summary, nothing cites the call that made the difference.
  const isTelling = !model.verdict?.summary && lockEffect(model, call);
  const weight = isTelling ? weights.problem : name === 'acquire' ? weights.message : weights.result;
  const overlapEnd = (model.verdict?.name === 'held-by-two' && model.verdict.interval?.to) || Infinity;
  const times = [outcome === 'info' ? from : to, ...reports.map(({ time }) => time)];
  return {
    ...note(call.completion ?? call.invoke, process, label ?? routineLabel(name)),
    time: name === 'write' ? Math.min(...times) : (times[0] ?? to),
    // Both clients of an overlap must still hold the lock when its step is shown.
    seen: Math.max(...times.filter((time, i) => i === 0 || time <= overlapEnd)),
    events: [...run.endOf(call), ...reports.map(({ index }) => index)],
    line: model.childrenOf(call).findLast(({ line }) => line)?.line,
    weight: label ? weight : 0,
  };
}

/** Returns the rows of the pauses that were not injected. */
function pauseRows({ model }: RunIndex): DraftRow[] {
  const pauses = model.clients.flatMap(({ frozen }) => frozen.filter(({ kind }) => kind === 'pause'));
  return pauses.map(({ target, from }) => {
    const label =
      target === model.header.debugged ? text('paused at a breakpoint', '停在断点处') : text('paused', '暂停');
    return draftRow({ id: `pause-${from}`, kind: 'fault', time: from, from: target, label, weight: weights.fault });
  });
}

/** Gives less weight to a fault that only sets the scene, and more to a server that returns to vote. */
function reweighed({ model: { faults, clients } }: RunIndex, row: DraftRow): DraftRow {
  const fault = faults.find(({ id }) => (row.origin ?? row).id === `fault-${id}`);
  if (!fault) return row;
  const isFollowedBy = (next: string): boolean =>
    faults.some(({ kind, from }) => kind === next && from >= fault.from && from <= fault.to);
  if (row.kind === 'recovery') {
    const isUsed = fault.kind === 'kill' && clients.some(({ holds }) => holds.some(({ from }) => from > row.time));
    return isUsed ? { ...row, kind: 'note', label: text('back up', '重新上线'), weight: weights.result } : row;
  }
  const isPrelude =
    fault.kind === 'kill' ? isFollowedBy('promote') : fault.kind === 'cut' && isFollowedBy('restart-empty');
  const isMild = faultBehavior(fault.kind, 'link').mild && !isFollowedBy('sever');
  return isPrelude || isMild ? { ...row, weight: weights.result } : row;
}

/** Returns a row for each lock that a client lost. If independent servers vote, no single one of them takes it away. */
function lossRows(run: RunIndex): DraftRow[] {
  const { services, clients } = run.model;
  const locks = new Set(clients.flatMap(({ acquires }) => acquires.map(({ key }) => key)));
  if (services.filter(({ kind, grouped }) => kind === 'redis' && !grouped).length > 1) return [];
  const spans = services.flatMap(({ keys }) => keys.flatMap((lane) => (locks.has(lane.key) ? lane.spans : [])));
  // The trouble begins with the first loss.
  return spans
    .flatMap((span) => lossRow(run, span) ?? [])
    .map((row, i) => (i ? { ...row, weight: weights.result } : row));
}

function lossRow(run: RunIndex, { owner, end }: Span): DraftRow | undefined {
  const { model } = run;
  if (!owner || !end) return undefined;
  const { state, cause, by } = end;
  const lost = (label: Text): DraftRow => ({
    ...note(state, owner, label),
    // The report may already name the next owner.
    time: expirationOf(model, { ...state, time: state.time - 1 }),
    seen: state.time,
    events: [],
  });
  if (cause === 'expired') return lost(text('lease expires', '租约到期'));
  const hold = model.client(owner)?.holds.findLast(({ from }) => from <= state.time);
  if (cause === 'closeSession' && hold && (hold.release?.from ?? Infinity) > state.time)
    return lost(text('session ends, which releases its lock', '会话结束，锁随之释放'));
  if (!by || by.process === owner || by.op !== model.verdict?.guilty) return undefined;
  const command = commandName(by.name);
  const row = lost(text(`${command} deletes ${owner}’s lock`, `${command} 删掉了 ${owner} 的锁`));
  // The verdict cites the time at which the command was sent, unless it was delayed until after the acquisition.
  const time = by.from < (hold?.from ?? 0) ? row.time : by.from;
  return { ...row, from: by.process, time, events: eventsOf(run, by), line: by.line };
}

/** Returns a row that shows what the waiters watch just before the first release or fault. */
function queueRows(run: RunIndex): DraftRow[] {
  const { clients, faults, verdict } = run.model;
  const starts = [...clients.flatMap(({ releases }) => releases), ...faults].map(({ from }) => from);
  const time = Math.min(run.model.end, ...starts) - 1;
  const watches = clients.flatMap(
    ({ commands }) => commands.findLast((one) => setsWatch(one) && one.from < time) ?? [],
  );
  const [first, second] = watches;
  if (!first?.service || !second) return [];
  const [count, nodes] = [watches.length, new Set(watches.map(({ key }) => key)).size];
  const label = text(
    `${count} waiters watch ${nodes === 1 ? 'the same node' : `${nodes} different nodes`}`,
    `${count} 个等待者${nodes === 1 ? '监听的都是同一个节点' : `分别监听 ${nodes} 个节点`}`,
  );
  const events = verdict?.name === 'thundering-herd' ? watches.flatMap((one) => eventsOf(run, one)) : [];
  return [{ ...note(first.invoke, first.service, label), time, events, line: first.line }];
}

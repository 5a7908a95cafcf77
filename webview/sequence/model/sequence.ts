/** Derives a run's sequence diagram from its history: one row per meaningful event, in causal order. */
import { isAppRun } from '../../../src/common/course/service-lab-info.ts';
import type { SourceLine } from '../../../src/common/protocol/history.ts';
import type { Position } from '../../../src/common/protocol/step/step-state.ts';
import { cachedIndex, isCall } from '../../../src/common/run-model/operations.ts';
import { sqlOf } from '../../../src/common/run-model/sql-commands.ts';
import { type Text, text } from '../../../src/common/text/text.ts';
import { spansServices } from '../../model/http-calls.ts';
import { isLockRun } from '../../model/lock-effects.ts';
import type { RunModel } from '../../model/run-model.ts';
import { appRows } from './app/rows.ts';
import { callRows } from './call-rows.ts';
import { changeText, displayedChanges, isInsert } from './change-text.ts';
import { citedRows, withMissingCalls } from './cited-rows.ts';
import { commandRows } from './command-rows.ts';
import type { DraftRow } from './draft-row.ts';
import { faultRows } from './fault-rows.ts';
import { leadersAt } from './leaders.ts';
import { lockRows } from './lock-rows.ts';
import { mergeDrafts, mergeRepeats } from './merge-rows.ts';
import { withMoves } from './move-rows.ts';
import { listOf, mentions, phrase, withColon } from './phrases.ts';
import { prioritiesOf } from './priorities.ts';
import { RunIndex } from './run-index.ts';
import type { Sequence, SequenceRow, StateChange } from './sequence-types.ts';
import { unattributedRows } from './state-rows.ts';

/** Returns a run's complete sequence diagram. The result is cached until the run has new events. */
export function sequenceOf(model: RunModel): Sequence {
  const { position } = model;
  if (!position) return sequenceOfRun(model);
  // A move does not always add an event.
  const cache = sequencesOfPositions(model);
  const sequence = cache.get(position) ?? sequenceOfMoves(model, position);
  cache.set(position, sequence);
  return sequence;
}

const sequencesOfPositions = cachedIndex((_: RunModel) => new WeakMap<Position, Sequence>());

function sequenceOfMoves(model: RunModel, { played }: Position): Sequence {
  const run = new RunIndex(model);
  run.select(model.events);
  const { rows, numbers } = withMoves(run, draftsOf(run), played);
  const finished = finishRows(run, withMissingCalls(run, rows)).map((row) => ({ ...row, move: numbers.get(row.id) }));
  return { participants: run.columns.participants, rows: finished, omitted: 0 };
}

const sequenceOfRun = cachedIndex((model: RunModel): Sequence => {
  const run = new RunIndex(model);
  run.select(model.events);
  const { participants } = run.columns;
  if (isAppRun(model)) return { participants, rows: finishRows(run, appRows(run)), omitted: 0 };
  if (isLockRun(model)) return { participants, rows: finishRows(run, lockRows(run)), omitted: 0 };
  const drafts = withMissingCalls(run, mergeRepeats(run, draftsOf(run)));
  return { participants, rows: finishRows(run, drafts, prioritiesOf(run, drafts)), omitted: 0 };
});

export function finishRows(
  run: RunIndex,
  drafts: readonly DraftRow[],
  priorities?: ReadonlyMap<DraftRow, number>,
): SequenceRow[] {
  const { summary, outcome, line } = run.model.verdict ?? {};
  let time = -1;
  return drafts.map((draft): SequenceRow => {
    const { id, kind, status, count, events, requestId } = draft;
    const from = run.columns.of(draft.from, draft.to[0]);
    const to = [...new Set(draft.to.map((name) => run.columns.of(name, draft.from)))].filter((name) => name !== from);
    const { label, reply } = wordingOf(run, draft, from);
    const isBlamed = events.includes(run.blamed ?? -1);
    const isDecisive = events.includes(summary?.decisive ?? -1);
    time = Math.max(draft.time, time + 1);
    return {
      id,
      kind: to.length === 0 && (kind === 'message' || kind === 'response') ? 'note' : kind,
      time,
      seen: draft.seen,
      from,
      to,
      label,
      reply,
      status,
      isHttp: draft.isHttp,
      changes: changesOf(run, draft),
      count,
      events,
      // A diagram across services prints each line, so no other line may stand in for it.
      line: spansServices(run.model) ? draft.line : (isBlamed && line) || lineOf(run, draft),
      requestId,
      involved: [draft.from, ...draft.to],
      leaders: leadersAt(run, time).map(({ service }) => service),
      role: isDecisive ? (outcome === 'holds' ? 'protection' : 'damage') : isBlamed ? 'cause' : undefined,
      priority: priorities?.get(draft) ?? draft.weight,
    };
  });
}

/** Returns the rows for the selected events, before repetitions are merged. */
export function draftsOf(run: RunIndex): DraftRow[] {
  const calls = callRows(run);
  const commands = commandRows(run, new Map(calls.map((row) => [row.id, row])));
  const drafts = [...calls, ...commands, ...unattributedRows(run, commands), ...faultRows(run)];
  keepJournalOrder(drafts);
  return mergeDrafts(
    run,
    [...drafts, ...citedRows(run, drafts)].sort((a, b) => a.time - b.time),
  );
}

/** Delays effects where necessary, so that concurrent writes to a row appear in the order in which they committed. */
function keepJournalOrder(drafts: readonly DraftRow[]): void {
  const writes = drafts.flatMap((draft) => draft.changes.flatMap(({ state }) => (state.by ? { draft, state } : [])));
  const latest = new Map<string, DraftRow>();
  for (const { draft, state } of writes.sort((a, b) => a.state.index - b.state.index)) {
    const key = `${state.service} ${state.key}`;
    const previous = latest.get(key);
    if (previous && previous !== draft) draft.time = Math.max(draft.time, previous.time + 1);
    latest.set(key, draft);
  }
}

function wordingOf({ model }: RunIndex, draft: DraftRow, column: string): { label: Text; reply: Text | undefined } {
  const { id, label, reply, adds, status } = draft;
  // If a server has no column of its own, the label names it.
  const subject =
    column !== draft.from &&
    (!model.client(column) || draft.kind === 'fault' || draft.kind === 'recovery') &&
    [draft.from, ...draft.to].find((name) => model.service(name));
  if (!id.startsWith('end-')) return { label: withColon(subject, label), reply };
  if (adds === 'reply') return { label: withColon(subject, label, reply ?? text('OK', '成功')), reply: undefined };
  const isClause = status === 'failed' || /^\D.* /.test(reply?.en ?? '');
  return { label: isClause ? withColon(label, reply) : phrase(label, reply), reply: undefined };
}

/** The maximum number of changes listed in one row, apart from those that the verdict cites. */
const maxChanges = 8;
/** Inserted rows share a line of up to this many characters. */
const maxInsertsLength = 42;

function changesOf(run: RunIndex, { changes, label, requestId, remark, to }: DraftRow): StateChange[] {
  if (remark) return to.map((at) => ({ at, text: remark }));
  if (changes.length === 0) return [];
  const all = displayedChanges(run, changes);
  const listed = all.filter(({ state }, i) => i < maxChanges || run.cited.has(state.index));
  const lines: (StateChange & { readonly isInsert: boolean })[] = [];
  for (const change of listed) {
    const at = run.columns.of(change.state.service, change.state.by);
    // A wide label covers the lifelines of servers that may not have received the change.
    const isReplicated = run.model.service(change.state.service)?.grouped;
    const added = changeText(run, change, mentions(label, requestId) ? requestId : '', isReplicated);
    const line = { at, text: added, isInsert: isInsert(run, change) };
    const i = lines.findIndex((other) => other.at === at && other.isInsert && line.isInsert);
    const both = listOf([lines[i]?.text, added]);
    if (i >= 0 && both.en.length <= maxInsertsLength) lines[i] = { ...line, text: both };
    else lines.push(line);
  }
  const omitted = all.length - listed.length;
  const at = lines.at(-1)?.at;
  return at && omitted > 0 ? [...lines, { at, text: text(`and ${omitted} more`, `另有 ${omitted} 处改动`) }] : lines;
}

/** Finds a row's source line. It prefers the code under test to the lab's other services. */
function lineOf(run: RunIndex, { events, line, origin }: DraftRow): SourceLine | undefined {
  const invoked = events
    .map((index) => run.model.eventAt(index))
    .map((event) => (event?.type === 'invoke' ? event.line : undefined));
  return (
    [line, ...invoked, origin?.line].find((one) => one && one.file === run.testedFile) ??
    handlerLine(run, events) ??
    line
  );
}

/** Returns the line of the first write, or else the first query, with which the code under test handled a call. */
function handlerLine({ model, testedFile }: RunIndex, events: readonly number[]): SourceLine | undefined {
  const call = events.map((index) => model.operationOf(model.eventAt(index))).find((one) => one && isCall(one));
  if (!call) return undefined;
  const commands = model
    .childrenOf(call)
    .flatMap((handler) => model.childrenOf(handler))
    .filter(({ line }) => line && line.file === testedFile);
  const write = commands.find((one) => sqlOf(one)?.writes.length);
  return (write ?? commands.find((one) => sqlOf(one)?.kind === 'query') ?? commands[0])?.line;
}

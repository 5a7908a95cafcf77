/** Derives a run's sequence diagram from its history: one row per meaningful event, in causal order. */
import type { SourceLine } from '../../../src/protocol/history.ts';
import { type Text, text } from '../../../src/protocol/text.ts';
import { memoizeByRun } from '../../model/memoize.ts';
import type { RunModel } from '../../model/run-model.ts';
import { callRows } from './call-rows.ts';
import { changesByCause } from './change-causes.ts';
import { changeText, displayedChanges } from './change-text.ts';
import { citedRows, withMissingCalls } from './cited-rows.ts';
import { commandRows } from './command-rows.ts';
import type { DraftRow } from './draft-row.ts';
import { faultRows } from './fault-rows.ts';
import { mergeRows } from './merge-rows.ts';
import { phrase, withColon } from './phrases.ts';
import { prioritiesOf } from './priorities.ts';
import { RunIndex } from './run-index.ts';
import type { Sequence, SequenceRow, StateChange } from './sequence-types.ts';
import { transactionsOf } from './sql-transactions.ts';
import { stateRows } from './state-rows.ts';

export const sequenceOf = memoizeByRun((model: RunModel): Sequence => {
  const run = new RunIndex(model);
  const drafts = withMissingCalls(run, mergeRows(run, draftsOf(run)));
  const priorities = prioritiesOf(run, drafts);
  const lineOf = lineFinder(run);
  const { guilty = -1, summary, outcome, line } = model.verdict ?? {};
  const blamed = model.operations.get(guilty);
  const blamedEvent =
    blamed && ((blamed.service === undefined ? run.endOf(blamed)[0] : undefined) ?? run.startOf(blamed)[0]);
  let time = -1;
  const rows = drafts.map((draft): SequenceRow => {
    const { id, kind, status, count, events, requestId } = draft;
    const from = run.columns.of(draft.from, draft.to[0]);
    const to = [...new Set(draft.to.map((name) => run.columns.of(name, draft.from)))].filter((name) => name !== from);
    const isBlamed = events.includes(blamedEvent ?? -1);
    const isDecisive = events.includes(summary?.decisive ?? -1);
    time = Math.max(draft.time, time + 1);
    return {
      id,
      kind: to.length === 0 && (kind === 'message' || kind === 'response') ? 'note' : kind,
      time,
      from,
      to,
      ...wordingOf(run, draft, from),
      status,
      changes: changesOf(run, draft),
      count,
      events,
      line: (isBlamed && line) || lineOf(draft),
      requestId,
      involved: [draft.from, ...draft.to],
      role: isDecisive ? (outcome === 'holds' ? 'protection' : 'damage') : isBlamed ? 'cause' : undefined,
      priority: priorities.get(draft) ?? 0,
    };
  });
  return { participants: run.columns.participants, rows };
});

function draftsOf(run: RunIndex): DraftRow[] {
  const transactions = transactionsOf(run);
  const causes = changesByCause(run, transactions);
  const calls = callRows(run);
  const drafts = [
    ...calls,
    ...commandRows(run, transactions, causes, new Map(calls.map((row) => [row.id, row]))),
    ...(causes.get(undefined) ?? []).flatMap((change) => stateRows(run, change)),
    ...faultRows(run),
  ];
  keepJournalOrder(drafts);
  return [...drafts, ...citedRows(run, drafts)].sort((a, b) => a.time - b.time);
}

/** Delays effects where necessary, so that concurrent writes to a row appear in the order in which they committed. */
function keepJournalOrder(drafts: readonly DraftRow[]): void {
  const writes = drafts.flatMap((draft) => draft.changes.flatMap(({ event }) => (event.by ? { draft, event } : [])));
  const latest = new Map<string, DraftRow>();
  for (const { draft, event } of writes.sort((a, b) => a.event.index - b.event.index)) {
    const key = `${event.service} ${event.key}`;
    const previous = latest.get(key);
    if (previous && previous !== draft) draft.time = Math.max(draft.time, previous.time + 1);
    latest.set(key, draft);
  }
}

function wordingOf({ model }: RunIndex, draft: DraftRow, column: string): { label: Text; reply: Text | undefined } {
  const { id, label, reply, adds, status } = draft;
  // If a server has no column of its own, the label names it.
  const server =
    model.client(column) && draft.to.length > 0
      ? undefined
      : [draft.from, ...draft.to].find((name) => model.service(name));
  const subject = column !== draft.from && server;
  if (!id.startsWith('end-')) return { label: withColon(subject, label), reply };
  if (adds === 'reply') return { label: withColon(subject, label, reply ?? text('OK', '成功')), reply: undefined };
  return { label: status === 'failed' ? withColon(label, reply) : phrase(label, reply), reply: undefined };
}

function changesOf(run: RunIndex, { changes }: DraftRow): StateChange[] {
  if (changes.length === 0) return [];
  return displayedChanges(run, changes).map((change) => ({
    at: run.columns.of(change.event.service, change.event.by),
    text: changeText(run, change),
  }));
}

/** Returns a function that finds a row's source line. It prefers the code under test to the lab's other services. */
function lineFinder({ model, operations }: RunIndex): (draft: DraftRow) => SourceLine | undefined {
  const stemOf = (path: string): string => path.replace(/^.*[\\/]|\.\w+$/g, '');
  const files = new Set(operations.flatMap(({ line }) => line?.file ?? []));
  const stems = [stemOf(model.header.client), 'solution'];
  const tested = [...files].find((file) => stems.includes(stemOf(file))) ?? model.verdict?.line?.file;
  const lines = new Map<number, SourceLine>();
  for (const event of model.events) {
    if (event.type === 'invoke' && event.line && event.line.file === tested) lines.set(event.index, event.line);
  }
  return ({ events, line, origin }) => {
    const candidates = [line, ...events.map((index) => lines.get(index)), origin?.line];
    return candidates.find((one) => one && one.file === tested) ?? line;
  };
}

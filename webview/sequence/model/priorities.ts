/** Ranks rows by how much they help to explain the verdict. */
import { type DraftRow, rowFor, weights } from './draft-row.ts';
import { beginsLeadership } from './leaders.ts';
import { probeEvents } from './probes.ts';
import type { RunIndex } from './run-index.ts';
import { essential } from './sequence-types.ts';

/** The number of columns that fit in the panel. */
const maxColumns = 5;

export function prioritiesOf(run: RunIndex, rows: readonly DraftRow[]): Map<DraftRow, number> {
  const cited = new Set(
    rows.filter(({ kind, events }) => kind === 'missing' || events.some((index) => run.cited.has(index))),
  );
  const troubled = rows.filter(({ kind, status }) => kind === 'fault' || status !== 'ok');
  const affected = new Set((cited.size > 0 ? [...cited] : troubled).map(({ requestId }) => requestId).filter(Boolean));
  const first = rows.find((row) => row.kind === 'fault' || cited.has(row))?.time ?? 0;
  const last = [...cited].at(-1)?.time ?? Infinity;
  const testedProcesses = new Set(
    run.operations.filter(({ line }) => line && line.file === run.testedFile).map(({ process }) => process),
  );
  const priorities = new Map<DraftRow, number>();
  const priorityOf = (row: DraftRow): number => priorities.get(row) ?? 0;
  const occurrences = new Set([...cited].map(({ from, to, label }) => `${from} ${to} ${label.en}`));
  for (const row of rows) {
    const { requestId, weight, from, to, label, changes, time, kind } = row;
    const isUnrelated = requestId !== '' && affected.size > 0 && !affected.has(requestId);
    // A row without a request ID is judged by whether it falls within the period that the verdict describes.
    const relevance = isUnrelated ? 0.4 : requestId !== '' ? 1 : time < first ? 0.5 : time > last ? 0.8 : 1;
    // The scene's other activity matters only if it belongs to a request or changes something.
    const isSceneActivity =
      requestId === '' &&
      time > first &&
      weight < weights.dataChange &&
      changes.length === 0 &&
      run.model.client(from) &&
      testedProcesses.size > 0 &&
      !testedProcesses.has(from);
    const content = `${from} ${to} ${label.en}`;
    const isRepeat = occurrences.has(content) && changes.length === 0 && kind !== 'recovery' && kind !== 'fault';
    occurrences.add(content);
    priorities.set(
      row,
      cited.has(row) ? essential : Math.round(weight * relevance * (isSceneActivity ? 0.2 : isRepeat ? 0.7 : 1)),
    );
  }

  const probes = probeEvents(run, testedProcesses);
  for (const row of rows) if (!cited.has(row) && probes.has(row.events[0] ?? -1)) priorities.set(row, 0);

  // These rows explain the mark on a leader's lifeline.
  const elections = new Set(run.states.filter((state) => beginsLeadership(run, state)).map(({ index }) => index));
  for (const row of rows) if (elections.has(row.events[0] ?? -1)) priorities.set(row, essential);

  const columns = new Set<string>();
  for (const row of rows.filter(priorityOf).sort((a, b) => priorityOf(b) - priorityOf(a))) {
    const added = new Set(
      [row.from, ...row.to].map((name) => run.columns.of(name, row.from)).filter((id) => !columns.has(id)),
    );
    if (priorityOf(row) === essential || added.size === 0 || columns.size + added.size <= maxColumns)
      for (const id of added) columns.add(id);
    else priorities.set(row, Math.max(1, Math.round(priorityOf(row) / 10)));
  }

  const raise = (row: DraftRow, priority: number): void => {
    priorities.set(row, Math.max(priorityOf(row), Math.min(priority, essential - 10)));
  };
  // If a message from a server was decisive, the receiver's reaction completes the explanation.
  const decisive = rows.find(({ events }) => events.includes(run.model.verdict?.summary?.decisive ?? -1));
  if (decisive && run.model.service(decisive.from)) {
    const reaction = rows.find(
      ({ time, from, requestId }) =>
        time > decisive.time && from === decisive.to[0] && requestId === decisive.requestId,
    );
    if (reaction) raise(reaction, weights.vote);
  }
  for (const row of rows.toReversed()) {
    const origin = row.origin && rowFor(row.origin);
    if (!origin || priorityOf(row) === 0) continue;
    // A response or a late commit makes no sense without its request, and a killed process must be seen to restart.
    if (origin.kind !== 'note' || origin.origin) raise(origin, priorityOf(row) + 1);
    if (row.kind === 'recovery' && row.weight > weights.recovery) raise(row, priorityOf(origin) - 1);
    if (row.adds && cited.has(origin) && (row.adds === 'reply' || row.changes.length > 0)) raise(row, weights.vote);
  }
  // A database must not appear to commit or roll back a branch that it never prepared.
  const secondPhases = new Map<string, number>();
  for (const row of rows.toReversed()) {
    const priority = secondPhases.get(row.requestId) ?? 0;
    if (row.weight === weights.decision) secondPhases.set(row.requestId, Math.max(priority, priorityOf(row)));
    if (row.weight === weights.vote && priority > 0)
      priorities.set(row, Math.min(essential, Math.max(priorityOf(row), priority + 1)));
  }
  return priorities;
}

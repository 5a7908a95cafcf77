/** Gives each move of step mode a row of its own. */
import type { PlayedMove } from '../../../src/common/protocol/step/step-state.ts';
import type { RunOperation } from '../../../src/common/run-model/model-types.ts';
import { moveAt } from '../../../src/common/text/run-times.ts';
import { type Text, text } from '../../../src/common/text/text.ts';
import { commandName } from '../../model/format.ts';
import { kindOf, subjectOf } from '../../step/position.ts';
import { stepStrings } from '../../strings/step.ts';
import { absorb, type DraftRow, draftRow, weights } from './draft-row.ts';
import { mergeRepeats } from './merge-rows.ts';
import { verbatim } from './phrases.ts';
import type { RunIndex } from './run-index.ts';

/** A move breaks a link for only one message. */
const linkFaults = {
  drop: text('one reply is lost', '丢失一个响应'),
  lose: text('one request is lost', '丢失一个请求'),
};

/** Returns the rows of a schedule, and the number of each move by the ID of its row. */
export function withMoves(
  run: RunIndex,
  drafts: readonly DraftRow[],
  played: readonly PlayedMove[],
): { rows: DraftRow[]; numbers: Map<string, number> } {
  const moves = played.map(({ time }) => time);
  const during = Map.groupBy(
    drafts.filter((row) => !isImplied(run, row)),
    ({ time }) => moveAt(moves, time),
  );
  const rows = mergeRepeats(run, during.get(0) ?? []);
  const numbers = new Map<string, number>();
  for (const [i, move] of played.entries()) {
    const kind = kindOf(move.move);
    const merged = mergeRepeats(run, during.get(i + 1) ?? []);
    const own = kind === 'expire-session' ? asOneExpiration(run, merged) : merged;
    const row = own.find((one) => showsMove(run, one, move, run.sent[i])) ?? noteFor(run, move, i);
    if (row.kind === 'fault' && (kind === 'drop' || kind === 'lose')) row.label = linkFaults[kind];
    numbers.set(row.id, i + 1);
    rows.push(...(own.includes(row) ? own : [row, ...own]));
  }
  return { rows, numbers };
}

/** Merges the faults that end a session with the deletion of its znodes, which is observed after its effects. */
function asOneExpiration({ model }: RunIndex, rows: DraftRow[]): DraftRow[] {
  const expiration = rows.findLast(({ kind }) => kind === 'fault');
  if (!expiration) return rows;
  for (const row of rows) {
    const event = model.eventAt(row.events[0]);
    const deletion = event?.type === 'state' && event.cause === 'closeSession' && model.changeOf(event);
    if (deletion) expiration.changes.push(deletion);
    if (deletion || (row.kind === 'fault' && row !== expiration)) absorb(expiration, row);
  }
  return [expiration, ...rows.filter((row) => row !== expiration && !row.mergedInto)];
}

/** Other rows imply that a link recovers, that a lock client has begun an operation, and who is first in a queue. */
function isImplied({ model, cited }: RunIndex, { kind, to, events }: DraftRow): boolean {
  if (events.some((index) => cited.has(index))) return false;
  const first = model.eventAt(events[0]);
  if (first?.type === 'state') return model.states.some(({ queue }) => queue === first.key);
  if (kind === 'recovery') return to.length > 0;
  return kind === 'note' && !model.header.parts && events.every((index) => model.eventAt(index)?.type === 'invoke');
}

function showsMove({ model }: RunIndex, row: DraftRow, { move }: PlayedMove, sent: RunOperation | undefined): boolean {
  const kind = kindOf(move);
  if (kind === 'expire') {
    const event = model.eventAt(row.events[0]);
    return event?.type === 'state' && event.key === subjectOf(move) && event.cause === 'expired';
  }
  if (sent && kind === 'run') return row.events.includes(sent.invoke.index);
  return row.kind === (kind === 'run' ? 'recovery' : 'fault') && row.from === subjectOf(move);
}

function noteFor({ model, columns }: RunIndex, played: PlayedMove, index: number): DraftRow {
  const { move, time, line } = played;
  const subject = subjectOf(move);
  const from =
    model.client(subject)?.process ?? model.statesOf(subject)[0]?.service ?? model.position?.actors[0]?.process;
  return draftRow({
    id: `move-${index}`,
    time,
    from: from ?? columns.participants[0]?.id ?? '',
    label: labelOf(played),
    line,
    weight: weights.message,
  });
}

function labelOf({ move, label, command }: PlayedMove): Text {
  const kind = kindOf(move);
  if (kind === 'expire') return stepStrings.expire(subjectOf(move));
  const activity = command ? verbatim(commandName(command.operation)) : label;
  return (kind === 'run' && activity) || stepStrings.buttons[kind];
}

/** A row under construction. Each request, effect and response starts as its own draft, and drafts are then merged. */
import type { SourceLine } from '../../../src/common/protocol/history.ts';
import type { Change } from '../../../src/common/run-model/model-types.ts';
import type { Text } from '../../../src/common/text/text.ts';
import type { SequenceRow } from './sequence-types.ts';

export interface DraftRow {
  id: string;
  kind: SequenceRow['kind'];
  time: number;
  seen?: number;
  /** The acting process or server, which may share a column with others. The same applies to `to`. */
  from: string;
  to: string[];
  label: Text;
  reply: Text | undefined;
  status: SequenceRow['status'];
  changes: Change[];
  /** A fact about a call that is shown at its receiver, as a change is. */
  remark?: Text | undefined;
  isHttp?: boolean;
  count: number;
  events: number[];
  line: SourceLine | undefined;
  requestId: string;
  /** One of the {@link weights}. */
  weight: number;
  /** The draft that this one results from. */
  origin: DraftRow | undefined;
  /** What this draft adds to `origin` if the two are merged. They are never merged if this is undefined. */
  adds: 'arrival' | 'effect' | 'reply' | undefined;
  /** The draft that this one was merged into. */
  mergedInto: DraftRow | undefined;
}

/** The importance of each kind of row within one request. */
export const weights = {
  fault: 80,
  vote: 74,
  decision: 73,
  dataChange: 72,
  problem: 68,
  message: 60,
  result: 56,
  recovery: 50,
  request: 44,
  bookkeeping: 36,
  detail: 15,
} as const;

type RequiredFields = Pick<DraftRow, 'id' | 'time' | 'from' | 'label' | 'weight'>;

export function draftRow(fields: RequiredFields & Partial<DraftRow>): DraftRow {
  const { id, time, from, label, weight, reply, line, origin, adds } = fields;
  const {
    kind = 'note',
    to = [],
    status = 'ok',
    changes = [],
    events = [],
    requestId = origin?.requestId ?? '',
  } = fields;
  return {
    id,
    kind,
    time,
    from,
    to,
    label,
    reply,
    status,
    changes,
    count: 1,
    events,
    line,
    requestId,
    weight,
    origin,
    adds,
    mergedInto: undefined,
  };
}

/** Returns the row that represents a draft after merging. */
export function rowFor(draft: DraftRow): DraftRow {
  let row = draft;
  while (row.mergedInto) row = row.mergedInto;
  return row;
}

/** Makes `row` represent the events and changes of `draft` too. */
export function absorb(row: DraftRow, draft: DraftRow): void {
  for (const index of draft.events) row.events.push(index);
  for (const change of draft.changes) row.changes.push(change);
  row.weight = Math.max(row.weight, draft.weight);
  draft.mergedInto = row;
}

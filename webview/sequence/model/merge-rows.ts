/** Merges drafts into as few rows as possible without showing an effect before its cause. */
import { isRetryUpdate } from './change-text.ts';
import { absorb, type DraftRow, rowFor } from './draft-row.ts';
import type { RunIndex } from './run-index.ts';

const isFault = ({ kind }: DraftRow): boolean => kind === 'fault' || kind === 'recovery';
const keysOf = ({ changes }: DraftRow): string[] => changes.map(({ event }) => `${event.service} ${event.key}`);

/** The maximum number of rows in one iteration of a retry loop. */
const maxLoopLength = 6;

/** @param drafts sorted by time */
export function mergeRows(run: RunIndex, drafts: readonly DraftRow[]): DraftRow[] {
  return mergeFanOut(run, mergeRetries(run, mergeForwardedRequests(run, mergeResults(run, drafts))));
}

/** Merges a request with its arrival, effects and response, unless something else happened to the receiver meanwhile. */
function mergeResults(run: RunIndex, drafts: readonly DraftRow[]): DraftRow[] {
  const rows: DraftRow[] = [];
  const positions = new Map<DraftRow, number>();
  /** The position of the last row that involves each process, server or key. */
  const lastUse = new Map<string, number>();
  const lastFault = new Map<string, number>();
  /** For each request, the last of its effects that needed its own row. */
  const continuations = new Map<DraftRow, DraftRow>();

  const canMerge = (draft: DraftRow, row: DraftRow): boolean => {
    const position = positions.get(row);
    if (position === undefined) return false;
    const isLater = (last: Map<string, number>, names: readonly string[]): boolean =>
      names.some((name) => (last.get(name) ?? -1) > position);
    const receivers = draft.origin?.to ?? [];
    const hasFault = isLater(lastFault, [row.from, ...row.to]);
    if (draft.adds === 'arrival') return !isLater(lastFault, receivers) && row.reply === undefined;
    if (draft.adds === 'reply' && !draft.reply) return !hasFault || !draft.events.some((index) => run.cited.has(index));
    // An effect that follows a timeout must not be drawn before it.
    if (draft.adds === 'effect' && row.reply) return false;
    return !hasFault && !isLater(lastUse, [...(draft.adds === 'reply' ? receivers : [draft.from]), ...keysOf(draft)]);
  };

  for (const draft of drafts) {
    const request = draft.adds && draft.origin && rowFor(draft.origin);
    const target = request && ((draft.adds === 'effect' && continuations.get(request)) || request);
    if (target && canMerge(draft, target)) {
      absorb(target, draft);
      if (draft.reply && (draft.adds === 'reply' || target.id !== request.id || target.kind === 'note'))
        target.reply = draft.reply;
      for (const key of keysOf(draft)) lastUse.set(key, positions.get(target) ?? 0);
      continue;
    }
    if (request && draft.adds === 'effect') continuations.set(request, draft);
    const names = [draft.from, ...draft.to, ...(draft.adds === 'reply' ? (draft.origin?.to ?? []) : [])];
    for (const name of [...names, ...keysOf(draft)]) (isFault(draft) ? lastFault : lastUse).set(name, rows.length);
    positions.set(draft, rows.length);
    rows.push(draft);
  }
  return rows;
}

/** Drops the start and the result of a request if they only repeat the command or call that carries it out. */
function mergeForwardedRequests(run: RunIndex, rows: readonly DraftRow[]): DraftRow[] {
  const byId = new Map(rows.map((row) => [row.id, row]));
  const faults = rows.filter(isFault);
  for (const request of run.operations) {
    if (request.parent !== undefined) continue;
    const [start, end] = [byId.get(`op-${request.op}`), byId.get(`end-${request.op}`)];
    const steps = run.childrenOf(request).filter(({ op }) => byId.has(`op-${op}`));
    const first = byId.get(`op-${steps[0]?.op}`);
    const last = byId.get(`end-${steps.at(-1)?.op}`) ?? byId.get(`op-${steps.at(-1)?.op}`);
    if (!start || !first || !last) continue;
    const isDirect = (a: DraftRow, b: DraftRow): boolean => !faults.some(({ time }) => time > a.time && time < b.time);
    const isOnlyStep = steps.length === 1 && request.to !== undefined && !steps[0]?.name.endsWith('.query');
    if ((isOnlyStep || start.label.en.endsWith(first.label.en)) && isDirect(start, first)) absorb(first, start);
    if (!end || end.status !== last.status || !isDirect(last, end)) continue;
    const isRepeated = end.reply
      ? end.reply.en === last.reply?.en || last.label.en.endsWith(end.reply.en)
      : !end.events.some((index) => run.cited.has(index));
    if (isRepeated) absorb(last, end);
  }
  return rows.filter(({ mergedInto }) => !mergedInto);
}

function signatureOf(run: RunIndex, { id, kind, from, label, reply, status, events, requestId }: DraftRow): string {
  const isDecisive = events.includes(run.model.verdict?.summary?.decisive ?? -1);
  return isDecisive ? id : `${kind} ${from} ${label.en} ${reply?.en} ${status} ${requestId}`;
}

/** Merges the iterations of a retry loop, which may consist of several rows, into the first iteration. */
function mergeRetries(run: RunIndex, rows: readonly DraftRow[]): DraftRow[] {
  const byRequest = new Map<string, { readonly row: DraftRow; readonly signature: string }[]>();
  for (const row of rows) {
    if (isFault(row)) {
      byRequest.clear();
      continue;
    }
    const recent = byRequest.get(row.requestId) ?? [];
    byRequest.set(row.requestId, recent);
    recent.push({
      row,
      signature: row.changes.every(isRetryUpdate) ? `${signatureOf(run, row)} ${row.to} ${keysOf(row)}` : row.id,
    });
    for (let length = 1; length <= maxLoopLength && 2 * length <= recent.length; length++) {
      if (!recent.slice(-length).every(({ signature }, i) => signature === recent.at(i - 2 * length)?.signature))
        continue;
      for (const [i, repeat] of recent.splice(-length).entries()) {
        const first = recent.at(i - length)?.row;
        if (!first) continue;
        absorb(first, repeat.row);
        first.count += repeat.row.count;
      }
      break;
    }
  }
  return rows.filter(({ mergedInto }) => !mergedInto);
}

/** Merges consecutive rows in which a process sends the same command to different receivers. */
function mergeFanOut(run: RunIndex, rows: readonly DraftRow[]): DraftRow[] {
  const result: DraftRow[] = [];
  const isArrow = ({ from, to }: DraftRow): boolean =>
    to.length > 0 && to.every((name) => run.columns.of(name, from) !== run.columns.of(from));
  for (const row of rows) {
    const previous = result.at(-1);
    const isSame =
      previous?.count === row.count &&
      previous.label.en === row.label.en &&
      signatureOf(run, previous) === signatureOf(run, row);
    if (isSame && isArrow(row) && isArrow(previous) && !row.to.some((name) => previous.to.includes(name))) {
      absorb(previous, row);
      previous.to.push(...row.to);
    } else result.push(row);
  }
  return result;
}

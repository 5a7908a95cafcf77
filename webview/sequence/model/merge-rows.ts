/** Merges drafts into as few rows as possible without showing an effect before its cause. */
import { lastIndex } from '../../../src/common/run-model/sorted-lists.ts';
import { isAcquisition } from './call-rows.ts';
import { isRetryUpdate } from './change-text.ts';
import { absorb, type DraftRow, rowFor } from './draft-row.ts';
import { endsWith } from './phrases.ts';
import type { RunIndex } from './run-index.ts';

const isFault = ({ kind }: DraftRow): boolean => kind === 'fault' || kind === 'recovery';
const keysOf = ({ changes }: DraftRow): string[] => changes.map(({ state }) => `${state.service} ${state.key}`);

/** The maximum number of rows in one iteration of a retry loop. */
const maxLoopLength = 6;

/** One repetition of a retry loop. Each of its rows is paired with the row that it was merged into. */
export type Iteration = readonly { readonly first: DraftRow; readonly repeat: DraftRow }[];

/**
 * Merges the drafts that describe the same request or command.
 * @param drafts sorted by time
 */
export function mergeDrafts(run: RunIndex, drafts: readonly DraftRow[]): DraftRow[] {
  return mergeForwardedRequests(run, mergeResults(run, drafts));
}

/**
 * Merges rows that repeat earlier rows.
 * @param iterations receives the retries that were merged
 */
export function mergeRepeats(run: RunIndex, rows: readonly DraftRow[], iterations: Iteration[] = []): DraftRow[] {
  return mergeFanOut(run, mergeRetries(run, rows, iterations));
}

/** Merges a request with its arrival, effects and response, unless something else happened to the receiver meanwhile. */
function mergeResults(run: RunIndex, drafts: readonly DraftRow[]): DraftRow[] {
  const rows: DraftRow[] = [];
  const positions = new Map<DraftRow, number>();
  /** The position of the last row that involves each process, server or key. */
  const lastUse = new Map<string, number>();
  /** The positions of the last fault and the last recovery of each process, server or link. */
  const lastFault = new Map<string, number>();
  const lastRecovery = new Map<string, number>();
  /** For each request, the last of its effects that needed its own row. */
  const continuations = new Map<DraftRow, DraftRow>();

  const arrivedLate = new Set<DraftRow>();

  const canMerge = (draft: DraftRow, row: DraftRow): boolean => {
    const position = positions.get(row);
    if (position === undefined) return false;
    const isLater = (last: Map<string, number>, names: readonly string[]): boolean =>
      names.some((name) => (last.get(name) ?? -1) > position);
    const receivers = draft.origin?.to ?? [];
    const path = [...row.to, ...row.to.map((to) => `${row.from}>${to}`)];
    const isLost = draft.adds === 'reply' && draft.kind === 'note';
    const hasFault = isLater(lastFault, [row.from, ...path]) || (!isLost && isLater(lastRecovery, [row.from, ...path]));
    if (draft.adds === 'arrival') return !isLater(lastRecovery, path) && row.reply === undefined;
    if (draft.status === 'undelivered') return !hasFault;
    // A plain acknowledgment needs no row, unless the request arrived late or the verdict cites a delayed response.
    if (draft.adds === 'reply' && !draft.reply)
      return !arrivedLate.has(row) && (!hasFault || !draft.events.some((index) => run.cited.has(index)));
    // An effect that follows a timeout must not be drawn before it.
    if (draft.adds === 'effect' && row.reply) return false;
    return !hasFault && !isLater(lastUse, [...(draft.adds === 'reply' ? receivers : [draft.from]), ...keysOf(draft)]);
  };

  for (const draft of drafts) {
    const request = draft.adds && draft.origin && rowFor(draft.origin);
    const target = request && ((draft.adds === 'effect' && continuations.get(request)) || request);
    if (target && canMerge(draft, target)) {
      absorb(target, draft);
      // The result of a call that timed out is known only to the callee.
      if (draft.reply && (draft.adds === 'reply' || (target.kind === 'note' && target.changes.length === 0)))
        target.reply = draft.reply;
      for (const key of keysOf(draft)) lastUse.set(key, positions.get(target) ?? 0);
      continue;
    }
    if (request && draft.adds === 'arrival') arrivedLate.add(request);
    if (request && draft.adds === 'effect') continuations.set(request, draft);
    if (request && request === draft.origin && draft.kind === 'response' && draft.status !== 'ok')
      request.status = 'pending';
    if (isFault(draft))
      (draft.kind === 'fault' ? lastFault : lastRecovery).set([draft.from, ...draft.to].join('>'), rows.length);
    else {
      const unresponsive = draft.adds === 'reply' ? (draft.origin?.to ?? []) : [];
      for (const name of [draft.from, ...draft.to, ...unresponsive, ...keysOf(draft)]) lastUse.set(name, rows.length);
    }
    positions.set(draft, rows.length);
    rows.push(draft);
  }
  return rows;
}

/** Drops the start and the result of a request if they only repeat the command or call that carries it out. */
function mergeForwardedRequests(run: RunIndex, rows: readonly DraftRow[]): DraftRow[] {
  const byId = new Map(rows.map((row) => [row.id, row]));
  const faults = rows.filter(isFault);
  const faultBefore = ({ time }: DraftRow): number => lastIndex(faults, time, (fault) => fault.time);
  const children = Map.groupBy(run.operations, ({ parent }) => parent);
  for (const request of children.get(undefined) ?? []) {
    const [start, end] = [byId.get(`op-${request.op}`), byId.get(`end-${request.op}`)];
    const steps = (children.get(request.op) ?? []).filter(({ op }) => byId.has(`op-${op}`));
    const first = byId.get(`op-${steps[0]?.op}`);
    const last = byId.get(`end-${steps.at(-1)?.op}`) ?? byId.get(`op-${steps.at(-1)?.op}`);
    if (!start || !first || !last) continue;
    const isDirect = (a: DraftRow, b: DraftRow): boolean => faultBefore(a) >= faultBefore(b);
    const isOnlyStep = steps.length === 1 && request.to !== undefined && !steps[0]?.name.endsWith('.query');
    if ((isOnlyStep || endsWith(start.label, first.label)) && isDirect(start, first)) absorb(first, start);
    if (!end || end.status !== last.status || !isDirect(last, end)) continue;
    const isRepeated = end.reply
      ? end.reply.en === last.reply?.en || endsWith(last.label, end.reply)
      : !end.events.some((index) => run.cited.has(index));
    if (isRepeated && !isAcquisition(request)) absorb(last, end);
  }
  return rows.filter(({ mergedInto }) => !mergedInto);
}

function signatureOf({ kind, from, label, reply, status, requestId }: DraftRow): string {
  return `${kind} ${from} ${label.en} ${reply?.en} ${status} ${requestId}`;
}

function isDecisive({ model }: RunIndex, { events }: DraftRow): boolean {
  return events.includes(model.verdict?.summary?.decisive ?? -1);
}

/** Merges the iterations of a retry loop, which may consist of several rows, into the first iteration. */
function mergeRetries(run: RunIndex, rows: readonly DraftRow[], iterations: Iteration[]): DraftRow[] {
  const loops = new Map<string, { readonly row: DraftRow; readonly signature: string }[]>();
  for (const row of rows) {
    if (isFault(row)) {
      loops.clear();
      continue;
    }
    // Updates of a retry counter form their own loop, which ends when something else changes the counter's row.
    const isCounter = row.changes.length === 1 && row.changes.every(isRetryUpdate);
    if (!isCounter) for (const key of keysOf(row)) loops.delete(key);
    const loop = isCounter ? keysOf(row).join() : row.requestId;
    const recent = loops.get(loop) ?? [];
    loops.set(loop, recent);
    const isUnique =
      (row.changes.length > 0 && !isCounter) || (row.requestId !== '' && row.status === 'ok' && isDecisive(run, row));
    recent.push({ row, signature: isUnique ? row.id : `${signatureOf(row)} ${row.to}` });
    for (let length = 1; length <= maxLoopLength && 2 * length <= recent.length; length++) {
      if (!recent.slice(-length).every(({ signature }, i) => signature === recent.at(i - 2 * length)?.signature))
        continue;
      const iteration = recent.splice(-length).flatMap(({ row: repeat }, i) => {
        const first = recent.at(i - length)?.row;
        return first ? { first, repeat } : [];
      });
      for (const { first, repeat } of iteration) {
        absorb(first, repeat);
        first.count += repeat.count;
      }
      iterations.push(iteration);
      break;
    }
  }
  return rows.filter(({ mergedInto }) => !mergedInto);
}

/** Merges consecutive rows in which a process sends the same command to different receivers. */
export function mergeFanOut(run: RunIndex, rows: readonly DraftRow[]): DraftRow[] {
  const result: DraftRow[] = [];
  const isArrow = ({ from, to }: DraftRow): boolean =>
    to.length > 0 && to.every((name) => run.columns.of(name, from) !== run.columns.of(from));
  for (const row of rows) {
    const previous = result.at(-1);
    const isSame =
      previous?.count === row.count &&
      signatureOf(previous) === signatureOf(row) &&
      ![previous, row].some(
        (one) =>
          one.changes.some(({ state }) => state.by) && (isDecisive(run, one) || one.events.includes(run.blamed ?? -1)),
      );
    if (isSame && isArrow(row) && isArrow(previous) && !row.to.some((name) => previous.to.includes(name))) {
      absorb(previous, row);
      previous.to.push(...row.to);
    } else result.push(row);
  }
  return result;
}

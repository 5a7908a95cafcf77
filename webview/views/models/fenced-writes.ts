/** Derives a lock-protected row's value and the outcome of each attempted write from a history. */
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { parseRow } from '../../model/json-rows.ts';
import { memoizeByRun } from '../../model/memoize.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { Operation } from '../../model/run-types.ts';

/** A version of the row that the store reported. Times are nanoseconds on the run's clock. */
interface Version {
  readonly time: number;
  readonly values: readonly string[];
  readonly fence: number;
}

export interface Row {
  readonly service: string;
  readonly key: string;
  readonly words: readonly Version[];
  readonly writes: readonly Write[];
}

interface Write {
  readonly operation: Operation;
  /** The fencing token that the client received with the lock. */
  readonly token: string | undefined;
  /** Whether the client sent anything to the store. */
  readonly sent: boolean;
  /** When the store accepted the write. */
  readonly taken: number | undefined;
}

/** A write's outcome. 'way' means in flight. 'unsent' means that the client detected the lost lock and sent nothing. */
export type WriteOutcome = 'way' | 'taken' | 'refused' | 'unsent' | 'unknown';

export interface WriteState {
  readonly process: string;
  readonly value: string;
  readonly token: string | undefined;
  readonly outcome: WriteOutcome;
  /** Time of the outcome in nanoseconds. */
  readonly at: number;
  /** Whether the row's current value came from this write. */
  readonly isLast: boolean;
  /** Whether the verdict identifies this as a stale write that was accepted. */
  readonly isStale: boolean;
}

export interface RowState {
  readonly service: string;
  readonly key: string;
  /** The highest fencing token stored in the row, or 0 if there is none. */
  readonly fence: number;
  /**
   * The writes to the row, sorted by time. An accepted write is sorted by when the store accepted it. Other finished
   * writes are sorted by completion time. A write that is still in flight is sorted by its start time.
   */
  readonly writes: readonly WriteState[];
}

const modelOf = memoizeByRun(rowsOf);

/** Returns a run's protected rows at `t` nanoseconds. */
export function rowsAt(model: RunModel, t: number): RowState[] {
  return modelOf(model).map((row) => momentOf(model, row, t));
}

function momentOf(model: RunModel, { service, key, words, writes }: Row, t: number): RowState {
  const version = words.findLast(({ time }) => time <= t);
  // Verdicts in older histories have no name.
  const { outcome: result, name = 'stale-write', operations } = model.verdict ?? {};
  const cited = result === 'violated' ? operations?.at(-1) : undefined;
  const shown = writes.filter(({ operation }) => operation.from <= t);
  const moments = shown.map((write): WriteState => {
    const { operation, token } = write;
    const value = String(operation.args);
    const [outcome, at] = outcomeOf(write, t, name === 'false-success' && operation.op === cited);
    const isLast = outcome === 'taken' && version !== undefined && version.values.includes(value);
    const isStale = outcome === 'taken' && name === 'stale-write' && operation.op === cited;
    return { process: operation.process, value, token, outcome, at, isLast, isStale };
  });
  return { service, key, fence: version?.fence ?? 0, writes: moments.sort((a, b) => a.at - b.at) };
}

function outcomeOf(
  { operation, taken, sent }: Write,
  t: number,
  isFalseSuccess: boolean,
): readonly [WriteOutcome, number] {
  if (taken !== undefined && taken <= t) return ['taken', taken];
  const { to, outcome, reply, from } = operation;
  if (to === undefined || to > t || taken !== undefined) return ['way', from];
  if (outcome !== 'ok' || (reply !== false && !isFalseSuccess)) return ['unknown', to];
  return [sent ? 'refused' : 'unsent', to];
}

function rowsOf(model: RunModel): Row[] {
  const words = new Map<string, { service: string; words: Version[] }>();
  for (const event of model.events) {
    const version = event.type === 'state' && event.value !== null ? versionOf(event.value, event.time) : undefined;
    if (!version || event.type !== 'state') continue;
    const row = words.get(event.key) ?? { service: event.service, words: [] };
    words.set(event.key, row);
    row.words.push(version);
  }
  return [...words].map(([key, row]) => ({ key, ...row, writes: writesTo(model, key, row.words, row.service) }));
}

/** Parses a row that stores a fencing token alongside its values. */
function versionOf(value: string, time: number): Version | undefined {
  if (!value.includes('"fence"')) return undefined;
  const { fence, ...values } = parseRow(value) ?? {};
  return typeof fence === 'number' ? { time, fence, values: Object.values(values).map(String) } : undefined;
}

/**
 * Returns the writes to a row. Writes are matched to rows by lock name. For example, the lock 'order-42' protects the
 * row 'orders/order-42'.
 */
function writesTo(model: RunModel, row: string, words: readonly Version[], service: string): Write[] {
  const sent = new Set<number>();
  const tokens = new Map<string, string | undefined>();
  const writes: Write[] = [];
  for (const event of model.events as readonly HistoryEvent[]) {
    if (event.type === 'invoke' && event.parent !== undefined && event.service === service) sent.add(event.parent);
    if (event.type === 'ok' && event.operation === 'acquire') tokens.set(event.process, event.fence);
    if (event.type !== 'invoke' || event.operation !== 'write' || event.parent !== undefined) continue;
    const operation = model.operations.get(event.op);
    if (!operation || (event.key !== undefined && !row.endsWith(lastPart(event.key)))) continue;
    const value = String(event.value);
    // Use the first report of the value, because later samples only repeat it.
    const taken = words.find((version) => version.time >= event.time && version.values.includes(value))?.time;
    writes.push({ operation, token: tokens.get(event.process), sent: false, taken });
  }
  return writes.map((write) => ({ ...write, sent: sent.has(write.operation.op) }));
}

function lastPart(key: string): string {
  return key.slice(Math.max(key.lastIndexOf('/'), key.lastIndexOf(':')) + 1);
}

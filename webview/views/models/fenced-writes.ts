/** Derives a lock-protected row's value and the outcome of each attempted write from a history. */

import type { ServerState } from '../../../src/common/protocol/history.ts';
import { parseRow } from '../../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../../src/common/run-model/model-types.ts';
import { cachedIndex } from '../../../src/common/run-model/operations.ts';
import { latestAt } from '../../../src/common/run-model/sorted-lists.ts';
import type { RunModel } from '../../model/run-model.ts';

/** A version of the row that the store reported. Times are nanoseconds on the run's clock. */
interface Version extends ServerState {
  readonly values: readonly string[];
  readonly fence: number;
}

export interface Row {
  readonly service: string;
  readonly key: string;
  readonly versions: readonly Version[];
  readonly writes: readonly Write[];
}

interface Write {
  readonly operation: RunOperation;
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

const modelOf = cachedIndex(rowsOf);

/** Returns a run's protected rows at `t` nanoseconds. */
export function rowsAt(model: RunModel, t: number): RowState[] {
  return modelOf(model).map((row) => momentOf(model, row, t));
}

function momentOf(model: RunModel, { service, key, versions, writes }: Row, t: number): RowState {
  const version = versions.findLast(({ time }) => time <= t);
  const { outcome: result, name, operations } = model.verdict ?? {};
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
  const rows = Map.groupBy(model.states.flatMap(versionIn), ({ key }) => key);
  return [...rows].map(([key, versions]) => {
    const service = versions[0]?.service ?? '';
    return { key, service, versions, writes: writesTo(model, key, versions, service) };
  });
}

/** Parses a row that stores a fencing token alongside its values. */
function versionIn(state: ServerState): Version | [] {
  if (!state.value?.includes('"fence"')) return [];
  const { fence, ...values } = parseRow(state.value) ?? {};
  return typeof fence === 'number' ? { ...state, fence, values: Object.values(values).map(String) } : [];
}

/**
 * Returns the writes to a row. Writes are matched to rows by lock name. For example, the lock 'order-42' protects the
 * row 'orders/order-42'.
 */
function writesTo(model: RunModel, row: string, versions: readonly Version[], service: string): Write[] {
  return model.named('write').flatMap((operation) => {
    const { parent, key, process, from, args } = operation;
    if (parent !== undefined || (key !== undefined && !row.endsWith(lastPart(key)))) return [];
    // Use the first report of the value, because later samples only repeat it.
    const taken = versions.find(({ time, values }) => time >= from && values.includes(String(args)))?.time;
    const token = latestAt(model.client(process)?.holds ?? [], from)?.acquire.fence;
    return { operation, token, taken, sent: model.childrenOf(operation).some((one) => one.service === service) };
  });
}

function lastPart(key: string): string {
  return key.slice(Math.max(key.lastIndexOf('/'), key.lastIndexOf(':')) + 1);
}

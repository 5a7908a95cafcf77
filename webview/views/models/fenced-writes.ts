/** A row that a lock protects, as a history tells it: what it holds, and what became of each write that was asked for. */
import type { HistoryEvent } from '../../../src/protocol/history.ts';
import { parseRow } from '../../model/json-rows.ts';
import { memoizeByRun } from '../../model/memoize.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { Operation } from '../../model/run-types.ts';

/** One word of the store about the row; times are ns of the run. */
interface Word {
  readonly time: number;
  readonly values: readonly string[];
  readonly fence: number;
}

export interface Row {
  readonly service: string;
  readonly key: string;
  readonly words: readonly Word[];
  readonly writes: readonly Write[];
}

interface Write {
  readonly operation: Operation;
  /** The token that its client was told with the lock. */
  readonly token: string | undefined;
  /** Whether it sent anything to the store. */
  readonly sent: boolean;
  /** When the store took it. */
  readonly taken: number | undefined;
}

/** 'way': asked for, and not heard of yet. 'unsent': its client knew better, and sent nothing. */
export type WriteOutcome = 'way' | 'taken' | 'refused' | 'unsent' | 'unknown';

export interface WriteState {
  readonly process: string;
  readonly value: string;
  readonly token: string | undefined;
  readonly outcome: WriteOutcome;
  /** When that was, ns. */
  readonly at: number;
  /** What the row holds is this write's. */
  readonly isLast: boolean;
  /** The verdict has found that it came late and was taken all the same. */
  readonly isStale: boolean;
}

export interface RowState {
  readonly service: string;
  readonly key: string;
  /** The highest token that it was written with, as it says; 0: none. */
  readonly fence: number;
  /** In the order in which the store took them; the others where they were asked for. */
  readonly writes: readonly WriteState[];
}

const modelOf = memoizeByRun(rowsOf);

/** The rows of a run at `t`, ns. */
export function rowsAt(model: RunModel, t: number): RowState[] {
  return modelOf(model).map((row) => momentOf(model, row, t));
}

function momentOf(model: RunModel, { service, key, words, writes }: Row, t: number): RowState {
  const word = words.findLast(({ time }) => time <= t);
  const stale = model.verdict?.outcome === 'violated' ? model.verdict.operations.at(-1) : undefined;
  const shown = writes.filter(({ operation }) => operation.from <= t);
  const moments = shown.map((write): WriteState => {
    const { operation, token } = write;
    const value = String(operation.args);
    const [outcome, at] = outcomeOf(write, t);
    const isLast = outcome === 'taken' && word !== undefined && word.values.includes(value);
    const isStale = outcome === 'taken' && operation.op === stale;
    return { process: operation.process, value, token, outcome, at, isLast, isStale };
  });
  return { service, key, fence: word?.fence ?? 0, writes: moments.sort((a, b) => a.at - b.at) };
}

function outcomeOf({ operation, taken, sent }: Write, t: number): readonly [WriteOutcome, number] {
  if (taken !== undefined && taken <= t) return ['taken', taken];
  const { to, outcome, reply, from } = operation;
  if (to === undefined || to > t || taken !== undefined) return ['way', from];
  if (outcome !== 'ok' || reply !== false) return ['unknown', to];
  return [sent ? 'refused' : 'unsent', to];
}

function rowsOf(model: RunModel): Row[] {
  const words = new Map<string, { service: string; words: Word[] }>();
  for (const event of model.events) {
    const word = event.type === 'state' && event.value !== null ? wordOf(event.value, event.time) : undefined;
    if (!word || event.type !== 'state') continue;
    const row = words.get(event.key) ?? { service: event.service, words: [] };
    words.set(event.key, row);
    row.words.push(word);
  }
  return [...words].map(([key, row]) => ({ key, ...row, writes: writesTo(model, key, row.words, row.service) }));
}

/** A row has its token beside its values. */
function wordOf(value: string, time: number): Word | undefined {
  if (!value.startsWith('{')) return undefined;
  const { fence, ...values } = parseRow(value) ?? {};
  return typeof fence === 'number' ? { time, fence, values: Object.values(values).map(String) } : undefined;
}

/** Writes under the lock that has the row's name: 'order-42' for 'orders/order-42'. */
function writesTo(model: RunModel, row: string, words: readonly Word[], service: string): Write[] {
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
    // What the store says of itself at a look was told before.
    const taken = words.find((word) => word.time >= event.time && word.values.includes(value))?.time;
    writes.push({ operation, token: tokens.get(event.process), sent: false, taken });
  }
  return writes.map((write) => ({ ...write, sent: sent.has(write.operation.op) }));
}

function lastPart(key: string): string {
  return key.slice(Math.max(key.lastIndexOf('/'), key.lastIndexOf(':')) + 1);
}

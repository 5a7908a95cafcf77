/** Extracts the reads, updates and committed prices from a history. No two updates in a run have the same price. */

import { commandRole } from '../../common/commands/traits.ts';
import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import { memoized } from '../../common/run-model/interval-index.ts';
import type { RunOperation } from '../../common/run-model/model-types.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { resultField } from '../../engine/checkers/core/contract.ts';
import { type Call, callOf } from '../../engine/checkers/core/model/model.ts';
import type { PriceRequest } from './shop.ts';

/** A `get` that returned. */
export interface Read {
  readonly call: RunOperation;
  readonly product: string;
  readonly price: unknown;
  /** Its first query, or undefined for a cache hit. */
  readonly query: RunOperation | undefined;
}

export interface Update extends Required<PriceRequest> {
  readonly call: RunOperation;
  /** The committed row, if any. */
  readonly row: ServerState | undefined;
  /** The row's position among the product's committed prices, or -1. */
  readonly position: number;
  /** When the update settled, as the exercise defines it, or Infinity. */
  readonly settled: number;
}

export interface Prices {
  readonly model: RunModel;
  readonly reads: readonly Read[];
  readonly updates: readonly Update[];
  /** Returns a product's prices in commit order. */
  committed(product: string): readonly unknown[];
}

export type Step =
  | { readonly name: 'get' }
  | { readonly name: 'commit'; readonly price: unknown; readonly position: number }
  | { readonly name: 'settle'; readonly position: number };

const priceIn = (row: ServerState): number | undefined => rowOf<PriceRequest>('product', row)?.price;

export const endOf = (model: RunModel, call: RunOperation): number =>
  call.to ?? model.exitAfter(call.invoke)?.time ?? Infinity;

/** Returns the successful calls of an operation that no other call of it overlaps. */
export function isolatedCalls(model: RunModel, operation: string): RunOperation[] {
  let busyUntil = -1;
  return model.named(operation).filter((call, i, calls) => {
    const wasIdle = busyUntil < call.from;
    busyUntil = Math.max(busyUntil, endOf(model, call));
    return call.outcome === 'ok' && wasIdle && busyUntil < (calls[i + 1]?.from ?? Infinity);
  });
}

export const queryOf = (model: RunModel, call: RunOperation | undefined): RunOperation | undefined =>
  model.childrenOf(call).find(({ service, args }) => service === 'postgres' && /product|outbox/i.test(String(args)));

export const isCacheWrite = ({ service, name }: RunOperation): boolean =>
  service === 'redis' && commandRole(name) === 'write';

export function pricesOf(events: readonly HistoryEvent[]): Prices {
  const model = runModelOf(events);
  const rowsOf = memoized((product: string) =>
    model
      .statesOf(`product/${product}`)
      .filter(({ cause }, i) => i === 0 || cause !== 'seen')
      .filter((row, i, rows) => i === 0 || priceIn(row) !== priceIn(rows[i - 1] ?? row)),
  );
  const committed = memoized((product: string) => rowsOf(product).map(priceIn));
  // A relay call may skip the rows that an overlapping call has claimed.
  const relays = isolatedCalls(model, 'relay');
  const updates = model.named('update').map((call): Update => {
    const { product, price } = call.args as Required<PriceRequest>;
    const position = committed(product).indexOf(price, 1);
    const row = rowsOf(product)[position];
    // After an error or a crash, the commit can still be in flight.
    const ended = Math.max(endOf(model, call), call.outcome === 'ok' ? 0 : (row?.time ?? 0));
    return { call, product, price, row, position, settled: relays.find(({ from }) => from > ended)?.to ?? Infinity };
  });
  const reads = model
    .named('get')
    .filter(({ outcome }) => outcome === 'ok')
    .map((call): Read => {
      const { product } = call.args as PriceRequest;
      return { call, product, price: resultField(call, 'price'), query: queryOf(model, call) };
    });
  return { model, reads, updates, committed };
}

/** Returns a product's reads, commits and settlements. */
export function stepsOf({ model, reads, updates, committed }: Prices, id: string): Call<Step>[] {
  const own = updates.filter(({ product, row }) => product === id && row).sort((a, b) => a.position - b.position);
  const gets = reads.filter(({ product }) => product === id).map(({ call }) => callOf<Step>(call, { name: 'get' }));
  const commits = committed(id).flatMap((price, position): Call<Step> | [] => {
    const { call = model.requests[0], row } = own.find((one) => one.price === price) ?? {};
    if (!call || position === 0) return [];
    const sent = row && model.reliableCauseOf(row);
    const { from } = sent?.parent === call.op ? sent : call;
    return {
      ...callOf(call, { name: 'commit', price, position }),
      from,
      to: Infinity,
      response: undefined,
      tookEffect: true,
    };
  });
  // Of the updates that settle together, only the newest matters.
  const newest = new Map(own.filter(({ settled }) => settled < Infinity).map((one) => [one.settled, one]));
  const settlements = Array.from(
    newest,
    ([time, { call, position }]): Call<Step> => ({
      operation: call,
      request: { name: 'settle', position },
      from: time,
      to: time,
      response: { value: null },
    }),
  );
  return [...gets, ...commits, ...settlements];
}

/** Reads each item's changes and its final quantity from a history, for the model to judge. */
import type { RunOperation } from '../../common/run-model/model-types.ts';
import type { RunModel } from '../../common/run-model/run-model.ts';
import { earliestSave, type Saving } from '../../course/workloads/messaging/saved-changes.ts';
import { type Call, callOf } from '../../engine/checkers/core/model/model.ts';
import { changeIn, lineIn } from './cart.ts';
import type { Change } from './naive.ts';

export type Asked = Change & Saving;

const isStorage = ({ service }: RunOperation): boolean => service === 'carts' || service === 'broker';
const isForNewItem = (args: string): boolean => args.includes('item-') && !args.includes('book');

export function itemsIn(run: RunModel): { id: string; calls: Call<Asked>[]; quantity: unknown }[] {
  const anySavedAt = earliestSave(run, isStorage);
  const bookSavedAt = earliestSave(run, (one) => isStorage(one) && !isForNewItem(String(one.args)));
  const sends = run.requests.flatMap((one) => (changeIn(one.invoke) ? { one, change: one.args as Change } : []));
  const byKey = new Map([['book', []], ...Map.groupBy(sends, ({ change }) => change.key)]);
  return [...byKey].map(([id, own]) => {
    const row = run.statesOf(`entry/${id}`).at(-1);
    const savedAt = id === 'book' ? bookSavedAt : anySavedAt;
    const calls = own.map(({ one, change }) => {
      // Saving a newer change makes this one unnecessary.
      const since = own.find((other) => other.change.version >= change.version)?.one.from ?? 0;
      return callOf(one, { ...change, isUnsaved: one.outcome === 'ok' && savedAt(since) > (one.to ?? 0) });
    });
    return { id, calls, quantity: (row && lineIn(row))?.quantity ?? null };
  });
}

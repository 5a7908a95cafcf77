/**
 * The task: each item ends up with the latest of its saved changes. A saved change can still be in a queue, so nothing
 * is promised about the cart until the queues are drained.
 */
import { type Text, text } from '../../common/text/text.ts';
import { explainUnsaved, isUnsavedAt } from '../../course/workloads/messaging/saved-changes.ts';
import type { Model } from '../../engine/checkers/core/model/model.ts';
import { hasFaultAfter, isPaused, pauseFor, type Situation } from '../../engine/search/workload/situations.ts';
import type { Input, Inputs } from '../../engine/search/workload/workload.ts';
import { addBook } from './cart.ts';
import { type Asked, itemsIn } from './change-calls.ts';
import type { Change } from './naive.ts';

export interface State {
  readonly version: number;
  readonly quantity: unknown;
}

export const cartModel: Model<State, Asked> = {
  outcomes: (state, { version, quantity, isUnsaved }) =>
    isUnsaved ? [] : [{ state: version > state.version ? { version, quantity } : state }],
  describeOperation: ({ key, version }) => text(`change ${version} to ${key}`, `${key} 的第 ${version} 次变更`),
  describeState: ({ quantity }) =>
    text(`the quantity ${JSON.stringify(quantity)}`, `数量为 ${JSON.stringify(quantity)}`),
  explain: explainUnsaved,
  read: (run) =>
    itemsIn(run).map(({ id, calls, quantity }) => ({
      id,
      initial: { version: 0, quantity: null },
      calls,
      final: { quantity },
    })),
};

/** @param of Receives the request's number and the book's quantity. */
const input = (description: Text, of: (n: number, book: () => State) => Partial<Change>): Input<Change, State> => ({
  description,
  generate(n, earlier, state) {
    const { key = 'book', quantity = null } = of(n, () => state('book'));
    return { key, quantity, version: earlier.filter((one) => one.key === key).length + 1 };
  },
});

export const inputs = {
  update: input(text('a new quantity for the book', '修改书的数量'), (n) => ({ quantity: n })),
  removal: input(text('the removal of the book', '删除这本书'), () => ({ quantity: null })),
  ordinary: input(text('a new item', '添加新商品'), (n) => ({ key: `item-${n}`, quantity: 1 })),
};

export const boundaryInputs: Inputs<Change, State> = {
  again: {
    description: text("the book's change again", '再次发送书的这次变更'),
    generate: (_, earlier) => earlier.findLast(({ key }) => key === 'book') ?? addBook,
  },
  zero: input(text('a quantity of 0 for the book', '把书的数量改为 0'), () => ({ quantity: 0 })),
  unchanged: input(text('the quantity that the book already has', '把书改成它已有的数量'), (_, book) => ({
    quantity: book().quantity as Change['quantity'],
  })),
};

export const situations: Record<string, Situation<State, Asked>> = {
  duplicate: {
    description: text('A change is sent again while it is being applied.', '一次变更正在执行时，它又被发送了一次。'),
    during: [['update'], 'settle'],
    faults: [pauseFor('others')],
    at: (point) => point.process !== 'shop' && isUnsavedAt(point),
    // If the shop alternates between instances, the new item makes the duplicate reach the one that is paused.
    others: ['ordinary', 'again'],
    occurs: ({ request, from }, run) => request.key === 'book' && request.version === 1 && isPaused(run, from),
  },
  'changed-back': {
    description: text(
      'Change 10 restores the previous quantity and overtakes change 9.',
      '第 10 次变更恢复了原来的数量，并抢在第 9 次变更之前。',
    ),
    before: [...Array.from({ length: 8 }, () => ['update']), 'settle'],
    during: [['update'], 'settle'],
    faults: [pauseFor('others')],
    at: ({ side, effect }) => side === 'before' || effect === 'reads',
    others: ['unchanged'],
    occurs: ({ request, from }, run) => request.version === 10 && isPaused(run, from),
  },
  removal: {
    description: text(
      'A fault occurs while an item with a quantity of 0 is removed.',
      '删除数量为 0 的商品时发生故障。',
    ),
    before: [['update'], ['zero'], 'settle'],
    during: [['removal'], 'settle'],
    faults: ['kill', 'hold:discard-once', 'reject:57P01'],
    at: ({ process }) => process !== 'shop',
    occurs: ({ state, request, from }, run) =>
      state.quantity === 0 && request.quantity === null && hasFaultAfter(run, from),
  },
};

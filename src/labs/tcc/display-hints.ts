/**
 * Annotations that the panel uses to display this lab's rows. If a service writes no fence rows, the panel infers each
 * branch's state from the service's reservations and payments.
 */
import type { DataAnnotations } from '../../common/protocol/lab-data-annotations.ts';

export const meanings: DataAnnotations = {
  money: ['amount', 'balance', 'account.reserved'],
  branches: [
    {
      table: 'tcc_log',
      transaction: 'id',
      whole: true,
      state: {
        column: 'state',
        words: { trying: 'trying', confirm: 'confirming', cancel: 'cancelling', ended: 'ended' },
      },
    },
    {
      table: 'tcc_fence',
      transaction: 'branch',
      state: { column: 'state', words: { tried: 'trying', confirmed: 'confirmed', cancelled: 'cancelled' } },
    },
    { table: 'shipment', transaction: 'id', state: 'confirmed' },
    { table: 'payment', transaction: 'order_id', state: 'confirmed' },
  ],
  setAside: [
    { table: 'stock', column: 'reserved' },
    { table: 'account', column: 'reserved' },
  ],
};

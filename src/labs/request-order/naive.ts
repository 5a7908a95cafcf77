import type { PartTools, ServiceTools } from 'distributed-lab';

/** Sets an item's quantity (null removes the item). Each item's versions are 1, 2, 3… */
export interface Change {
  readonly key: string;
  readonly version: number;
  readonly quantity: number | null;
}

/** Distributes requests round-robin across the cart service's instances. */
export const shop = ({ call }: PartTools) => {
  let turn = 0;
  return {
    async send(change: Change) {
      turn += 1;
      await call(turn % 2 === 1 ? 'service-1' : 'service-2', 'write', change);
    },
  };
};

/** Applies each change as soon as it arrives. */
export const cartService = ({ database }: ServiceTools) => ({
  async write({ key, quantity }: Change) {
    if (quantity === null) await database.query('DELETE FROM entry WHERE key = $1', [key]);
    else
      await database.query(
        'INSERT INTO entry (key, value) VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = EXCLUDED.value',
        [key, quantity],
      );
  },

  async run() {},
});

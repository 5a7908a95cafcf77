import type { PartTools, ServiceTools } from 'distributed-lab';

/** Sets an item's quantity (null removes the item). Each item's versions are 1, 2, 3… */
interface Change {
  readonly key: string;
  readonly version: number;
  readonly quantity: number | null;
}

export const shop = ({ call }: PartTools) => {
  let turn = 0;
  return {
    async send(change: Change) {
      turn += 1;
      await call(turn % 2 === 1 ? 'service-1' : 'service-2', 'write', change);
    },
  };
};

export const cartService = ({ database }: ServiceTools) => ({
  async write({ key, version, quantity }: Change) {
    // A row with a null value is a tombstone. It keeps the version, so older changes are ignored.
    await database.query(
      `INSERT INTO entry (key, version, value) VALUES ($1, $2, $3)
       ON CONFLICT (key) DO UPDATE SET version = EXCLUDED.version, value = EXCLUDED.value
       WHERE entry.version < EXCLUDED.version`,
      [key, version, quantity],
    );
  },

  async run() {},
});

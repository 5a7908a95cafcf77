/** Implements this lab's cart service with `patterns/versioned-write.ts`. */
import type { ServiceTools } from 'distributed-lab';
import { writeNewer } from '../../patterns/versioned-write.ts';
import * as naive from './naive.ts';

export const shop = naive.shop;

export const cartService = ({ database }: ServiceTools) => ({
  async write({ key, version, quantity }: naive.Change) {
    return { news: await writeNewer(database, { key, version, value: quantity }) };
  },

  async run() {},
});

/** The shop's operations before and after the split. Scenes call every operation to measure the impact of a change. */
import type { Owner } from './tables.ts';

export interface ServiceOperation {
  readonly process: string;
  readonly operation: string;
  readonly request: unknown;
  /** The monolith module that the operation belongs to. */
  readonly module: Owner;
}

const ids = { ids: [1, 2, 3] };

const definitions: readonly (readonly [process: Owner, operation: string, module: Owner])[] = [
  ['users', 'customers', 'users'],
  ['goods', 'products', 'goods'],
  ['goods', 'page', 'goods'],
  ['purchasing', 'arriving', 'purchasing'],
  ['purchasing', 'margin', 'purchasing'],
  ['stock', 'inStock', 'stock'],
  ['stock', 'worth', 'stock'],
  ['price', 'prices', 'orders'],
  ['cart', 'total', 'orders'],
  ['orders', 'report', 'orders'],
];

/** The operations as served by the separate services. */
export const operations: readonly ServiceOperation[] = definitions.map(([process, operation, module]) => ({
  process,
  operation,
  request: ids,
  module,
}));

/** The shop's operations before the split, when the monolith handles all requests. */
export const monolithOperations: readonly ServiceOperation[] = operations.map((entry) => ({
  ...entry,
  process: 'monolith',
}));

/** What everybody does, before the split and after it: whoever looks whether a change has broken something asks for each of these. */
import type { Owner } from './tables.ts';

export interface ServiceOperation {
  readonly process: string;
  readonly operation: string;
  readonly request: unknown;
  /** Whose code it is: the module of the monolith. */
  readonly module: Owner;
}

const ids = { ids: [1, 2, 3] };

const doings: readonly (readonly [process: Owner, operation: string, module: Owner])[] = [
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

/** As the processes of the split system do it. */
export const operations: readonly ServiceOperation[] = doings.map(([process, operation, module]) => ({
  process,
  operation,
  request: ids,
  module,
}));

/** The same as the monolith does it. */
export const monolithOperations: readonly ServiceOperation[] = operations.map((doing) => ({
  ...doing,
  process: 'monolith',
}));

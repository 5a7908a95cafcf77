/** A clerk who changes the data of every service between the reports of a fault search. */
import type { ServiceTools } from 'distributed-lab';
import { searchPath } from './tables.ts';

export const clerk = ({ database }: ServiceTools) => ({
  edit: ({ statements }: { statements: readonly string[] }) =>
    database.transaction(async ({ query }) => {
      await query(`SET LOCAL search_path = ${searchPath.join(', ')}`);
      for (const statement of statements) await query(statement);
    }),
});

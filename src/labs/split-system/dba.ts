/** The database administrator, who moves tables, changes the price table and computes the expected report. */
import type { ServiceTools } from 'distributed-lab';
import { report } from './naive.ts';
import { logins, rounds, searchPath } from './tables.ts';

/** Finds foreign keys that cross service boundaries. They are dropped so that services can change independently. */
const foreignKeysAcross = `
SELECT conrelid::regclass::text AS "table", quote_ident(conname) AS name
FROM pg_constraint JOIN pg_class one ON one.oid = conrelid JOIN pg_class other ON other.oid = confrelid
WHERE contype = 'f' AND one.relowner <> other.relowner`;

export const dba = ({ database }: ServiceTools) => {
  async function move(round: keyof typeof rounds, from: string): Promise<void> {
    await database.transaction(async ({ query }) => {
      for (const [owner, tables] of Object.entries(rounds[round])) {
        for (const table of tables) {
          await query(`ALTER TABLE ${from}.${table} SET SCHEMA ${owner}`);
          await query(`ALTER TABLE ${owner}.${table} OWNER TO ${owner}`);
          const others = logins.filter((login) => login !== owner);
          await query(`REVOKE ALL ON ${owner}.${table} FROM ${others.join(', ')}`);
        }
      }
      const { rows } = await query<{ table: string; name: string }>(foreignKeysAcross);
      for (const { table, name } of rows) await query(`ALTER TABLE ${table} DROP CONSTRAINT ${name}`);
    });
  }

  return {
    /** Performs the first split, into five services. */
    split: () => move('first', 'public'),

    /** Performs the second split, which moves the cart and price tables out of the orders service. */
    splitAgain: () => move('second', 'orders'),

    /** Adds a currency column, and renames `amount` so that existing queries cannot silently sum mixed currencies. */
    async addCurrency() {
      await database.transaction(async ({ query }) => {
        await query(`SET LOCAL search_path = ${searchPath.join(', ')}`);
        await query('ALTER TABLE price RENAME COLUMN amount TO cents');
        await query("ALTER TABLE price ADD COLUMN currency text NOT NULL DEFAULT 'EUR'");
      });
    },

    async dropCurrency() {
      await database.transaction(async ({ query }) => {
        await query(`SET LOCAL search_path = ${searchPath.join(', ')}`);
        await query('ALTER TABLE price DROP COLUMN currency');
        await query('ALTER TABLE price RENAME COLUMN cents TO amount');
      });
    },

    /** Computes the expected report with one join across all services' tables. */
    truth: () =>
      database.transaction(async ({ query }) => {
        await query(`SET LOCAL search_path = ${searchPath.join(', ')}`);
        return (await query(report)).rows;
      }),
  };
};

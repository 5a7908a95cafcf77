/** The branches of distributed transactions that a MariaDB has prepared. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Connection } from 'mysql2/promise';
import { rowsOf } from './connection.ts';

export interface Branch {
  /** The transaction and the branch, as people write them: 'order-1,7'; the transaction alone where the branch has no name. */
  readonly id: string;
  /** As a statement has it. */
  readonly xid: string;
}

interface Recovered {
  readonly formatID: number;
  readonly gtrid_length: number;
  readonly bqual_length: number;
  readonly data: Buffer | string;
}

export async function preparedBranches(client: Connection): Promise<Branch[]> {
  const rows = await rowsOf<Recovered>(client, 'XA RECOVER');
  return rows.map(({ formatID, gtrid_length: length, data }) => {
    const bytes = Buffer.from(data as string);
    const parts = [bytes.subarray(0, length), bytes.subarray(length)];
    return {
      id: parts.filter((part) => part.length > 0).join(','),
      xid: `${parts.map((part) => `X'${part.toString('hex')}'`).join(',')},${formatID}`,
    };
  });
}

/** Rolls back all that is prepared. The connections that have prepared it are closed, or are just being closed. */
export async function rollBackPrepared(client: Connection): Promise<void> {
  for (let left = 500; ; left -= 1) {
    const branches = await preparedBranches(client);
    if (branches.length === 0) return;
    for (const { xid } of branches) {
      // Of a branch that has changed nothing it says that it was rolled back.
      await client.query(`XA ROLLBACK ${xid}`).catch((error: { readonly sqlState?: string }) => {
        if (left === 0 || !error.sqlState?.startsWith('XA')) throw error;
      });
    }
    if (left === 0) throw new Error(`${branches[0]?.id} stays prepared.`);
    await delay(10);
  }
}

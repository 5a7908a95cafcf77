/**
 * Groups the statements sent to one database into transactions. A history does not identify connections, so statements
 * with the same parent operation are assumed to share one.
 */
import { dialectOf, statementsOf, type TableWrite, writesIn } from '../../src/protocol/sql-statements.ts';
import type { Operation } from './run-types.ts';

export interface Transaction {
  /** The command that ended the transaction. Its outcome may be unknown. */
  end?: { readonly command: Operation; readonly commits: boolean };
  /** Whether an error has aborted the transaction. Postgres then treats COMMIT and PREPARE as a rollback. */
  isAborted?: boolean;
  /** Set if one operation ran transactions in parallel, so that their statements cannot be told apart. */
  isAmbiguous?: boolean;
}

export interface Write extends TableWrite {
  readonly command: Operation;
  transaction: Transaction;
}

export interface Branch {
  readonly gid: string;
  readonly prepare: Operation;
  readonly transaction: Transaction;
}

export interface ParsedStatement {
  readonly command: Operation;
  readonly verb: string;
  readonly gid: string | undefined;
  readonly writes: readonly TableWrite[];
}

export function parseStatements(command: Operation): ParsedStatement[] {
  const [sql, ...parameters]: unknown[] = Array.isArray(command.args) ? command.args : [];
  if (typeof sql !== 'string') return [];
  return statementsOf(sql, dialectOf(command.name)).map(({ verb, shape }) => ({
    command,
    verb: verb === 'ROLLBACK' && /\bto\b/i.test(shape) ? 'ROLLBACK TO' : verb,
    gid: /^XA |PREPARE/.test(verb) ? gidOf(sql, verb, parameters) : undefined,
    writes: writesIn(shape),
  }));
}

const idPart = String.raw`([ex]?'(?:[^']|'')*'|"[^"]*"|0x[\da-f]*|\?)`;

/** Returns a transaction's ID as the observer reports it, with a comma between the two parts of an XA ID. */
function gidOf(sql: string, verb: string, parameters: readonly unknown[]): string | undefined {
  const pattern = new RegExp(String.raw`${verb.replace(' ', '\\s+')}\s*${idPart}(?:\s*,\s*${idPart})?`, 'i');
  let next = 0;
  const decode = (part = ''): string => {
    if (part === '?') return String(parameters[next++]);
    if (!/^0?x/i.test(part)) return part.replace(/^e/i, '').slice(1, -1).replaceAll("''", "'");
    const bytes = part.slice(2).match(/[\da-f]{2}/gi) ?? [];
    return new TextDecoder().decode(Uint8Array.from(bytes, (byte) => Number.parseInt(byte, 16)));
  };
  return pattern.exec(sql)?.slice(1).map(decode).filter(Boolean).join(',');
}

interface Session {
  readonly open: Transaction[];
  /** Writes without a BEGIN. They commit immediately, unless a later COMMIT shows that autocommit was off. */
  readonly implicit: Write[];
}

/** @param statements sorted by start time */
export function transactionsOf(statements: readonly ParsedStatement[]): { writes: Write[]; branches: Branch[] } {
  const writes: Write[] = [];
  const branches: Branch[] = [];
  const sessions = new Map<number | undefined, Session>();
  const prepared = new Map<string | undefined, Transaction>();
  for (const { command, verb, gid, writes: tables } of statements) {
    const session = sessions.get(command.parent) ?? { open: [], implicit: [] };
    sessions.set(command.parent, session);
    const open = session.open.at(-1);
    if (command.outcome === 'fail') {
      if (open && dialectOf(command.name) === 'postgres') open.isAborted = true;
      if (verb === 'COMMIT' || verb === 'PREPARE TRANSACTION') session.open.pop();
    } else if (/^(BEGIN|XA START|XA BEGIN)$/.test(verb)) {
      if (open) open.isAmbiguous = true;
      session.open.push({ isAmbiguous: open !== undefined });
      session.implicit.length = 0;
    } else if (verb === 'ROLLBACK TO') {
      if (open) open.isAborted = false;
    } else if (verb === 'PREPARE TRANSACTION' || verb === 'XA PREPARE') {
      session.open.pop();
      if (gid === undefined || open?.isAborted || (!open && verb !== 'XA PREPARE')) continue;
      const transaction = open ?? {};
      prepared.set(gid, transaction);
      branches.push({ gid, prepare: command, transaction });
    } else if (/COMMIT|ROLLBACK/.test(verb)) {
      const transaction = prepared.get(gid) ?? (verb.endsWith('PREPARED') ? undefined : open) ?? {};
      transaction.end = { command, commits: verb.includes('COMMIT') && !transaction.isAborted };
      if (command.outcome === 'ok') prepared.delete(gid);
      if (transaction === open) session.open.pop();
      else if (verb === 'COMMIT') for (const write of session.implicit.splice(0)) write.transaction = transaction;
    } else {
      for (const table of tables) {
        const write = { ...table, command, transaction: open ?? { end: { command, commits: true } } };
        writes.push(write);
        if (!open) session.implicit.push(write);
      }
    }
  }
  return { writes, branches };
}

/**
 * Decides which errors a SQL statement can get. An error is omitted if the statement's text leaves any doubt.
 * Source: https://www.postgresql.org/docs/current/transaction-iso.html
 */
import { analyze, type Statement } from '../sql/analyze.ts';
import { endsTransaction } from '../sql/predicates.ts';

type PostgresError = '57P01' | '40001' | '40P01' | '57014';

/** The state of a Postgres session, as far as its statements reveal it. */
export interface SqlSession {
  readonly defaultIsolation: string;
  readonly transaction?: { readonly isolation: string; readonly hasWritten: boolean };
}

export const newSession: SqlSession = { defaultIsolation: 'read committed' };

const accessesData = ({ kind, verb }: Statement): boolean =>
  kind === 'write' || ['SELECT', 'WITH', 'LOCK'].includes(verb);

function afterStatement(session: SqlSession, statement: Statement): SqlSession {
  const { defaultIsolation, transaction } = session;
  const { step, isolation, writes } = statement;
  if (step === 'begin')
    return { defaultIsolation, transaction: { isolation: isolation ?? defaultIsolation, hasWritten: false } };
  if (endsTransaction(statement)) return { defaultIsolation };
  const words = statement.words.join(' ');
  if (/^(discard all|reset (all|default_transaction_isolation))/i.test(words)) return { ...session, ...newSession };
  if (/^set (session )?(characteristics .*isolation|default_transaction_isolation)/i.test(words))
    return { ...session, defaultIsolation: isolation ?? newSession.defaultIsolation };
  if (!transaction) return session;
  if (isolation && /^set (local )?transaction/i.test(words))
    return { defaultIsolation, transaction: { ...transaction, isolation } };
  return writes.length > 0 ? { defaultIsolation, transaction: { ...transaction, hasWritten: true } } : session;
}

export function sessionAfter(session: SqlSession, sql: string): SqlSession {
  return analyze(sql, 'postgres').statements.reduce(afterStatement, session);
}

/** Returns whether the first statement commits or prepares the transaction. If it fails, the transaction is over. */
export function isCommit(sql: string): boolean {
  const { verb, step, words } = analyze(sql, 'postgres');
  return step === 'prepare' || (verb === 'COMMIT' && !words.includes('CHAIN'));
}

/** Returns the errors that the first statement in `sql` can get from Postgres. */
export function postgresErrors(sql: string, { defaultIsolation, transaction }: SqlSession): PostgresError[] {
  const statement = analyze(sql, 'postgres');
  const { shape, kind, writes, reads, lock, lockWait, onConflict, calls, words } = statement;
  if (!shape) return [];
  const isolation = transaction?.isolation ?? defaultIsolation;
  if (isCommit(sql) && isolation === 'serializable' && transaction?.hasWritten) return ['40001', '57P01'];
  if (!accessesData(statement)) return ['57P01'];

  const takesRowLocks = writes.length > 0 || lock;
  const readsRows = kind === 'query' && reads.some((table) => !table.startsWith('pg_'));
  const usesExistingRows = lock || onConflict || words.includes('UPDATE') || words.includes('DELETE');
  const canConflict =
    isolation === 'serializable'
      ? takesRowLocks || (transaction && readsRows)
      : isolation === 'repeatable read' && takesRowLocks && usesExistingRows;
  const takesLocks = takesRowLocks || kind === 'lock' || calls.some((name) => /^pg_advisory_(xact_)?lock/.test(name));
  const errors: PostgresError[] = canConflict ? ['40001'] : [];
  if (takesLocks && !lockWait) errors.push('40P01');
  return [...errors, '57014', '57P01'];
}

/** Returns the errors that a statement can get from MariaDB or MySQL. */
export function mariaDbErrors(sql: string, isMySql = false): ('1317' | '1927' | '1053')[] {
  const statement = analyze(sql, 'mariadb');
  if (!statement.shape) return [];
  const fatal = isMySql ? '1053' : '1927';
  // XA COMMIT can be interrupted while it waits for a backup's lock. A prepared branch then stays on its connection.
  const commitsPrepared = statement.verb === 'XA COMMIT' && !statement.words.includes('PHASE');
  return accessesData(statement) || commitsPrepared ? ['1317', fatal] : [fatal];
}

/**
 * Returns the errors with which InnoDB can end a statement's wait for a row lock. Labs do not inject them.
 * @param isInXa After a deadlock, an XA branch is in a state that no statement can produce.
 */
export function lockWaitErrors(statement: Statement, isInXa: boolean): ('1213' | '1205')[] {
  const { writes, lock, lockWait } = statement;
  if (!accessesData(statement) || (writes.length === 0 && !lock) || lockWait) return [];
  return isInXa ? ['1205'] : ['1213', '1205'];
}

/** Derives the role of SQL statements. A statement is a write unless it is known not to be one. */
import type { Analysis, Statement } from './analyze.ts';
import { lockFunctionOf } from './predicates.ts';

/** In order of precedence. A 'setup' statement configures or tests a connection. */
const roles = ['write', 'commit', 'rollback', 'lock', 'read', 'begin', 'setup'] as const;
export type Role = (typeof roles)[number];

const harmlessFunction =
  /^(now|version|database|current_\w+|set_config|cast|convert_tz|last_insert_id|lastval|currval)$/i;

/** 'setup' and 'begin' commands have no injection points, so moving a form to these roles breaks saved tests. */
export function statementRole(statement: Statement): Role {
  const { verb, kind, step, words } = statement;
  if (kind === 'session' || !verb) return 'setup';
  if (step && !statement.isTwoPhase)
    return step === 'begin' || step === 'commit' || step === 'rollback' ? step : 'setup';
  if (statement.writes.length > 0 || (verb !== 'SELECT' && kind !== 'lock' && kind !== 'cursor')) return 'write';
  if (statement.readsCatalog || statement.calls.includes('pg_advisory_unlock_all')) return 'setup';
  if (kind === 'lock' || statement.lock || lockFunctionOf(statement)) return 'lock';
  // A stored function can write.
  if (statement.tableFunctions.length > 0) return 'write';
  if (words.includes('FROM') || verb === 'FETCH') return 'read';
  return words.some((word, at) => word === '(' && !harmlessFunction.test(words[at - 1] ?? '')) ? 'write' : 'setup';
}

/** Returns the role of a command, which can contain several statements. */
export const sqlRole = ({ statements }: Analysis): Role =>
  roles.find((role) => statements.some((one) => statementRole(one) === role)) ?? 'setup';

/** Returns whether a statement certainly changes nothing. Even a 'read' can call a function that writes. */
export const isPureRead = ({ verb, lock, words }: Statement): boolean =>
  verb === 'SELECT' && !lock && !words.some((word) => word === '(' || word === 'FOR' || word === 'INTO');

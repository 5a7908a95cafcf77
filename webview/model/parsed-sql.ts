/** Parses the SQL commands in a history. */
import { isStatement } from '../../src/common/protocol/command-classification.ts';
import {
  dialectOf,
  type Statement,
  statementsOf,
  type TableWrite,
  writesIn,
} from '../../src/common/protocol/sql-statements.ts';
import { argumentsOf, fieldOf } from './json-rows.ts';
import type { Operation } from './run-types.ts';

/** A statement's effect on its transaction. */
export type TransactionStep = 'begin' | 'prepare' | 'commit' | 'rollback' | 'rollback-to-savepoint' | 'none';

export interface ParsedSql {
  /** A short name, such as 'UPDATE account' or 'XA PREPARE'. */
  readonly label: string;
  /** One step for each of the command's statements. */
  readonly steps: readonly TransactionStep[];
  /** The last step that ends a transaction. */
  readonly ends: TransactionStep | undefined;
  /** Whether the command prepares a transaction or ends a prepared one. */
  readonly isTwoPhase: boolean;
  readonly writes: readonly TableWrite[];
  /** Whether the response's row count covers all writes. It omits WITH clauses and all but one statement. */
  readonly hasRowCount: boolean;
  /** Whether the statement changes the schema or terminates a session. */
  readonly isAdministrative: boolean;
}

const parsed = new Map<string, ParsedSql>();
const maxCachedStatements = 5000;
const maxLabelLength = 72;

/** Parses a command's SQL, or returns undefined if it is not a SQL statement. */
export function sqlOf(command: Operation): ParsedSql | undefined {
  const [sql] = argumentsOf(command);
  return isStatement(command.name) && typeof sql === 'string' ? parseSql(sql, command.name) : undefined;
}

/** Returns the writes in a command, unless its response shows that it changed no rows. */
export function writesOf(command: Operation): readonly TableWrite[] {
  const sql = sqlOf(command);
  return !sql || (sql.hasRowCount && fieldOf(command.reply, 'rowCount') === '0') ? [] : sql.writes;
}

/** Returns whether a statement is known to have written at least one row. */
export function isWrite(statement: Operation): boolean {
  return (
    statement.outcome === 'ok' && !!sqlOf(statement)?.writes.length && fieldOf(statement.reply, 'rowCount') !== '0'
  );
}

function stepOf({ verb, shape }: Statement, sql: string): TransactionStep {
  if (/BEGIN|XA START/.test(verb) || (verb === 'SET' && /\bset\s+autocommit\s*=\s*0/i.test(sql))) return 'begin';
  if (verb === 'PREPARE TRANSACTION' || verb === 'XA PREPARE') return 'prepare';
  if (verb.includes('ROLLBACK')) return /\bto\b/i.test(shape) ? 'rollback-to-savepoint' : 'rollback';
  return verb.includes('COMMIT') ? 'commit' : 'none';
}

export function parseSql(sql: string, operation: string): ParsedSql {
  const cached = parsed.get(sql);
  if (cached) return cached;
  const statements = statementsOf(sql, dialectOf(operation));
  const steps = statements.map((statement) => stepOf(statement, sql));
  const end = steps.findLastIndex((step) => step === 'prepare' || step === 'commit' || step === 'rollback');
  const ending = statements[end];
  const { verb = '', shape = '' } = ending ?? statements.at(-1) ?? {};
  const writes = statements.flatMap((statement) => writesIn(statement.shape));
  const write = writes.at(-1);
  const outerQuery = shape.replace(/\([^()]*\)/g, '').replace(/\([^()]*\)/g, '');
  const source = /\b(?:from|table)\s+(?!as\b)(?:\w+\.)?(\w+)/i.exec(outerQuery) ?? /^select\s+(\w+)\(/i.exec(shape);
  const joins = shape.match(/\bjoin\b/gi)?.length ?? 0;
  const action = /\b(do|duplicate\s+key)\s+update\b/i.test(shape) ? 'UPSERT' : write?.action.split(' ')[0];
  const lock = /\bfor\s+update\b/i.test(outerQuery) ? ' FOR UPDATE' : '';
  const name = write ? `${action} ${write.table}` : `${verb || 'SQL'} ${source?.[1] ?? ''}`.trim() + lock;
  const result: ParsedSql = {
    label: ending
      ? verb
      : name.length > maxLabelLength
        ? 'SQL'
        : joins > 0 && !write
          ? `${name} + ${joins} JOIN`
          : name,
    steps,
    ends: steps[end],
    isTwoPhase: ending !== undefined && verb.includes(' '),
    writes,
    hasRowCount: statements.length === 1 && !/^with\b/i.test(shape),
    isAdministrative: /^(ALTER|DROP|KILL)$/.test(verb) || shape.includes('pg_terminate_backend'),
  };
  if (parsed.size >= maxCachedStatements) parsed.clear();
  parsed.set(sql, result);
  return result;
}

const idPart = String.raw`([ex]?'(?:[^']|'')*'|"[^"]*"|0x[\da-f]*|\?)`;

/** Returns a transaction's ID as the observer reports it, with a comma between the two parts of an XA ID. */
export function gidOf(command: Operation): string | undefined {
  const { isTwoPhase, label: verb = '' } = sqlOf(command) ?? {};
  if (!isTwoPhase) return undefined;
  const [sql, ...parameters] = argumentsOf(command);
  const pattern = new RegExp(String.raw`${verb.replace(' ', '\\s+')}\s*${idPart}(?:\s*,\s*${idPart})?`, 'i');
  let next = 0;
  const decode = (part = ''): string => {
    if (part === '?') return String(parameters[next++]);
    if (!/^0?x/i.test(part)) return part.replace(/^e/i, '').slice(1, -1).replaceAll("''", "'");
    const bytes = part.slice(2).match(/[\da-f]{2}/gi) ?? [];
    return new TextDecoder().decode(Uint8Array.from(bytes, (byte) => Number.parseInt(byte, 16)));
  };
  return pattern.exec(String(sql))?.slice(1).map(decode).filter(Boolean).join(',');
}

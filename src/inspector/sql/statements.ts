/**
 * Extracts table names, global transaction IDs and advisory lock calls from SQL statements. This is not a full
 * parser, so the Inspector relies on samples to correct the results.
 */
import { writesIn } from '../../common/protocol/sql-statements.ts';
import { branchIdIn } from '../../servers/mariadb/connector/xid.ts';
import { abbreviateText } from '../abbreviate.ts';
import type { Command } from '../traffic.ts';

const statementLimit = 1000;

export const statementText = ({ args }: Pick<Command, 'args'>): string =>
  abbreviateText(String(args[0] ?? ''), statementLimit);

/** Strips a statement's literals and comments, so that executions with different values compare equal. */
export const shapeOf = (sql: string): string => sql.replace(/'(?:[^']|'')*'?|\/\*.*?\*\/|--[^\n]*|\b\d+\b/gs, '?');

/** Returns the first table that the statement modifies, without its schema. */
export function writtenTableOf(sql: string): string | undefined {
  return writesIn(shapeOf(sql))[0]?.table;
}

/** Returns the global ID that follows a command tag such as 'COMMIT PREPARED' or 'XA PREPARE', if any. */
export function gidOf(sql: string, tag: string): string | undefined {
  if (tag.startsWith('XA ')) return branchIdIn(sql, tag);
  if (!tag.includes('PREPARE')) return undefined;
  return new RegExp(`${tag.replace(' ', '\\s+')}\\s*'((?:[^']|'')*)'`, 'i').exec(sql)?.[1]?.replaceAll("''", "'");
}

export interface AdvisoryCall {
  readonly action: 'lock' | 'try' | 'unlock' | 'unlock-all';
  /**
   * The lock key, such as '42' or '1,2'. If only the server can compute the key, this field contains the SQL
   * expression, such as "hashtext('job')".
   */
  readonly key: string;
  readonly shared: boolean;
  readonly scope: 'session' | 'transaction';
}

export const isNumericKey = (key: string): boolean => /^-?\d+(,-?\d+)?$/.test(key);

const advisoryCall =
  /(?:\bselect|,)\s*(?:pg_catalog\.)?pg_(try_)?advisory_(xact_)?(lock|unlock)(_shared|_all)?\s*\(((?:[^()]|\((?:[^()]|\([^()]*\))*\))*)\)/gi;

/** Returns the advisory lock functions that a statement calls unconditionally and exactly once. */
export function advisoryCallsOf(sql: string, parameters: readonly unknown[]): AdvisoryCall[] {
  if (!/advisory_/i.test(sql)) return [];
  return sql.split(';').flatMap((part) => {
    const shape = shapeOf(part);
    if (!/^[\s?]*select\b.*advisory_/is.test(shape) || /\b(from|where|case)\b/i.test(shape)) return [];
    return Array.from(
      part.matchAll(advisoryCall),
      ([, attempt, xact, verb = '', suffix = '', args = '']): AdvisoryCall => {
        const action = verb.toLowerCase() === 'lock' ? (attempt ? 'try' : 'lock') : 'unlock';
        return {
          action: suffix.toLowerCase() === '_all' ? 'unlock-all' : action,
          key: keyOf(args, parameters),
          shared: suffix.toLowerCase() === '_shared',
          scope: xact ? 'transaction' : 'session',
        };
      },
    );
  });
}

function keyOf(args: string, parameters: readonly unknown[]): string {
  const bound = args.replace(/\$(\d+)/g, (_, position: string) => `'${parameters[Number(position) - 1]}'`);
  const numbers = bound.replace(/::\w+|[\s'()]/g, '');
  return isNumericKey(numbers) ? numbers : abbreviateText(bound.trim(), 200);
}

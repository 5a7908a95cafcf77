/** Extracts advisory lock calls from SQL statements. The Inspector relies on samples to correct the results. */
import { analyze } from '../../common/sql/analyze.ts';
import { abbreviateText } from '../abbreviate.ts';
import type { Command } from '../traffic.ts';

const statementLimit = 1000;

export const statementText = ({ args }: Pick<Command, 'args'>): string =>
  abbreviateText(String(args[0] ?? ''), statementLimit);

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
  return analyze(sql, 'postgres').statements.flatMap(({ words, calls, text }) => {
    const isConditional = ['FROM', 'WHERE', 'CASE'].some((word) => words.includes(word));
    if (words[0] !== 'SELECT' || isConditional || !calls.some((name) => name.includes('advisory_'))) return [];
    return Array.from(
      text.matchAll(advisoryCall),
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

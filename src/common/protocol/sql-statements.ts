/**
 * Determines what SQL statements do, regardless of quoting, schemas, case, comments and synonyms. This is not a full
 * parser: it does not see writes inside functions, triggers or `DO` blocks.
 */
import { type SqlDialect, withoutLiterals } from './sql-literals.ts';

export interface TableWrite {
  /** 'INSERT INTO', 'UPDATE', 'DELETE FROM' or 'MERGE INTO'. */
  readonly action: string;
  /** The table's name, without its schema or quotes. */
  readonly table: string;
}

export interface Statement {
  /** The command's standard name, such as 'COMMIT' for `END`. After a `WITH` clause, it names the main command. */
  readonly verb: string;
  /** The statement without literals and comments. */
  readonly shape: string;
}

export const dialectOf = (operation: string): SqlDialect => (operation.startsWith('mariadb.') ? 'mariadb' : 'postgres');

const keywords = (words: string): string => words.toUpperCase().replace(/\s+/g, ' ');

/** Splits SQL text into its statements. */
export function statementsOf(sql: string, dialect: SqlDialect = 'postgres'): Statement[] {
  const parts = withoutLiterals(sql, dialect).match(/(?:"[^"]*"|`[^`]*`|[^;])+/g) ?? [];
  const shapes = parts.map((part) => part.trim()).filter(Boolean);
  return shapes.map((shape) => ({ verb: mainVerb(shape), shape }));
}

const leadingVerb = /^[\s(]*((?:commit|rollback)\s+prepared|(?:prepare|start)\s+transaction|xa\s+[a-z]+|[a-z]+)/i;
const synonyms: Readonly<Record<string, string>> = { END: 'COMMIT', ABORT: 'ROLLBACK', 'START TRANSACTION': 'BEGIN' };

function mainVerb(shape: string): string {
  const verb = keywords(leadingVerb.exec(shape)?.[1] ?? '');
  if (verb !== 'WITH') return synonyms[verb] ?? verb;
  let depth = 0;
  for (const [token] of shape.matchAll(/"[^"]*"|`[^`]*`|[\p{L}\w]+|[()]/gu)) {
    if (token === '(') depth += 1;
    else if (token === ')') depth -= 1;
    else if (depth === 0 && /^(select|insert|update|delete|merge)$/i.test(token)) return keywords(token);
  }
  return verb;
}

const write =
  /\b(update(?<!\b(?:for|key|do|on|then)\s+update)|insert\s+(?:ignore\s+)?into|delete\s+from|merge\s+into)\b\s*(?:only\b\s*)?(?:(?:["`][^"`]+["`]|[\p{L}\w]+)\s*\.\s*){0,2}(?:["`]([^"`]+)["`]|([\p{L}\w]+))/giu;

/**
 * Returns the writes in a statement, including those in its `WITH` clause.
 * @param shape SQL without literals and comments
 */
export function writesIn(shape: string): TableWrite[] {
  return Array.from(shape.matchAll(write), ([, action = '', quoted, plain = '']) => ({
    action: keywords(action).replace(' IGNORE', ''),
    table: quoted ?? plain.toLowerCase(),
  }));
}

/** Names the first statement by its command and, if it writes, its table: 'INSERT INTO orders' or 'COMMIT'. */
export function statementPhrase(sql: string, dialect?: SqlDialect): string {
  const [first] = statementsOf(sql, dialect);
  const last = first && writesIn(first.shape).at(-1);
  return last ? `${last.action} ${last.table}` : (first?.verb ?? '');
}

const commandPattern =
  /^(BEGIN|(COMMIT|ROLLBACK)( PREPARED)?|PREPARE( TRANSACTION)?|XA \w+|SELECT|INSERT|UPDATE|DELETE|MERGE)$/;
const writePattern = /^((?:INSERT |MERGE )?INTO|UPDATE|DELETE FROM) ([\p{L}\w]+)$/u;

/**
 * Returns whether any statement in `sql` does what a phrase describes, or undefined if the phrase has neither form:
 * - A command, such as 'commit prepared'. 'commit' covers every kind of commit, including `END` and `XA COMMIT`.
 * - A write, such as 'update account' or 'into orders'. `MERGE` counts as any write, and an upsert also as an update.
 */
export function matchesPhrase(sql: string, phrase: string, dialect?: SqlDialect): boolean | undefined {
  const wanted = keywords(phrase);
  if (commandPattern.test(wanted))
    return statementsOf(sql, dialect).some(({ verb }) => ` ${verb} `.includes(` ${wanted} `));
  const [, action, table] = writePattern.exec(wanted) ?? [];
  if (!action) return undefined;
  return statementsOf(sql, dialect).some(({ shape }) => {
    const upserts = action === 'UPDATE' && /\b(do|duplicate\s+key)\s+update\b/i.test(shape);
    return writesIn(shape).some(
      (one) =>
        one.table.toUpperCase() === table &&
        (one.action.endsWith(action) || one.action === 'MERGE INTO' || (upserts && one.action === 'INSERT INTO')),
    );
  });
}

/** Returns whether the SQL contains the table's name as a word. Schemas are ignored. */
export function mentionsTable(sql: string, table: string, dialect: SqlDialect = 'postgres'): boolean {
  const words = withoutLiterals(sql, dialect)
    .toLowerCase()
    .split(/[^\p{L}\w]+/u);
  return words.includes(table.slice(table.lastIndexOf('.') + 1).toLowerCase());
}

/** Reads the values that a SQL statement stores and compares. Anything but a plain `column = constant` stays unknown. */
import { analyzeCommand, dialectOf, isStatement } from './analyze.ts';
import { nameOf } from './tables.ts';
import { stringValue, type Token, tokenize } from './tokens.ts';

export interface BoundToken extends Token {
  /** The value of a literal or a parameter, as text. */
  value?: string;
  isString?: boolean;
  /** The column that the value is stored in or compared with. */
  column?: string | undefined;
}

/** Column names are in lowercase, without their tables. */
export interface SqlValues {
  readonly tokens: readonly BoundToken[];
  /** The columns that the statement sets or inserts. The value is undefined for an expression or for several rows. */
  readonly stored: ReadonlyMap<string, string | undefined>;
  /** The values that the WHERE clause requires. */
  readonly required: ReadonlyMap<string, string>;
}

interface Command {
  readonly operation: string;
  readonly args: readonly unknown[];
}

export function valueText(value: unknown): string {
  if (value instanceof Uint8Array) return new TextDecoder().decode(value);
  if (typeof value !== 'object') return String(value ?? null);
  return JSON.stringify(value, (_, item: unknown) => (typeof item === 'bigint' ? String(item) : item));
}

function bind({ operation, args: [sql, ...parameters] }: Command): BoundToken[] {
  const dialect = dialectOf(operation);
  let next = 0;
  return tokenize(isStatement(operation) ? String(sql) : '', dialect).map((token) => {
    const { kind, text } = token;
    if (kind === 'literal' || /^null$/i.test(text)) {
      const isString = /['"$]/.test(text);
      return {
        ...token,
        isString,
        value: /^[en]?['"]/i.test(text) ? stringValue(text, dialect) : isString ? text : text.toLowerCase(),
      };
    }
    const position =
      dialect === 'mariadb' && text === '?' ? next++ : /^\$\d/.test(text) ? Number(text.slice(1)) - 1 : -1;
    if (!(position in parameters)) return token;
    const value = valueText(parameters[position]);
    return { ...token, value, isString: !/^(-?(0|[1-9]\d*)(\.\d+)?|null|true|false)$/.test(value) };
  });
}

const cache = new WeakMap<Command, SqlValues>();
const clauseWord = /^(SELECT|SET|UPDATE|INTO|VALUES?|WHERE|FROM|ON|RETURNING|GROUP|ORDER|LIMIT)$/;

/** Accepts any text, including truncated SQL. A command that is not SQL has no values. */
export function sqlValues(command: Command): SqlValues {
  const known = cache.get(command);
  if (known) return known;
  const tokens = bind(command);
  const code = tokens.filter(({ kind }) => kind !== 'space' && kind !== 'comment');
  const words = code.map(({ text }) => text.toUpperCase());
  const stored = new Map<string, string | undefined>();
  const required = new Map<string, string>();
  const constantAt = (at: number): string | undefined =>
    /^[-+*/|%&]$/.test(words[at + 1] ?? '') ? undefined : code[at]?.value;
  const inserted: string[] = [];
  let [clause, depth, position] = ['', 0, 0];
  let column: string | undefined;
  for (const [at, token] of code.entries()) {
    const word = words[at] ?? '';
    if (word === '(') depth++;
    if (word === ')') depth--;
    if (depth === 0 && clauseWord.test(word) && (!word.startsWith('VALUE') || clause === 'INTO')) clause = word;
    // MySQL allows INSERT without INTO.
    if (at === 0 && (word === 'INSERT' || word === 'REPLACE')) clause = 'INTO';
    if (token.value !== undefined) token.column = column;
    if (/^(AND|OR|WHERE|LIMIT)$/.test(word)) column = undefined;
    if (clause === 'INTO' && depth === 1 && nameOf(token)) inserted.push(nameOf(token)?.toLowerCase() ?? '');
    if (clause.startsWith('VALUE') && depth === 1 && (word === '(' || word === ',')) {
      position = word === '(' ? 0 : position + 1;
      column = inserted[position];
      if (column) stored.set(column, stored.has(column) ? undefined : constantAt(at + 1));
    }
    if (word !== '=' && word !== 'IN') continue;
    column = nameOf(code[at - 1])?.toLowerCase();
    const value = word === '=' ? constantAt(at + 1) : words[at + 3] === ')' ? constantAt(at + 2) : undefined;
    if (column && depth === 0 && (clause === 'SET' || clause === 'UPDATE')) stored.set(column, value);
    const isWhole = /^(WHERE|AND|\()$/.test(words[at - (words[at - 2] === '.' ? 4 : 2)] ?? '');
    if (column && isWhole && clause === 'WHERE' && value !== undefined) required.set(column, value);
  }
  // With an alternative, a negation or a second query, a row need not satisfy every comparison.
  const isCompound = (word: string, at: number): boolean =>
    word === 'OR' || (word === 'NOT' && words[at - 1] !== 'IS') || (word === 'SELECT' && at > 0);
  if (words.some(isCompound)) required.clear();
  const values = { tokens, stored, required };
  cache.set(command, values);
  return values;
}

/**
 * Returns a statement's tokens for display, with its parameters filled in and without comments.
 * @param shown shortens or masks a value
 */
export function filledTokens(command: Command, shown: (value: string, column?: string) => string): string[] {
  return sqlValues(command).tokens.map(({ kind, text, value, isString, column }) => {
    if (value === undefined) return kind === 'space' || kind === 'comment' ? ' ' : text;
    const safe = shown(value, column);
    if (kind !== 'symbol' && safe === value) return text;
    return isString ? `'${safe.replaceAll("'", "''")}'` : safe;
  });
}

/** Compares values as a database with a case-insensitive collation would, whichever way a driver spells them. */
export function isSameValue(one: string | undefined, other: string | undefined): boolean {
  const plain = (value: string): string =>
    value
      .toLowerCase()
      .replace(/^t(rue)?$/, '1')
      .replace(/^f(alse)?$/, '0')
      .replace(/^(-?\d+)(?:\.0+|(\.\d*[1-9])0+)$/, '$1$2');
  return one !== undefined && other !== undefined && plain(one) === plain(other);
}

/** Returns whether a write provably concerns other rows than those that a statement on the same table selects. */
export function isDisjoint(statement: Command, write: Command): boolean {
  const { stored, required } = sqlValues(write);
  const isInsert = analyzeCommand({ operation: write.operation, value: write.args }).verb === 'INSERT';
  return [...sqlValues(statement).required].some(([column, value]) => {
    const other = isInsert ? stored.get(column) : stored.has(column) ? undefined : required.get(column);
    return other !== undefined && other !== 'null' && !isSameValue(value, other);
  });
}

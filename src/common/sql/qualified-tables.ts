/** Finds and replaces the tables that a query names as `<database>.<table>`. */
import { type SqlDialect, type Token, tokenize } from './tokens.ts';

/** The clauses that end a list of tables. */
const clauses = /^(SELECT|WHERE|GROUP|HAVING|WINDOW|ORDER|LIMIT|OFFSET|FETCH|FOR|UNION|INTERSECT|EXCEPT)$/i;
const joinWords = /^((STRAIGHT_)?JOIN|INNER|LEFT|RIGHT|FULL|CROSS|NATURAL|ON|USING)$/i;

interface Name {
  /** The tokens, including the dots. */
  readonly tokens: readonly Token[];
  readonly parts: readonly string[];
  readonly isTable: boolean;
  readonly hasAlias: boolean;
}

export function quoteName(name: string, dialect: SqlDialect): string {
  const quote = dialect === 'postgres' ? '"' : '`';
  return quote + name.replaceAll(quote, quote + quote) + quote;
}

const isName = (token: Token | undefined): token is Token => token?.kind === 'word' || token?.kind === 'quoted';

function unquote({ kind, text }: Token, dialect: SqlDialect): string {
  if (kind === 'quoted') return text.slice(1, -1).replaceAll(text.charAt(0).repeat(2), text.charAt(0));
  return dialect === 'postgres' ? text.toLowerCase() : text;
}

function* qualifiedNames(all: readonly Token[], dialect: SqlDialect): Generator<Name> {
  const tokens = all.filter(({ kind }) => kind !== 'space' && kind !== 'comment');
  /** Whether each level of parentheses is in a list of tables, innermost first. */
  const inList = [false];
  let isTable = false;
  for (let at = 0; at < tokens.length; at++) {
    const start = at;
    while (isName(tokens[at]) && tokens[at + 1]?.text === '.' && tokens[at + 2]) at += 2;
    const own = tokens.slice(start, at + 1);
    if (at > start) {
      const next = tokens[at + 1];
      const parts = own.flatMap((token, i) => (i % 2 ? [] : unquote(token, dialect)));
      const hasAlias = isName(next) && !clauses.test(next.text) && !joinWords.test(next.text);
      yield { tokens: own, parts, isTable, hasAlias };
    }
    const word = own.map(({ text }) => text.toUpperCase()).join('');
    const opensList = /^(FROM|(STRAIGHT_)?JOIN)$/.test(word) && tokens[at - 1]?.text.toUpperCase() !== 'DISTINCT';
    if (word === '(' || word === '[') inList.unshift(isTable);
    else if (word === ')' || word === ']') inList.shift();
    else if (opensList || clauses.test(word)) inList[0] = opensList;
    isTable = !!inList[0] && (opensList || word === ',' || word === '(');
  }
}

/** @param sourceOf returns the SQL that replaces a table, or undefined to keep its name */
export async function replaceTables(
  sql: string,
  dialect: SqlDialect,
  sourceOf: (parts: readonly string[]) => Promise<string | undefined>,
): Promise<string> {
  const tokens = tokenize(sql, dialect);
  const names = [...qualifiedNames(tokens, dialect)];
  const sources = new Map<string, string | undefined>();
  const edits = new Map<Token, string>();
  const replace = (old: readonly Token[], text: string): void => {
    for (const [i, token] of old.entries()) edits.set(token, i === 0 ? text : '');
  };
  for (const table of names.filter(({ isTable }) => isTable)) {
    const id = table.parts.join('.');
    if (!sources.has(id)) sources.set(id, await sourceOf(table.parts));
    const source = sources.get(id);
    if (source === undefined) continue;
    // Fully qualified columns may distinguish two tables that have the same name.
    const columns = names.filter(({ parts }) => parts.slice(0, -1).join('.') === id);
    const alias = quoteName(columns.length > 0 ? id : (table.parts.at(-1) ?? ''), dialect);
    for (const column of columns) replace(column.tokens.slice(0, -2), alias);
    replace(table.tokens, table.hasAlias ? source : `${source} AS ${alias}`);
  }
  return tokens.map((token) => edits.get(token) ?? token.text).join('');
}

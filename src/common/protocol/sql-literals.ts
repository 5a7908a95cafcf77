/** Removes literals and comments from SQL. Truncated statements are also supported. */

export type SqlDialect = 'postgres' | 'mariadb';

const word = /[a-z_\u0080-\uffff][\w$\u0080-\uffff]*/iy;
const number = /\.?\d(?:e[+-]\d|[\w.])*/iy;
const parameter = /\$\d+/y;
const dollarTag = /\$(?:[a-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$/iy;
const stringPrefix = /(?:[benx]|u&)(?=')/iy;
const lineComment = { postgres: /--[^\r\n]*/y, mariadb: /(?:#|--(?![!-~\u0080-\uffff]))[^\n]*/y } as const;
const identifierQuote = { postgres: '"', mariadb: '`' } as const;

interface Token {
  /**
   * The token's end offset. The offset is undefined if the token is unterminated or cannot be parsed without knowing
   * the server's settings.
   */
  readonly end: number | undefined;
  readonly replacement?: string;
}

/**
 * Replaces each literal with `?`. If the end of a literal or comment cannot be determined, the rest of the statement is
 * replaced with `…`.
 */
export function withoutLiterals(sql: string, dialect: SqlDialect): string {
  let result = '';
  for (let at = 0; at < sql.length; ) {
    const { end, replacement } = tokenAt(sql, at, dialect);
    if (end === undefined) return `${result}…`.trim();
    result += replacement ?? sql.slice(at, end);
    at = end;
  }
  return result.trim();
}

function tokenAt(sql: string, at: number, dialect: SqlDialect): Token {
  const match = (pattern: RegExp): string => {
    pattern.lastIndex = at;
    return pattern.exec(sql)?.[0] ?? '';
  };
  const isPostgres = dialect === 'postgres';
  const first = sql.charAt(at);
  if (first === identifierQuote[dialect]) return { end: endOf(sql, first, at + 1) };
  const prefix = match(stringPrefix);
  if (prefix || first === "'" || first === '"') {
    return { end: stringEnd(sql, at + prefix.length, isPostgres && /e/i.test(prefix)), replacement: '?' };
  }
  if (sql.startsWith('/*', at)) {
    return { end: isPostgres ? nestedCommentEnd(sql, at) : flatCommentEnd(sql, at), replacement: ' ' };
  }
  const comment = match(lineComment[dialect]);
  if (comment) return { end: at + comment.length, replacement: '' };
  const tag = isPostgres && match(dollarTag);
  if (tag) return { end: endOf(sql, tag, at + tag.length), replacement: '?' };
  const digits = match(number);
  if (digits) return { end: at + digits.length, replacement: '?' };
  const name = match(word) || match(parameter) || first;
  const end = at + name.length;
  return /^(true|false)$/i.test(name) ? { end, replacement: '?' } : { end };
}

function endOf(sql: string, closing: string, from: number): number | undefined {
  const found = sql.indexOf(closing, from);
  return found === -1 ? undefined : found + closing.length;
}

/**
 * Finds the end of a string literal. Outside E'…', the meaning of \' depends on standard_conforming_strings or
 * NO_BACKSLASH_ESCAPES.
 */
function stringEnd(sql: string, opening: number, alwaysEscapes: boolean): number | undefined {
  const quote = sql[opening];
  for (let at = opening + 1; at < sql.length; at++) {
    if (sql[at] === '\\') {
      if (sql[++at] === quote && !alwaysEscapes) return undefined;
    } else if (sql[at] === quote && sql[++at] !== quote) return at;
  }
  return undefined;
}

function nestedCommentEnd(sql: string, opening: number): number | undefined {
  let depth = 0;
  for (const { 0: delimiter, index } of sql.slice(opening).matchAll(/\/\*|\*\//g)) {
    depth += delimiter === '/*' ? 1 : -1;
    if (depth === 0) return opening + index + 2;
  }
  return undefined;
}

/**
 * Finds the end of a MariaDB block comment. MariaDB parses executable comments as SQL, so an apparent closing delimiter
 * could be inside a string or a nested comment. Returns undefined if the end is ambiguous.
 */
function flatCommentEnd(sql: string, opening: number): number | undefined {
  const end = endOf(sql, '*/', opening + 2);
  return /^M?!.*(['"`#]|--|\/\*)/s.test(sql.slice(opening + 2, end)) ? undefined : end;
}

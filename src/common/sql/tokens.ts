/** Splits SQL into tokens in linear time. The text may be truncated. */

/** 'mariadb' also covers MySQL. */
export type SqlDialect = 'postgres' | 'mariadb';

export interface Token {
  /** 'quoted' is a quoted identifier. */
  readonly kind: 'space' | 'comment' | 'literal' | 'quoted' | 'word' | 'symbol';
  readonly text: string;
  /** Whether the token is unterminated, or its end depends on the server's settings. The defaults are assumed. */
  readonly isUncertain: boolean;
}

const space = /[ \t\r\n\f\v]+/y;
const word = /[a-z_\u0080-\uffff][\w$\u0080-\uffff]*/iy;
const number = /\.?\d(?:e[+-]\d|[\w.])*/iy;
const parameter = /\$\d+/y;
const dollarTag = /\$(?:[a-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$/iy;
const stringOpening = /(?:[benx]|u&)?'|"/iy;
const lineComment = { postgres: /--[^\r\n]*/y, mariadb: /(?:#|--(?![!-~\u0080-\uffff]))[^\n]*/y } as const;
const identifierQuote = { postgres: '"', mariadb: '`' } as const;

export function tokenize(sql: string, dialect: SqlDialect): Token[] {
  const isPostgres = dialect === 'postgres';
  let at = 0;
  const match = (pattern: RegExp): string => {
    pattern.lastIndex = at;
    return pattern.test(sql) ? sql.slice(at, pattern.lastIndex) : '';
  };
  const take = (kind: Token['kind'], end: number | undefined, isAmbiguous = false): Token => {
    const text = sql.slice(at, end);
    at += text.length;
    return { kind, text, isUncertain: isAmbiguous || end === undefined };
  };
  const next = (): Token => {
    if (match(space)) return take('space', space.lastIndex);
    if (sql[at] === identifierQuote[dialect]) return take('quoted', endOf(sql, identifierQuote[dialect], at + 1));
    const opening = match(stringOpening);
    if (opening) {
      // Outside E'…', the meaning of \' depends on standard_conforming_strings or NO_BACKSLASH_ESCAPES.
      const alwaysEscapes = isPostgres && /e/i.test(opening);
      const { end, hasBackslashQuote } = scanString(sql, at + opening.length - 1, alwaysEscapes || !isPostgres);
      return take('literal', end, hasBackslashQuote && !alwaysEscapes);
    }
    if (sql.startsWith('/*', at)) {
      if (isPostgres) return take('comment', nestedCommentEnd(sql, at));
      const end = endOf(sql, '*/', at + 2);
      // MariaDB parses executable comments as SQL, so the delimiter could be inside a string or a nested comment.
      return take('comment', end, /^M?!.*(['"`#]|--|\/\*)/s.test(sql.slice(at + 2, end)));
    }
    const name = match(word);
    if (name) return take(/^(true|false)$/i.test(name) ? 'literal' : 'word', word.lastIndex);
    if (match(number)) return take('literal', number.lastIndex);
    if (match(lineComment[dialect])) return take('comment', lineComment[dialect].lastIndex);
    const tag = isPostgres && match(dollarTag);
    if (tag) return take('literal', endOf(sql, tag, at + tag.length));
    return take('symbol', at + (match(parameter).length || 1));
  };
  const tokens: Token[] = [];
  while (at < sql.length) tokens.push(next());
  return tokens;
}

/**
 * Removes comments, and replaces each literal with `?`. If the end of a literal or comment cannot be determined, the
 * rest is replaced with `…`. Saved regression tests store the result, so it must not change.
 */
export function shapeOf(tokens: readonly Token[]): string {
  let shape = '';
  for (const { kind, text, isUncertain } of tokens) {
    if (isUncertain) return `${shape}…`.trim();
    if (kind !== 'comment') shape += kind === 'literal' ? '?' : text;
    else if (text.startsWith('/*')) shape += ' ';
  }
  return shape.trim();
}

export const withoutLiterals = (sql: string, dialect: SqlDialect): string => shapeOf(tokenize(sql, dialect));

/** Returns the content of a quoted or hexadecimal string literal. */
export function stringValue(literal: string, dialect: SqlDialect): string {
  if (/^0?x/i.test(literal)) {
    const bytes = literal.slice(2).match(/[\da-f]{2}/gi) ?? [];
    return new TextDecoder('utf-8', { ignoreBOM: true }).decode(
      Uint8Array.from(bytes, (byte) => Number.parseInt(byte, 16)),
    );
  }
  const quote = literal.startsWith('"') ? '"' : "'";
  const backslash = dialect === 'mariadb' || /^e/i.test(literal) ? '\\\\' : '';
  return literal.slice(literal.indexOf(quote) + 1, -1).replace(new RegExp(`[${backslash}${quote}](.)`, 'gs'), '$1');
}

function endOf(sql: string, closing: string, from: number): number | undefined {
  const found = sql.indexOf(closing, from);
  return found === -1 ? undefined : found + closing.length;
}

/** Finds the end of a string literal, and whether a backslash comes before one of its quotes. */
export function scanString(
  sql: string,
  opening: number,
  escapes: boolean,
): { end?: number; hasBackslashQuote: boolean } {
  const quote = sql[opening];
  let hasBackslashQuote = false;
  for (let at = opening + 1; at < sql.length; at++) {
    if (sql[at] === '\\') {
      hasBackslashQuote ||= sql[at + 1] === quote;
      if (escapes || sql[at + 1] !== quote) at++;
    } else if (sql[at] === quote && sql[++at] !== quote) return { end: at, hasBackslashQuote };
  }
  return { hasBackslashQuote };
}

export function nestedCommentEnd(sql: string, opening: number): number | undefined {
  let depth = 0;
  for (const { 0: delimiter, index } of sql.slice(opening).matchAll(/\/\*|\*\//g)) {
    depth += delimiter === '/*' ? 1 : -1;
    if (depth === 0) return opening + index + 2;
  }
  return undefined;
}

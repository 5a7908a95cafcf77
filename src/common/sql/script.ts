/**
 * Splits a script into statements as psql and mysql do. It does not use the tokenizer, because a dump can have hundreds
 * of megabytes, data between its statements, and settings that change how later strings end.
 */
import { nestedCommentEnd, type SqlDialect, scanString } from './tokens.ts';

export interface ScriptStatement {
  /** The text as written, without leading comments and the delimiter. */
  readonly sql: string;
  /** Counted from 1. */
  readonly line: number;
  /** The start of the statement, with single spaces, without comments, and with executable comments unwrapped. */
  readonly head: string;
  /** Whether this is a command for the client, such as `\connect` or `source`. */
  readonly isCommand: boolean;
  /** The rows that follow `COPY … FROM stdin`. */
  readonly rows?: { readonly text: string; readonly line: number; readonly isTerminated: boolean };
}

interface Span {
  /** 'version' opens an executable comment. An unterminated comment is 'quoted', so that it is never dropped. */
  readonly kind: 'comment' | 'quoted' | 'version';
  readonly end: number;
}

const headLength = 300;
const word = /[a-z_\u0080-\uffff][\w$\u0080-\uffff]*/iy;
/** Words with single spaces between them, up to anything that could open a span or close a comment. */
const plainWords = /[^\0- "'`#$*/-]{1,100}(?: [^\0- "'`#$*/-]{1,100}){0,20}/y;
const dollarTag = /\$(?:[a-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$/iy;
/** mariadb-dump addresses its client with version 999999. */
const versionOpening = /\/\*M?!(?!999999)\d*/y;
/** The annotations of goose, sql-migrate and dbmate. */
const annotation = /--[ \t]*(?:\+goose +|\+migrate +|migrate:)(up|down|StatementEnd)\b/iy;
const delimiterCommand = /delimiter[ \t]+(['"`]?)(\S+)\1/iy;
const clientCommand = { postgres: /\\[^\n]*/y, mariadb: /(?:\\|source[ \t])[^\n;]*/iy } as const;
const useWithoutDelimiter = /use[ \t]+(?:`[^`\n]+`|[\w-]+)(?=[ \t]*;?[ \t]*\r?\n)/iy;

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}

function after(text: string, closing: string, from: number): number {
  const found = text.indexOf(closing, from);
  return found === -1 ? text.length : found + closing.length;
}

function spanAt(text: string, at: number, dialect: SqlDialect, escapes: boolean): Span | undefined {
  const isPostgres = dialect === 'postgres';
  const char = text[at];
  if (char === (isPostgres ? '"' : '`')) return { kind: 'quoted', end: after(text, char, at + 1) };
  if (char === "'" || char === '"') return { kind: 'quoted', end: scanString(text, at, escapes).end ?? text.length };
  const isDashes = char === '-' && text[at + 1] === '-' && (isPostgres || (text[at + 2] ?? '') <= ' ');
  if (isDashes || (char === '#' && !isPostgres)) return { kind: 'comment', end: after(text, '\n', at) };
  if (char === '/' && text[at + 1] === '*') {
    if (!isPostgres && matchAt(versionOpening, text, at)) return { kind: 'version', end: versionOpening.lastIndex };
    const end = isPostgres ? (nestedCommentEnd(text, at) ?? 0) : text.indexOf('*/', at + 2) + 2;
    return end > at + 2 ? { kind: 'comment', end } : { kind: 'quoted', end: text.length };
  }
  const tag = isPostgres && char === '$' && matchAt(dollarTag, text, at)?.[0];
  return tag ? { kind: 'quoted', end: after(text, tag, at + tag.length) } : undefined;
}

function headOf(sql: string, dialect: SqlDialect, escapes: boolean): string {
  let head = '';
  let gap = '';
  for (let at = 0; at < sql.length && head.length < headLength; ) {
    const span = spanAt(sql, at, dialect, escapes);
    const isClosing = sql.startsWith('*/', at);
    const end = span?.end ?? at + (isClosing ? 2 : (matchAt(plainWords, sql, at)?.[0].length ?? 1));
    const isSpace = span ? span.kind !== 'quoted' : isClosing || sql.charAt(at) <= ' ';
    if (!isSpace) head += gap + sql.slice(at, Math.min(end, at + headLength));
    gap = isSpace && head ? ' ' : '';
    at = end;
  }
  return head;
}

function statementEnd(text: string, start: number, dialect: SqlDialect, delimiter: string, escapes: boolean): number {
  // In Postgres, the parentheses of a rule and the body of a BEGIN ATOMIC function contain semicolons.
  let [parentheses, blocks, previous, at] = [0, 0, '', start];
  while (at < text.length) {
    const char = text[at];
    if (char === delimiter[0] && parentheses <= 0 && blocks === 0 && text.startsWith(delimiter, at)) break;
    const span = spanAt(text, at, dialect, escapes);
    if (span?.kind === 'comment' && matchAt(annotation, text, at)) break;
    if (span || dialect !== 'postgres') {
      at = span?.end ?? at + 1;
      continue;
    }
    if (char === '\\') break;
    if (char === '(') parentheses++;
    if (char === ')') parentheses--;
    const name = matchAt(word, text, at)?.[0];
    at += name?.length ?? 1;
    if (!name) continue;
    const keyword = name.toLowerCase();
    if (keyword === 'e' && text[at] === "'") at = scanString(text, at, true).end ?? text.length;
    if ((previous === 'begin' && keyword === 'atomic') || (blocks > 0 && keyword === 'case')) blocks++;
    if (blocks > 0 && keyword === 'end') blocks--;
    previous = keyword;
  }
  return at;
}

/**
 * Yields the statements, except those in the down part of a migration. Like mysql, it splits the body of a routine at
 * each semicolon unless the script sets another delimiter.
 * @param escapes returns whether a backslash now escapes in an ordinary string
 */
export function* splitScript(
  text: string,
  dialect: SqlDialect,
  escapes = (): boolean => dialect !== 'postgres',
): Generator<ScriptStatement, void> {
  const isPostgres = dialect === 'postgres';
  let [at, line, delimiter, isDown] = [0, 1, ';', false];
  const take = (end: number): string => {
    const taken = text.slice(at, end);
    for (let i = taken.indexOf('\n'); i !== -1; i = taken.indexOf('\n', i + 1)) line++;
    at = end;
    return taken;
  };
  /** Consumes one thing that can come between statements, and returns it. */
  const skip = (): string => {
    if (text.startsWith(delimiter, at)) return take(at + delimiter.length);
    if (text.charAt(at) <= ' ' || text[at] === ';') return take(at + 1);
    if (text.startsWith('--', at)) {
      const part = matchAt(annotation, text, at)?.[1]?.toLowerCase();
      if (part === 'up' || part === 'down') isDown = part === 'down';
      return take(after(text, '\n', at));
    }
    const chosen = !isPostgres && matchAt(delimiterCommand, text, at)?.[2];
    if (chosen) {
      delimiter = chosen;
      return take(delimiterCommand.lastIndex);
    }
    const span = spanAt(text, at, dialect, escapes());
    return span?.kind === 'comment' ? take(span.end) : '';
  };
  const takeRows = (): NonNullable<ScriptStatement['rows']> => {
    take(after(text, '\n', at));
    const terminator = matchAt(/\n\\\.[ \t\r]*(?:\n|$)/g, text, at - 1);
    const rows = { line, text: take(terminator ? terminator.index + 1 : text.length), isTerminated: !!terminator };
    take(after(text, '\n', at));
    return rows;
  };
  while (at < text.length) {
    if (skip()) continue;
    const command = matchAt(clientCommand[dialect], text, at);
    const oneLine = command ?? (!isPostgres && matchAt(useWithoutDelimiter, text, at));
    const first = line;
    const sql = take(oneLine ? at + oneLine[0].length : statementEnd(text, at, dialect, delimiter, escapes()));
    const head = headOf(sql, dialect, escapes());
    const hasRows = isPostgres && /^\\?COPY /i.test(head) && /\bFROM\s+stdin\b/i.test(sql);
    const statement = { sql, line: first, head, isCommand: !!command, ...(hasRows && { rows: takeRows() }) };
    if (!isDown) yield statement;
  }
}

/** Replaces the matches of a sticky pattern that start outside the strings, quoted names and comments of MySQL text. */
export function replaceCode(sql: string, pattern: RegExp, replacement: string, escapes: boolean): string {
  let [result, copied] = ['', 0];
  for (let at = 0; at < sql.length; ) {
    const found = matchAt(pattern, sql, at)?.[0];
    if (found) {
      result += sql.slice(copied, at) + replacement;
      copied = at + found.length;
    }
    at = found ? copied : (spanAt(sql, at, 'mariadb', escapes)?.end ?? at + 1);
  }
  return result + sql.slice(copied);
}

/** Adds IF EXISTS to a DROP statement. Other text is returned unchanged. */
export function withIfExists(sql: string): string {
  return sql.replace(
    /^DROP\s+(?:(?:MATERIALIZED|FOREIGN|TEMPORARY|PROCEDURAL)\s+)?\w+\b(?!\s+(?:IF|CONCURRENTLY)\b)/i,
    '$& IF EXISTS',
  );
}

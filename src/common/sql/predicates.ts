/** Answers common questions about analyzed SQL. */
import { type Analysis, analyze, analyzeCommand, dialectOf, type RecordedCommand, type Statement } from './analyze.ts';
import { formAt } from './forms.ts';
import { type SqlDialect, stringValue, tokenize } from './tokens.ts';

export const endsTransaction = ({ step }: Statement): boolean =>
  step === 'commit' || step === 'rollback' || step === 'prepare';

/** Returns whether the row count in the response has a meaning. */
export const countsRows = ({ kind, verb }: Statement): boolean =>
  kind === 'query' || kind === 'write' || verb === 'WITH';

/** Returns the first function that acquires or releases an advisory lock. */
export const lockFunctionOf = ({ calls }: Statement): string | undefined =>
  calls.find((name) => /^(pg_(try_)?advisory\w*|get_lock|release_lock)$/.test(name));

/** Returns whether any statement changes the schema, or rebuilds a table as `TRUNCATE` and `VACUUM FULL` do. */
export const changesSchema = (sql: Statement | Analysis): boolean =>
  ('statements' in sql ? sql.statements : [sql]).some(
    ({ kind, words }) => kind === 'schema' || formAt(words, 0, 'postgres').rebuilds,
  );

/** Returns false if the statements only control the transaction or configure the session. */
export const mayWait = ({ statements }: Analysis): boolean =>
  statements.some(({ kind }) => kind !== 'transaction' && kind !== 'session');

const clock =
  /^(NOW|AGE|SYSDATE|(CUR|CURRENT_|UTC_|LOCAL)(DATE|TIME|TIMESTAMP)|(UNIX|CLOCK|STATEMENT|TRANSACTION)_TIMESTAMP)$/;

const measure = /^([+-]|[<>]=?|BETWEEN|INTERVAL|EXTRACT|DATE_PART|(TIME|TIMESTAMP|DATE)_?(DIFF|ADD|SUB))$/;

/** The lowercase names in a schema through which a statement can depend on the time. */
export interface TimeNames {
  /** The views, routines and tables with triggers. Their code may read the server's clock. */
  readonly opaque: ReadonlySet<string>;
  readonly columns: ReadonlySet<string>;
}

const namesIn = (words: readonly string[]): string[] =>
  words.map((word) => word.replace(/^["`]|["`]$/g, '').toLowerCase());

export function mayReturnTime({ words, writes }: Statement, { columns }: TimeNames): boolean {
  const start = writes.length > 0 ? words.indexOf('RETURNING') : 0;
  return start >= 0 && namesIn(words.slice(start)).some((name) => name === '*' || columns.has(name));
}

/**
 * Returns whether a statement reads the time other than to store it as a time, compares or computes with a stored time,
 * or leaves its work to code that may.
 */
export function mayDependOnTime(statement: Statement, { opaque, columns }: TimeNames): boolean {
  const { verb, words, table, calls, tableFunctions } = statement;
  const names = namesIn(words);
  if (tableFunctions.length > 0 || (!table && calls.length > 0 && !lockFunctionOf(statement))) return true;
  if (names.some((name) => opaque.has(name) || name === 'unix_timestamp')) return true;
  const start = verb === 'SELECT' ? 0 : words.findIndex((word) => /^(FROM|WHERE|WHEN|IF)$/.test(word));
  if (start < 0) return false;
  const hasTime = names.slice(start).some((name) => columns.has(name));
  return words.slice(start).some((word) => clock.test(word) || (hasTime && measure.test(word)));
}

export const locksRows = ({ writes, lock }: Statement): boolean => writes.length > 0 || lock !== undefined;

/** Returns whether a statement locks tables explicitly, as `LOCK TABLES` and `FLUSH TABLES WITH READ LOCK` do. */
export const locksTables = ({ verb, words }: Statement): boolean =>
  verb === 'LOCK' || (verb === 'FLUSH' && (words.includes('LOCK') || words.includes('EXPORT')));

/** Names a statement by its command and, if it writes, its table: 'INSERT INTO orders' or 'COMMIT'. */
export function statementPhrase({ verb, writes }: Statement): string {
  const last = writes.at(-1);
  return last ? `${last.action} ${last.table}` : verb;
}

/**
 * Returns whether any statement does what a phrase describes, or undefined if the phrase has neither form:
 * - A command, such as 'commit prepared'. 'commit' covers every kind of commit, including `END` and `XA COMMIT`.
 * - A write, such as 'update account' or 'into orders'. `MERGE` counts as any write, and an upsert also as an update.
 */
export function matchesPhrase({ statements }: Analysis, phrase: string): boolean | undefined {
  const wanted = phrase.toUpperCase().replace(/\s+/g, ' ');
  const named = analyze(wanted.replace(/^INTO /, 'INSERT INTO '), 'postgres');
  const isCommand =
    named.verb === wanted && /query|write|transaction/.test(named.kind) && !named.step?.includes('savepoint');
  if (isCommand || wanted === 'PREPARE') return statements.some(({ verb }) => ` ${verb} `.includes(` ${wanted} `));
  if (named.writes.length === 0 || !statementPhrase(named).toUpperCase().endsWith(wanted)) return undefined;
  const action = wanted.slice(0, wanted.lastIndexOf(' '));
  return statements.some(({ writes, onConflict }) => {
    const upserts = action === 'UPDATE' && onConflict === 'update';
    return writes.some(
      (one) =>
        one.table.toLowerCase() === named.table &&
        (one.action.endsWith(action) || one.action === 'MERGE INTO' || (upserts && one.action === 'INSERT INTO')),
    );
  });
}

/** Returns whether any statement contains the table's name as an identifier. Schemas and case are ignored. */
export function mentionsTable({ statements }: Analysis, table: string): boolean {
  const name = table.slice(table.lastIndexOf('.') + 1).toUpperCase();
  return statements.some(({ words }) => [name, `"${name}"`, `\`${name}\``].some((word) => words.includes(word)));
}

/**
 * Returns the ID of the transaction that a command prepares or resolves. As in the observers' reports, a comma joins the
 * two parts of an XA ID.
 * @param verb Selects among several statements. The default is the last two-phase statement.
 */
export function transactionIdOf(command: RecordedCommand, verb?: string): string | undefined {
  const statement = analyzeCommand(command).statements.findLast(
    (one) => one.isTwoPhase && one.verb === (verb ?? one.verb),
  );
  if (!statement) return undefined;
  const dialect = dialectOf(command.operation);
  const parameters = (command.value as unknown[]).slice(1);
  const parts = tokenize(statement.text, dialect)
    .filter(({ kind, text }) => text === '?' || (kind === 'literal' && /^0x|.['"]$/is.test(text)))
    .slice(0, 2)
    .map(({ text }) => (text === '?' ? String(parameters.shift()) : stringValue(text, dialect)));
  return parts.length > 0 ? parts.filter(Boolean).join(',') : undefined;
}

const mayLock = { postgres: /advisory|\bfor\s|;\s*\S/i, mariadb: /lock|\bfor\s|;\s*\S/i };

/**
 * Returns whether the text is obviously a single SELECT that acquires no lock. It does not analyze the text, because
 * decoders call it even for the traffic that they skip under load.
 */
export const isPlainRead = (sql: string, dialect: SqlDialect): boolean =>
  /^\s*select\b/i.test(sql) && !mayLock[dialect].test(sql);

/** Analyzes only a statement's leading words, because a statement in a dump can have megabytes. */
export const analyzeStart = (sql: string, dialect: SqlDialect = 'postgres'): Statement =>
  analyze(/^\w*\s*\w*/.exec(sql)?.[0] ?? '', dialect);

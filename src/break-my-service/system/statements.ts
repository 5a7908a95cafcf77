/** Classifies an application's commands, and names them in a way that is stable across runs. */

import { isPreparation, isStatement } from '../../common/protocol/command-classification.ts';
import { mask } from '../../common/redaction/credential-patterns.ts';
import { type Analysis, analyze, dialectOf, type Statement as SqlStatement } from '../../common/sql/analyze.ts';
import { lockFunctionOf } from '../../common/sql/predicates.ts';
import { type SqlDialect, withoutLiterals } from '../../common/sql/tokens.ts';
import { commandName } from '../../engine/checkers/core/message-formatting.ts';
import { abbreviateText } from '../../inspector/abbreviate.ts';
import type { DecodedCommand, DecodedReply } from '../../servers/instrumentation/wire/decoder.ts';
import type { Call } from '../calls/call.ts';

export interface Statement {
  /** The command without its literals and generated names. Saved regression tests store it, so it must not change. */
  readonly shape: string;
  /** A short name for messages, such as 'UPDATE orders'. */
  readonly label: string;
  /** A 'setup' command configures or tests a connection. Drivers send such commands at unpredictable times. */
  readonly role: 'setup' | 'begin' | 'read' | 'lock' | 'write' | 'commit' | 'rollback';
  /** The tables, or the key, that the command uses. */
  readonly subjects: readonly string[];
  /** Whether the command can wait indefinitely in an idle system, as BLPOP does. */
  readonly blocks: boolean;
  /** Whether the command can create a table or prepare a transaction. */
  readonly isStructural: boolean;
}

const sqlStatements = new WeakMap<Analysis, Statement>();

/** @param redact masks the credentials in a key. It runs first, because a shortened credential cannot be recognized. */
export function statementOf(
  { operation, key, args }: DecodedCommand,
  redact: (key: string) => string = String,
): Statement {
  if (!isStatement(operation)) return keyCommand(operation, key, redact(key ?? ''));
  const [sql, dialect] = [String(args[0]), dialectOf(operation)];
  const analysis = analyze(sql, dialect);
  const statement = sqlStatements.get(analysis) ?? { shape: storedShape(sql, dialect), ...classify(analysis) };
  sqlStatements.set(analysis, statement);
  return statement;
}

/** Matches a path segment that is probably an ID. A version, such as 'v1', and a word, such as 'oauth2', are not. */
const generatedSegment = /^(?!v\d$|oauth2$).*\d|[a-f]{8}|(?:[A-Z][^A-Z]*){6}/;

/** The subject of a call is its path, with '*' in place of IDs. */
export function callStatement(
  { method, path }: Pick<Call, 'method' | 'path'>,
  redact: (path: string) => string,
): Statement {
  const segments = redact(path.split('?', 1)[0] ?? '')
    .replaceAll(mask, '0')
    .split('/');
  const route = segments.map((one) => (one.length > 64 || generatedSegment.test(one) ? '*' : one)).join('/');
  const shape = `${method} ${route}`;
  const role = /^(GET|HEAD|OPTIONS)$/.test(method) ? 'read' : 'write';
  return { shape, label: abbreviateText(shape, 60), role, subjects: [route], blocks: false, isStructural: false };
}

/** Returns a key's first segment, because later segments often contain random IDs. */
export function keyFamily(key = ''): string {
  const family = /^\/?[^:/]*/.exec(key)?.[0] ?? '';
  return family.length > 20 ? '*' : family.replace(/[a-z]*\d.*/is, '*');
}

const keyReads =
  /\.([mh]?get|hmget|hgetall|h?exists|p?ttl|type|h?keys|hvals|[hsz]?scan|(str|[hlx])len|[sz]card|sm?ismember|smembers|lindex|lpos|[lxz](rev)?range(byscore|bylex)?|z(score|count|rank)|xread|xpending|xinfo|watch|children|sync)$/;

function keyCommand(operation: string, key: string | undefined, redacted: string): Statement {
  // Drivers switch between EVAL and EVALSHA depending on what a connection has sent before.
  const name = commandName(operation).replace('EVALSHA', 'EVAL');
  const isSetup = isPreparation(operation) || /UNSUBSCRIBE|UNWATCH|CONFIG|MULTI|DISCARD/.test(name);
  // A credential counts as a generated name.
  const family = keyFamily(key) === '*' ? '*' : keyFamily(redacted.replaceAll(mask, '0'));
  return {
    shape: `${name} ${family}`.trim(),
    label:
      `${name} ${abbreviateText(redacted.replace(/[\da-f-]{16,}|(?=[\w-]{0,40}[A-Z\d])[\w-]{22,}/g, '*'), 40)}`.trim(),
    role: isSetup && operation !== 'zookeeper.multi' ? 'setup' : keyReads.test(operation) ? 'read' : 'write',
    subjects: key === undefined ? [] : [key],
    blocks: /^(B[LRZ]|XREAD)/.test(name),
    isStructural: false,
  };
}

const harmlessFunction =
  /^(now|version|database|current_\w+|set_config|cast|convert_tz|last_insert_id|lastval|currval)$/i;

/** Does not depend on the analyzer's results, so that correcting them cannot break a saved test. */
function storedShape(sql: string, dialect: SqlDialect): string {
  const parts = withoutLiterals(sql, dialect).match(/(?:"[^"]*"|`[^`]*`|[^;])+/g) ?? [];
  // Comments become placeholders, and lists vary in length.
  return parts
    .flatMap((part) => part.trim() || [])
    .join('; ')
    .replace(/\d+/g, '?')
    .replace(/\$?\?(?:[\s,]+\$?\?)*/g, '?')
    .replace(/\s+/g, ' ')
    .replace(/\b(XA \w+|EXECUTE) .*/i, '$1');
}

function classify({ statements }: Analysis): Omit<Statement, 'shape'> {
  const roles = statements.map(sqlRole);
  const role =
    (['write', 'commit', 'rollback', 'lock', 'read', 'begin'] as const).find((one) => roles.includes(one)) ?? 'setup';
  const verb = statements[roles.indexOf(role)]?.verb ?? '';
  const writes = statements.flatMap((one) => one.writes);
  const reads = statements.flatMap((one) =>
    ['schema', 'lock', 'other'].includes(one.kind) ? [] : [...one.reads, ...one.tableFunctions],
  );
  const write = writes.at(-1);
  const object = statements.map(lockFunctionOf).find(Boolean) ?? (reads[0] && `FROM ${reads[0]}`);
  return {
    label: write ? `${write.action} ${write.table}` : `${verb} ${object ?? ''}`.trim(),
    role,
    subjects: [...new Set([...writes.map(({ table }) => table), ...reads])],
    blocks: statements.some(({ calls }) =>
      calls.some((name) => /^(pg_advisory_lock|get_lock|(pg_)?sleep)$/.test(name)),
    ),
    isStructural: statements.some((one) => one.kind === 'schema' || one.verb === 'DO' || one.verb.includes('PREPARE')),
  };
}

/** 'setup' and 'begin' commands have no injection points, so moving a form to these roles breaks saved tests. */
function sqlRole(statement: SqlStatement): Statement['role'] {
  const { verb, kind, step, words } = statement;
  if (kind === 'session' || !verb) return 'setup';
  if (step && !statement.isTwoPhase)
    return step === 'begin' || step === 'commit' || step === 'rollback' ? step : 'setup';
  if (statement.writes.length > 0 || (verb !== 'SELECT' && kind !== 'lock' && kind !== 'cursor')) return 'write';
  if (statement.readsCatalog || statement.calls.includes('pg_advisory_unlock_all')) return 'setup';
  if (kind === 'lock' || statement.lock || lockFunctionOf(statement)) return 'lock';
  // A stored function can write.
  if (statement.tableFunctions.length > 0) return 'write';
  if (words.includes('FROM') || verb === 'FETCH') return 'read';
  return words.some((word, at) => word === '(' && !harmlessFunction.test(words[at - 1] ?? '')) ? 'write' : 'setup';
}

/** Returns whether a reply has no data, like the reply to a poll that found no work. */
export function isEmptyReply({ value }: DecodedReply): boolean {
  const isEmpty = (one: unknown): boolean => {
    if (Array.isArray(one)) return one.every(isEmpty);
    return typeof one === 'object' && one !== null ? 'rowCount' in one && !one.rowCount : !one || one === '0-0';
  };
  return isEmpty(value);
}

/** Classifies an application's commands, and names them in a way that is stable across runs. */

import { commandRole, hasTrait } from '../../../common/commands/traits.ts';
import { mask } from '../../../common/redaction/credential-patterns.ts';
import { withoutCredentials } from '../../../common/redaction/http-credentials.ts';
import { routeOf } from '../../../common/redaction/routes.ts';
import { type Analysis, analyze, dialectOf, isStatement } from '../../../common/sql/analyze.ts';
import { lockFunctionOf } from '../../../common/sql/predicates.ts';
import { type Role, sqlRole, statementRole } from '../../../common/sql/roles.ts';
import { type SqlDialect, withoutLiterals } from '../../../common/sql/tokens.ts';
import { commandName } from '../../../common/verdicts/display-names.ts';
import { abbreviateText } from '../../../inspector/abbreviate.ts';
import type { DecodedCommand, DecodedReply } from '../../../servers/instrumentation/wire/decoder.ts';
import type { Call } from './call.ts';

export interface Statement {
  /** The command without its literals and generated names. Saved regression tests store it, so it must not change. */
  readonly shape: string;
  /** A short name for messages, such as 'UPDATE orders'. */
  readonly label: string;
  /** A 'setup' command configures or tests a connection. Drivers send such commands at unpredictable times. */
  readonly role: Role;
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

/** The subject of a call is its path, with '*' in place of IDs. */
export function callStatement(
  { method, path }: Pick<Call, 'method' | 'path'>,
  redact: (path: string) => string,
): Statement {
  const route = routeOf(redact(path.split('?', 1)[0] ?? ''));
  const shape = `${method} ${route}`;
  const role = /^(GET|HEAD|OPTIONS)$/.test(method) ? 'read' : 'write';
  return { shape, label: abbreviateText(shape, 60), role, subjects: [route], blocks: false, isStructural: false };
}

export function callCommand(
  call: Call,
  redact: (path: string) => string,
): Pick<DecodedCommand, 'operation' | 'args'> & { statement: Statement; call: Call } {
  const { path, body, idempotencyKey } = call;
  const statement = callStatement(call, redact);
  const args = [withoutCredentials(path), withoutCredentials(body), ...(idempotencyKey ? [idempotencyKey] : [])];
  return { operation: `call ${statement.label}`, args, statement, call };
}

/** Returns a key's first segment, because later segments often contain random IDs. */
export function keyFamily(key = ''): string {
  const family = /^\/?[^:/]*/.exec(key)?.[0] ?? '';
  return family.length > 20 ? '*' : family.replace(/[a-z]*\d.*/is, '*');
}

function keyCommand(operation: string, key: string | undefined, redacted: string): Statement {
  // Drivers switch between EVAL and EVALSHA depending on what a connection has sent before.
  const name = commandName(operation).replace('EVALSHA', 'EVAL');
  // A credential counts as a generated name.
  const family = keyFamily(key) === '*' ? '*' : keyFamily(redacted.replaceAll(mask, '0'));
  return {
    shape: `${name} ${family}`.trim(),
    label:
      `${name} ${abbreviateText(redacted.replace(/[\da-f-]{16,}|(?=[\w-]{0,40}[A-Z\d])[\w-]{22,}/g, '*'), 40)}`.trim(),
    role: commandRole(operation),
    subjects: key === undefined ? [] : [key],
    blocks: hasTrait(operation, 'blocks'),
    isStructural: false,
  };
}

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

function classify(analysis: Analysis): Omit<Statement, 'shape'> {
  const { statements } = analysis;
  const role = sqlRole(analysis);
  const verb = statements.find((one) => statementRole(one) === role)?.verb ?? '';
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

/** Returns whether a reply has no data, like the reply to a poll that found no work. */
export function isEmptyReply({ value }: DecodedReply): boolean {
  const isEmpty = (one: unknown): boolean => {
    if (Array.isArray(one)) return one.every(isEmpty);
    return typeof one === 'object' && one !== null ? 'rowCount' in one && !one.rowCount : !one || one === '0-0';
  };
  return isEmpty(value);
}

/** Classifies an application's commands, and names them in a way that is stable across runs. */

import { isPreparation, isStatement } from '../../common/protocol/command-classification.ts';
import { dialectOf, statementsOf, writesIn } from '../../common/protocol/sql-statements.ts';
import { mask } from '../../common/redaction/credential-patterns.ts';
import { commandName } from '../../engine/checkers/core/message-formatting.ts';
import { abbreviateText } from '../../inspector/abbreviate.ts';
import { BoundedMap } from '../../inspector/locks/bounded-map.ts';
import type { DecodedCommand, DecodedReply } from '../../servers/instrumentation/wire/decoder.ts';

export interface Statement {
  /** The command without its literals and generated names. */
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

const sqlStatements = new BoundedMap<string, Statement>(2000);
const maxCachedLength = 10_000;

/** @param redact masks the credentials in a key. It runs first, because a shortened credential cannot be recognized. */
export function statementOf(
  { operation, key, args }: DecodedCommand,
  redact: (key: string) => string = String,
): Statement {
  if (!isStatement(operation)) return keyCommand(operation, key, redact(key ?? ''));
  const sql = String(args[0]);
  const known = sqlStatements.get(operation + sql);
  if (known) return known;
  const statement = sqlStatement(operation, sql);
  if (sql.length <= maxCachedLength) sqlStatements.set(operation + sql, statement);
  return statement;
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

const readTable = /\b(?:from|join)\s+(?:["`]?[\p{L}\w]+["`]?\.)*["`]?([\p{L}\w]+)/giu;
const lockFunction = /\b(pg_\w*advisory\w*|get_lock|release_lock)\s*\(/i;
const harmlessCall =
  /\b(now|version|database|current_\w+|set_config|cast|convert_tz|last_insert_id|lastval|currval)\s*\(/gi;

function sqlStatement(operation: string, sql: string): Statement {
  const parts = statementsOf(sql, dialectOf(operation));
  const text = parts.map(({ shape }) => shape).join('; ');
  const roles = parts.map(({ verb, shape }) => sqlRole(verb, shape));
  const role =
    (['write', 'commit', 'rollback', 'lock', 'read', 'begin'] as const).find((one) => roles.includes(one)) ?? 'setup';
  const verb = parts[roles.indexOf(role)]?.verb ?? '';
  const writes = writesIn(text);
  const reads = Array.from(text.matchAll(readTable), ([, table = '']) => table);
  const write = writes.at(-1);
  const object = lockFunction.exec(text)?.[1] ?? (reads[0] && `FROM ${reads[0]}`);
  return {
    // Comments become placeholders, and lists vary in length.
    shape: text
      .replace(/\d+/g, '?')
      .replace(/\$?\?(?:[\s,]+\$?\?)*/g, '?')
      .replace(/\s+/g, ' ')
      .replace(/\b(XA \w+|EXECUTE) .*/i, '$1'),
    label: write ? `${write.action} ${write.table}` : `${verb} ${object ?? ''}`.trim(),
    role,
    subjects: [...new Set([...writes.map(({ table }) => table), ...reads])],
    blocks: /\b(pg_advisory_lock|get_lock|(pg_)?sleep)\s*\(/i.test(text),
    isStructural: parts.some((part) => /CREATE|DROP|ALTER|PREPARE|DO/.test(part.verb)),
  };
}

function sqlRole(verb: string, shape: string): Statement['role'] {
  if (/^(BEGIN|XA START|XA BEGIN)$/.test(verb)) return 'begin';
  if (verb === 'COMMIT') return 'commit';
  if (verb === 'ROLLBACK') return /\bto\b/i.test(shape) ? 'setup' : 'rollback';
  if (/^(SET|RESET|SHOW|USE|DISCARD|DEALLOCATE|PREPARE|CLOSE|(UN)?LISTEN|SAVEPOINT|RELEASE|DESCRIBE|)$/.test(verb))
    return 'setup';
  if (writesIn(shape).length > 0 || !/^(SELECT|LOCK|UNLOCK|FETCH|DECLARE)$/.test(verb)) return 'write';
  if (/advisory_unlock_all|\b(?:from|join)\s+["`]?(pg_|information_schema)/i.test(shape)) return 'setup';
  if (verb.endsWith('LOCK') || lockFunction.test(shape) || /\bfor\s+(update|share|no|key)\b|\block\s+in\b/i.test(shape))
    return 'lock';
  if (/\bfrom\s+[\w."]+\s*\(/i.test(shape)) return 'write';
  if (/\bfrom\b/i.test(shape) || verb === 'FETCH') return 'read';
  // A stored function can write.
  return shape.replace(harmlessCall, '').includes('(') ? 'write' : 'setup';
}

/** Returns whether a reply has no data, like the reply to a poll that found no work. */
export function isEmptyReply({ value }: DecodedReply): boolean {
  const isEmpty = (one: unknown): boolean => {
    if (Array.isArray(one)) return one.every(isEmpty);
    return typeof one === 'object' && one !== null ? 'rowCount' in one && !one.rowCount : !one || one === '0-0';
  };
  return isEmpty(value);
}

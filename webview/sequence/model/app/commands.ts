/** Describes a command from its text and response alone, because a service's history has no state changes. */

import { commandRole, hasTrait } from '../../../../src/common/commands/traits.ts';
import { isZnodeCommand } from '../../../../src/common/run-model/command-classification.ts';
import { argumentsOf, asRow, fieldOf } from '../../../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../../../src/common/run-model/model-types.ts';
import { rowCountOf, type SqlCommand, sqlOf } from '../../../../src/common/run-model/sql-commands.ts';
import { countsRows } from '../../../../src/common/sql/predicates.ts';
import { sqlRole } from '../../../../src/common/sql/roles.ts';
import { filledTokens } from '../../../../src/common/sql/values.ts';
import { type Text, text } from '../../../../src/common/text/text.ts';
import { commandName, truncate } from '../../../model/format.ts';
import { httpCallOf } from '../../../model/http-calls.ts';
import { commandsInScript } from '../command-labels.ts';
import { phrase, reasonText, rowCount, verbatim } from '../phrases.ts';
import { fieldsText, httpResponseText, valueText } from './values.ts';

export interface AppCommand {
  readonly label: Text;
  readonly reply: Text | undefined;
  /** 'begin' and 'end' are the boundaries of a transaction. */
  readonly kind: 'setup' | 'begin' | 'end' | 'read' | 'write' | 'lock' | 'call' | 'message';
  /** The tables or keys that the command accesses. */
  readonly subjects: readonly string[];
  /** Whether the command is known to have changed nothing. */
  readonly isIdle: boolean;
}

const maxStatementLength = 100;
const lockingClause = /\b(?:for (?:no key |key )?(?:update|share)|lock in share mode)\b.{0,30}$/i;
const transactionKinds = new Map<string, AppCommand['kind']>([
  ['redis.multi', 'begin'],
  ['redis.discard', 'end'],
]);

/** Returns a statement on one line with its parameters, without identifier quotes and the table names before columns. */
function plainSql(command: RunOperation): string {
  return filledTokens({ operation: command.name, args: argumentsOf(command).flat() }, (value) => valueText(value, 24))
    .join('')
    .replace(/('[^']*')|["`]?\b[a-z_]\w*["`]?\.(?=["`a-z_*])|["`]/gi, '$1')
    .replace(/\s+/g, ' ')
    .trim();
}

/** Returns the columns that a statement updates. */
export function updatedColumns(command: RunOperation): string[] {
  const assignments = sqlOf(command)?.writes.length ? / set (.*?)(?: where |$)/i.exec(plainSql(command))?.[1] : '';
  return assignments?.match(/\b\w+(?= ?=)/g) ?? [];
}

/** @param updated the columns that the run updates, which are the most useful part of a query's result */
export function describeCommand(command: RunOperation, updated: ReadonlySet<string>): AppCommand {
  const call = httpCallOf(command);
  if (call) {
    const label = phrase(valueText(call.requestLine, 60), valueText(call.body));
    return { label, reply: verbatim(httpResponseText(command.reply)), kind: 'call', subjects: [], isIdle: false };
  }
  const sql = sqlOf(command);
  const described = sql ? describeSql(command, sql, updated) : describeKeyCommand(command);
  const { outcome, error = '' } = command;
  if (outcome === 'ok') return described;
  const reason = reasonText(error);
  return { ...described, reply: outcome !== 'fail' ? undefined : reason.en ? reason : verbatim(valueText(error, 60)) };
}

function describeSql(command: RunOperation, sql: SqlCommand, updated: ReadonlySet<string>): AppCommand {
  const read = sql.statements.flatMap(({ reads, tableFunctions }) => [...reads, ...tableFunctions]);
  const subjects = [...sql.writes.map(({ table }) => table), ...read].map((table) => table.toLowerCase());
  const kind = sqlKind(sql);
  const rows = asRow(command.reply)?.['rows'];
  const count = Number(fieldOf(command.reply, 'rowCount'));
  const only = count === 1 && sql.verb !== 'INSERT' && Array.isArray(rows) ? fieldsText(rows[0], updated) : '';
  // The row count of a procedure call says nothing about its writes.
  const foundNothing = rowCountOf(command) === 0 && (sql.writes.length > 0 || countsRows(sql));
  const wrote = kind === 'write' && command.outcome === 'ok' && !foundNothing;
  return {
    label: verbatim(shortened(plainSql(command))),
    reply: only ? verbatim(only) : subjects.length > 0 ? rowCount(count) : undefined,
    kind,
    subjects,
    isIdle: command.outcome !== 'info' && !wrote && !(kind === 'lock' && subjects.length > 0 && count > 0),
  };
}

/** The diagram also shows the steps of two-phase commit, savepoint rollbacks and the end of autocommit as boundaries. */
function sqlKind(sql: SqlCommand): AppCommand['kind'] {
  const role = sqlRole(sql);
  if (role === 'commit' || role === 'rollback') return 'end';
  if (sql.writes.length === 0 && (sql.ends || sql.steps.includes('rollback-to-savepoint'))) return 'end';
  return role === 'setup' && sql.steps.includes('begin') ? 'begin' : role;
}

/** A long statement loses its column list first, and never its locking clause. */
function shortened(statement: string): string {
  const short = statement
    .replace(/^(select) (?:(?! from ).){31,}( from )/i, '$1 …$2')
    .replace(/^(insert into \S+) ?\([^()]*\) ?(?=values)/i, '$1 ')
    .replace(/ returning [^']*$/i, '');
  const clause = lockingClause.exec(short)?.[0] ?? '';
  return `${truncate(short.slice(0, short.length - clause.length).trim(), maxStatementLength)} ${clause}`.trim();
}

function describeKeyCommand(command: RunOperation): AppCommand {
  const { name, key, reply, outcome, error } = command;
  const all = argumentsOf(command);
  const isScript = hasTrait(name, 'script');
  const args = (isScript ? all.slice(2) : all).filter((one) => one !== '');
  const script = isScript ? commandsInScript(all[0]).join(', ') : '';
  const isConditional = hasTrait(name, 'claims') || args.some((one) => /^nx$/i.test(String(one)));
  const isLock = isConditional || isScript || (isZnodeCommand(name) && /ephemeral/i.test(args.join()));
  const role = error?.includes('NOSCRIPT') ? 'setup' : commandRole(name);
  const kind = transactionKinds.get(name) ?? (role === 'write' && isLock ? 'lock' : role);
  const isEmpty = !isZnodeCommand(name) && (reply === null || reply === 0 || valueText(reply) === '[]');
  const nil = isZnodeCommand(name) ? (kind === 'read' ? text('no node', '节点不存在') : undefined) : verbatim('nil');
  return {
    label: phrase(
      commandName(name),
      script && `(${truncate(script, 40)})`,
      truncate(args.map((one) => valueText(one)).join(' '), 70),
    ),
    reply:
      isConditional && isEmpty
        ? text('already exists', '已存在')
        : reply === null || reply === undefined
          ? nil
          : verbatim(valueText(reply, 60)),
    kind,
    subjects: [key ?? args[0]].filter((one) => typeof one === 'string'),
    isIdle: role !== 'write' || outcome === 'fail' || isEmpty,
  };
}

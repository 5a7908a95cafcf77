/** Decides which SQL statements get a row, and labels them. */

import { asRow, fieldOf, parseRow } from '../../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../../src/common/run-model/model-types.ts';
import { type SqlCommand, sqlOf, wroteRows } from '../../../src/common/run-model/sql-commands.ts';
import { isAborted } from '../../../src/common/run-model/sql-transactions.ts';
import { isDatabase } from '../../../src/common/servers/server-kinds.ts';
import { type Text, text } from '../../../src/common/text/text.ts';
import { statementLabel } from '../../model/format.ts';
import { formatAmounts } from '../../model/money.ts';
import { isBackground } from './call-rows.ts';
import type { CommandLabel } from './command-labels.ts';
import { weights } from './draft-row.ts';
import { phrase, responseText, rowCount, scalarText, verbatim } from './phrases.ts';
import type { RunIndex } from './run-index.ts';

/** Returns whether a command changes the schema or terminates a session. */
export function isAdministrative(command: RunOperation): boolean {
  const { verb = '', calls = [] } = sqlOf(command) ?? {};
  return ['ALTER', 'DROP', 'KILL'].includes(verb) || calls.includes('pg_terminate_backend');
}

export function sqlLabel(run: RunIndex, command: RunOperation, sql: SqlCommand): CommandLabel {
  const transaction = run.model.transactionOf(command);
  const { process, service = '', outcome, op } = command;
  const statements = transaction?.statements ?? [];
  const isShared = run.columns.of(service, process) !== process;
  const isInCall = run.model.parentOf(command)?.parent !== undefined;
  if (sql.ends) {
    const requestId = run.requests.of(transaction?.prepare?.op ?? op);
    // The response to a call already tells that the callee gave up.
    const isImplied = sql.ends === 'rollback' && isInCall && !isShared;
    const hasEffect = !isImplied && statements.some((one) => wroteRows(one) || isAdministrative(one));
    return {
      label: phrase(sql.verb, requestId),
      requestId,
      reply:
        transaction && isAborted(transaction) && sql.ends !== 'rollback' ? text('rolled back', '已回滚') : undefined,
      weight: sql.isTwoPhase
        ? weights[sql.ends === 'prepare' ? 'vote' : 'decision']
        : hasEffect
          ? weights.bookkeeping
          : undefined,
      ignoresErrors: sql.ends === 'rollback',
    };
  }
  const label = sql.verb === 'KILL' ? text('KILL a connection', 'KILL 连接') : verbatim(statementLabel(sql));
  if (isAdministrative(command)) return { label, weight: transaction ? weights.bookkeeping : weights.message };
  const isPolling = isBackground(run.model.parentOf(command));
  if (wroteRows(command)) {
    if (!transaction && run.model.transactionBeside(command))
      return { label: phrase(label, text('(outside the transaction)', '（在事务之外）')) };
    if (!transaction)
      return {
        label,
        reply: run.isCited(command) ? resultText(run, command, true) : undefined,
        weight: isPolling ? undefined : weights.detail,
      };
    // The commit represents a transaction's writes, unless a fault separates them.
    const end = transaction.prepare ?? statements.findLast((one) => sqlOf(one)?.ends);
    const isInterrupted = run.model.faults.some(
      ({ target, from }) => target === process && from > command.from && from < (end?.from ?? Infinity),
    );
    return {
      label: phrase(label, text('(uncommitted)', '（未提交）')),
      weight: isInterrupted && statements.findLast(wroteRows) === command ? weights.message : undefined,
    };
  }

  const isRead = sql.kind === 'query' && sql.writes.length === 0;
  const isQuery = isRead && (sql.verb !== 'SELECT' || sql.table !== undefined || sql.calls.length > 0);
  // Queries that only serve a call or a recovery scan are implied by the rows around them.
  const isCoordinator =
    run.columns.targetsOf(process).filter((to) => isDatabase(run.model.service(to)?.kind)).length > 1;
  const isLookup = isQuery && (isCoordinator || (isInCall && run.requests.of(op) === ''));
  const isShown = !isPolling && !isLookup && isShared && (isQuery || (outcome === 'ok' && sql.writes.length > 0));
  const reply = isRead
    ? resultText(run, command, false)
    : sql.writes.length > 0
      ? text('no rows changed', '未改动任何行')
      : undefined;
  return { label, reply, weight: isShown ? weights.detail : undefined, ignoresErrors: sql.verb === 'DO' };
}

/** Describes a result by its only row or, unless `rowOnly` is set, by its size. */
function resultText({ model }: RunIndex, { reply }: RunOperation, rowOnly: boolean): Text | undefined {
  const rows = asRow(reply)?.['rows'];
  if (!Array.isArray(rows)) return undefined;
  const xid = rows.length === 1 && 'gtrid_length' in (asRow(rows[0]) ?? {}) && scalarText(fieldOf(rows[0], 'data'));
  if (xid) return verbatim(xid);
  const count = Number(fieldOf(reply, 'rowCount')) || rows.length;
  // A history stores a row with nested values as JSON text.
  const shown = (row: unknown): unknown =>
    formatAmounts((typeof row === 'string' && parseRow(row)) || row, model.annotations.money ?? []);
  // In step mode, the next move depends on the values that were read.
  if (model.position && count > 1 && count === rows.length) {
    const tuples = rows.map((one) => Object.values(asRow(shown(one)) ?? { one }).map(scalarText));
    const listed =
      tuples.flat().every(Boolean) && scalarText(tuples.map((values) => `(${values.join(', ')})`).join(' '));
    if (listed) return verbatim(listed);
  }
  const only = count === 1 && Object.keys(asRow(rows[0]) ?? {}).length <= 3 ? responseText(shown(rows[0])) : undefined;
  return only?.en ? only : rowOnly ? undefined : rowCount(count);
}

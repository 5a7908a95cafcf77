/** Decides which SQL statements get a row, and labels them. */

import { isDatabase } from '../../../src/common/protocol/server-kinds.ts';
import { type Text, text } from '../../../src/common/protocol/text.ts';
import { asRow, fieldOf, parseRow } from '../../model/json-rows.ts';
import { formatAmounts } from '../../model/money.ts';
import { isWrite, type ParsedSql, sqlOf } from '../../model/parsed-sql.ts';
import type { Operation } from '../../model/run-types.ts';
import { isAborted, type Transaction } from '../../model/sql-transactions.ts';
import { isBackground } from './call-rows.ts';
import type { CommandLabel } from './command-labels.ts';
import { weights } from './draft-row.ts';
import { phrase, responseText, rowCount, scalarText, verbatim } from './phrases.ts';
import type { RunIndex } from './run-index.ts';

/** @param hasCommitted whether the statement is known to have committed a change */
export function sqlLabel(
  run: RunIndex,
  command: Operation,
  sql: ParsedSql,
  transaction: Transaction | undefined,
  hasCommitted: boolean,
): CommandLabel {
  const { process, service = '', outcome, op } = command;
  const statements = transaction?.statements ?? [];
  const isShared = run.columns.of(service, process) !== process;
  const isInCall = run.parentOf(command)?.parent !== undefined;
  if (sql.ends) {
    const requestId = run.requests.of(transaction?.prepare?.op ?? op);
    // The response to a call already tells that the callee gave up.
    const isImplied = sql.ends === 'rollback' && isInCall && !isShared;
    const hasEffect = !isImplied && statements.some((one) => isWrite(one) || sqlOf(one)?.isAdministrative);
    return {
      label: phrase(sql.label, requestId),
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
  const label = sql.label === 'KILL' ? text('KILL a connection', 'KILL 连接') : verbatim(sql.label);
  if (sql.isAdministrative) return { label, weight: transaction ? weights.bookkeeping : weights.message };
  const isPolling = isBackground(run.parentOf(command));
  if (isWrite(command)) {
    if (!transaction)
      return {
        label,
        reply: run.isCited(command) ? resultText(run, command, true) : undefined,
        weight: isPolling ? undefined : weights.detail,
      };
    if (hasCommitted)
      return { label: phrase(label, transaction.begun === 1 && text('(outside the transaction)', '（在事务之外）')) };
    // The commit represents a transaction's writes, unless a fault separates them.
    const end = transaction.prepare ?? statements.findLast((one) => sqlOf(one)?.ends);
    const isInterrupted = run.model.faults.some(
      ({ target, from }) => target === process && from > command.from && from < (end?.from ?? Infinity),
    );
    return {
      label: phrase(label, text('(uncommitted)', '（未提交）')),
      weight: isInterrupted && statements.findLast(isWrite) === command ? weights.message : undefined,
    };
  }

  const isQuery = /^(SELECT [a-z]|XA RECOVER)/.test(sql.label);
  // Queries that only serve a call or a recovery scan are implied by the rows around them.
  const isCoordinator =
    run.columns.targetsOf(process).filter((to) => isDatabase(run.model.service(to)?.kind)).length > 1;
  const isLookup = isQuery && (isCoordinator || (isInCall && run.requests.of(op) === ''));
  const isShown = !isPolling && !isLookup && isShared && (isQuery || (outcome === 'ok' && sql.writes.length > 0));
  const reply =
    isQuery || sql.label.startsWith('SELECT')
      ? resultText(run, command, false)
      : sql.writes.length > 0
        ? text('no rows changed', '未改动任何行')
        : undefined;
  return { label, reply, weight: isShown ? weights.detail : undefined, ignoresErrors: sql.label === 'DO' };
}

/** Describes a result by its only row or, unless `rowOnly` is set, by its size. */
function resultText({ model }: RunIndex, { reply }: Operation, rowOnly: boolean): Text | undefined {
  const rows = asRow(reply)?.['rows'];
  if (!Array.isArray(rows)) return undefined;
  const xid = rows.length === 1 && 'gtrid_length' in (asRow(rows[0]) ?? {}) && scalarText(fieldOf(rows[0], 'data'));
  if (xid) return verbatim(xid);
  const count = Number(fieldOf(reply, 'rowCount')) || rows.length;
  // A history stores a row with nested values as JSON text.
  const row = (typeof rows[0] === 'string' && parseRow(rows[0])) || rows[0];
  const only =
    count === 1 && Object.keys(asRow(rows[0]) ?? {}).length <= 3
      ? responseText(formatAmounts(row, model.annotations.money ?? []))
      : undefined;
  return only?.en ? only : rowOnly ? undefined : rowCount(count);
}

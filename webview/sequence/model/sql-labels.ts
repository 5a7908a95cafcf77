/** Decides which SQL statements get a row, and labels them. */
import { type Text, text } from '../../../src/protocol/text.ts';
import { asRow, fieldOf } from '../../model/json-rows.ts';
import type { Operation } from '../../model/run-types.ts';
import { isBackground } from './call-rows.ts';
import type { CommandLabel } from './command-labels.ts';
import { weights } from './draft-row.ts';
import { phrase, responseText, rowCount, verbatim } from './phrases.ts';
import type { RunIndex } from './run-index.ts';
import { type ParsedSql, sqlOf, type Transaction } from './sql-transactions.ts';

const isWrite = (statement: Operation): boolean =>
  statement.outcome === 'ok' && !!sqlOf(statement)?.tables.length && fieldOf(statement.reply, 'rowCount') !== '0';

export function sqlLabel(
  run: RunIndex,
  command: Operation,
  sql: ParsedSql,
  transaction: Transaction | undefined,
): CommandLabel {
  const { process, service = '', outcome, op } = command;
  const statements = transaction?.statements ?? [];
  if (sql.ends) {
    const requestId = run.requestIdOf(transaction?.prepare?.op ?? op);
    // Postgres reports no error if a transaction that has already failed is committed or prepared.
    const wasAborted =
      command.name === 'postgres.query' &&
      statements.some((one) => one.outcome === 'fail' && !sqlOf(one)?.ends) &&
      !statements.some((one) => sqlOf(one)?.label === 'SAVEPOINT');
    const hasEffect = statements.some((one) => isWrite(one) || sqlOf(one)?.isAdministrative);
    return {
      label: phrase(sql.label, requestId),
      requestId,
      reply: wasAborted && sql.ends !== 'rollback' ? text('rolled back', '已回滚') : undefined,
      weight:
        sql.gid !== undefined
          ? weights.vote - (sql.ends === 'prepare' ? 0 : 1)
          : hasEffect
            ? weights.bookkeeping
            : undefined,
      ignoresErrors: sql.ends === 'rollback',
    };
  }
  const label = verbatim(sql.label);
  if (sql.isAdministrative) return { label, weight: transaction ? weights.bookkeeping : weights.message };
  const isPolling = isBackground(run.parentOf(command));
  if (isWrite(command)) {
    if (!transaction)
      return {
        label,
        reply: sql.tables.length > 0 && run.isCited(command) ? resultText(command, true) : undefined,
        weight: isPolling ? undefined : weights.detail,
      };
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
  const isShared = run.columns.of(service, process) !== process;
  const isQuery = /^(SELECT [a-z]|XA RECOVER)/.test(sql.label);
  const isShown = !isPolling && isShared && (isQuery || (outcome === 'ok' && sql.tables.length > 0));
  const reply =
    isQuery || sql.label.startsWith('SELECT')
      ? resultText(command, false)
      : sql.tables.length > 0
        ? text('no rows changed', '未改动任何行')
        : undefined;
  return { label, reply, weight: isShown ? weights.detail : undefined };
}

/** Describes a result by its only row or, unless `rowOnly` is set, by its size. */
function resultText({ reply }: Operation, rowOnly: boolean): Text | undefined {
  const rows = asRow(reply)?.['rows'];
  if (!Array.isArray(rows)) return undefined;
  const count = Number(fieldOf(reply, 'rowCount')) || rows.length;
  const only = count === 1 && Object.keys(asRow(rows[0]) ?? {}).length <= 3 ? responseText(rows[0]) : undefined;
  return only?.en ? only : rowOnly ? undefined : rowCount(count);
}

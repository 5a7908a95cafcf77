/** Aligns the statements that one schedule sent to each database. */

import type { SideBySide } from '../../common/protocol/run-summary.ts';
import { parseRow } from '../../common/run-model/json-rows.ts';
import type { RunOperation } from '../../common/run-model/model-types.ts';
import { rowCountOf, sqlOf } from '../../common/run-model/sql-commands.ts';
import { counted, type Text, text } from '../../common/text/text.ts';
import { conflictOf } from '../../engine/checkers/core/conflicts.ts';
import type { Anomaly } from './anomalies.ts';
import { type Bank, blockerOf } from './bank-history.ts';

type Result = SideBySide['rows'][number]['results'][number];

const maxRows = 40;
const literal = (value: string): Text => text(value, value);

/** Returns undefined if the table would be too long to read. */
export function sideBySide(
  banks: readonly Bank[],
  anomalies: readonly (Anomaly | undefined)[],
): SideBySide | undefined {
  const sent = banks.map(statementsOf);
  // A wait changes the order. The rows follow the last database, which waits most, and the others are fitted in.
  const order: (readonly [key: string, command: RunOperation])[] = [];
  for (const statements of sent.toReversed()) {
    let next = 0;
    for (const entry of statements) {
      const known = order.findIndex(([key]) => key === entry[0]);
      if (known < 0) order.splice(next++, 0, entry);
      else next = Math.max(next, known + 1);
    }
  }
  if (order.length > maxRows) return undefined;
  const rows = order.map(([key, command], row) => ({
    process: command.process,
    statement: literal(sqlText(command)),
    results: banks.map((bank, i) => {
      const own = sent[i]?.get(key);
      const result = resultOf(bank, own, anomalies[i]);
      const isEarly = own && order.slice(0, row).some(([above]) => (sent[i]?.get(above)?.from ?? 0) > own.from);
      return isEarly
        ? { ...result, text: text(`${result.text.en} (ran earlier)`, `${result.text['zh-cn']}（更早执行）`) }
        : result;
    }),
  }));
  const results = banks.map(
    ({ balances }): Result => ({ text: literal(Object.values(balances).join(', ')), tone: 'plain' }),
  );
  return {
    servers: banks.map(({ product }) => product),
    rows: [...rows, { process: '', statement: text('Final balances', '最终余额'), results }],
  };
}

/** Returns the statements in order, by a key that is the same on each database. Setup differs, so it is omitted. */
function statementsOf({ requests }: Bank): Map<string, RunOperation> {
  const statements = new Map<string, RunOperation>();
  for (const command of requests.flatMap(({ commands }) => commands).sort((a, b) => a.from - b.from)) {
    const sql = sqlOf(command);
    if (!sql || sql.kind === 'session' || sql.step === 'begin' || sql.step === 'rollback') continue;
    let key = `${command.process} ${sqlText(command).toUpperCase()}`;
    while (statements.has(key)) key += '+';
    statements.set(key, command);
  }
  return statements;
}

/** Returns a statement with its parameters in place. */
function sqlText({ args }: RunOperation): string {
  const [statement, ...values] = [args].flat();
  let next = 0;
  return String(statement)
    .replace(/\$(\d+)|\?/g, (placeholder, n?: string) => String(values[n ? Number(n) - 1 : next++] ?? placeholder))
    .replace(/\s+/g, ' ')
    .trim();
}

function resultOf(bank: Bank, command: RunOperation | undefined, anomaly: Anomaly | undefined): Result {
  if (!command) return { text: text('not sent', '未发送'), tone: 'plain' };
  const [reply, blocker] = [replyOf(command), blockerOf(bank, command)];
  const shown = blocker
    ? text(`waits for ${blocker}, then ${reply.en}`, `等待 ${blocker}，然后：${reply['zh-cn']}`)
    : reply;
  if (command === anomaly?.commands.at(-1))
    return { text: text(`✗ ${shown.en}`, `✗ ${shown['zh-cn']}`), tone: 'wrong' };
  if (command.outcome !== 'ok') return { text: shown, tone: 'failed' };
  return { text: shown, tone: blocker ? 'waited' : 'plain' };
}

function replyOf(command: RunOperation): Text {
  const { outcome, error = '' } = command;
  if (outcome === 'fail' && !/connection/i.test(error)) return conflictOf(command) ?? literal(error);
  if (outcome !== 'ok') return text('connection lost', '连接断开');
  const [kind, count = 0] = [sqlOf(command)?.kind, rowCountOf(command)];
  if (kind === 'write') return text(counted(count, 'row'), `${count} 行`);
  if (kind !== 'query') return literal('OK');
  const rows: unknown[] = Object(command.reply).rows ?? [];
  return rows.length > 0 ? literal(rows.map(balanceIn).join(', ')) : text('no rows', '没有行');
}

/** Returns a row's balance, or all of its values if it has no such column. */
function balanceIn(recorded: unknown): string {
  const row = parseRow(String(recorded));
  return String(row ? (Object(row).balance ?? Object.values(row).join(' ')) : recorded);
}

/** Summarizes the anomaly on each database, or what prevented it. */

import type { RunOperation } from '../../common/run-model/model-types.ts';
import { sqlOf } from '../../common/run-model/sql-commands.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Summarizer } from '../../course/summarize-run.ts';
import { compared } from '../../course/workloads/summaries/compared-values.ts';
import { conflictOf } from '../../engine/checkers/core/conflicts.ts';
import { findAnomaly, totalLabel } from './anomalies.ts';
import { type Bank, banksOf, blockerOf, isReadOnly, overlaps, readsOf, sumOf, writeOf } from './bank-history.ts';
import { perDatabase } from './checker.ts';
import { initialBalances } from './setup.ts';
import { sideBySide } from './side-by-side.ts';

export const summarize: Summarizer = ({ events, verdict }) => {
  const banks = banksOf(events);
  const anomalies = banks.map(findAnomaly);
  const anomaly = anomalies.findLast(Boolean);
  if (verdict.outcome === 'violated' && (!anomaly?.value || anomaly.name !== verdict.name)) return undefined;
  const safe = banks.filter((_, i) => !anomalies[i]).map((bank) => ({ bank, ...protectionOf(bank) }));
  const isSchedule = banks.every(({ requests }) => requests.length <= 3);
  const protections =
    isSchedule && safe.length > 0 ? perDatabase(safe.map(({ bank, clause }) => [bank, clause])) : undefined;
  return {
    reason: [verdict.cause, protections],
    decisive: anomaly ? anomaly.commands.at(-1) : safe.at(-1)?.command,
    evidence: [...(anomaly?.commands ?? []), ...(isSchedule ? safe.map(({ command }) => command) : [])],
    values: banks.flatMap(({ product, balances }, i) => {
      const total = sumOf(balances);
      const row = anomalies[i] ? anomalies[i].value : compared(totalLabel, sumOf(initialBalances), total, total);
      return row ? { ...row, label: text(`${product}: ${row.label.en}`, `${product}：${row.label['zh-cn']}`) } : [];
    }),
    sideBySide: isSchedule && banks.length > 1 ? sideBySide(banks, anomalies) : undefined,
  };
};

interface Protection {
  readonly kind: 'abort' | 'wait' | 'none';
  /** A clause that follows the name of the database. */
  readonly clause: Text;
  readonly command: RunOperation | undefined;
}

/** Describes how a database without an anomaly kept its requests apart. */
export function protectionOf(bank: Bank): Protection {
  const { requests } = bank;
  const statements = requests.flatMap((request) => request.commands.map((command) => ({ ...request, command })));
  for (const { process, response, command } of statements) {
    const conflict = conflictOf(command);
    if (!conflict) continue;
    const next = response ? text(`, and ${process} retried`, `，${process} 随后重试`) : text('', '');
    const clause = text(
      `a ${conflict.en} rolled back ${process}'s transaction${next.en}.`,
      `${process} 的事务因${conflict['zh-cn']}被回滚${next['zh-cn']}。`,
    );
    return { kind: 'abort', clause, command };
  }
  for (const { process, command } of statements) {
    const [blocker, verb] = [blockerOf(bank, command), sqlOf(command)?.verb];
    if (!blocker) continue;
    const clause = text(
      `${process}'s ${verb} waited for ${blocker}'s lock.`,
      `${process} 的 ${verb} 等到 ${blocker} 释放锁后才执行。`,
    );
    return { kind: 'wait', clause, command };
  }
  const reader = requests.find(isReadOnly);
  const writer = requests.findLast(writeOf);
  if (reader && writer && overlaps(reader, writer) && reader.response?.total === sumOf(initialBalances)) {
    const clause = text(
      `${reader.process} read a snapshot that did not include ${writer.process}'s write.`,
      `${reader.process} 读的是快照，其中不包含 ${writer.process} 的写入。`,
    );
    return { kind: 'none', clause, command: readsOf(reader).at(-1) };
  }
  const clause = text('no lock wait or conflict was reported.', '没有观察到锁等待或冲突。');
  return { kind: 'none', clause, command: writer && writeOf(writer) };
}

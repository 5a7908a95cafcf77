/** Finds the rule that one database's requests broke, and names the anomaly if the history shows which one it was. */

import type { ComparedValue } from '../../common/protocol/run-summary.ts';
import type { RunOperation } from '../../common/run-model/model-types.ts';
import { sqlOf } from '../../common/run-model/sql-commands.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { compared, none } from '../../course/workloads/summaries/compared-values.ts';
import { conflictOf } from '../../engine/checkers/core/conflicts.ts';
import { describeMismatch, findMismatch } from '../../engine/checkers/core/model/check-model.ts';
import { linearize } from '../../engine/checkers/core/model/linearize.ts';
import {
  type Bank,
  blockerOf,
  isReadOnly,
  overlaps,
  type Request,
  readsOf,
  subjectOf,
  sumOf,
  writeOf,
} from './bank-history.ts';
import { bankModel } from './model.ts';
import { initialBalances } from './setup.ts';

export interface Anomaly {
  readonly name: string;
  /** A clause that follows the name of the database. */
  readonly damage: Text;
  readonly cause?: Text;
  /** The statements that show the anomaly. The last one did the damage. */
  readonly commands: readonly (RunOperation | undefined)[];
  readonly value?: ComparedValue;
}

export const totalLabel: Text = text('total balance', '总余额');

export function findAnomaly(bank: Bank): Anomaly | undefined {
  const { requests } = bank;
  const hasNoOrder = (some: readonly Request[]): boolean => linearize(bankModel, subjectOf(bank, some)) === 'none';
  if (!hasNoOrder(requests)) return insertConflict(bank);
  const writers = requests.filter((one) => !isReadOnly(one));
  if (hasNoOrder(writers)) return staleWrite(bank) ?? unexplained(bank, writers);
  const reader = requests.find((one) => isReadOnly(one) && hasNoOrder([...writers, one]));
  return (reader && (dirtyRead(bank, reader, writers) ?? changedRead(reader, writers))) ?? unexplained(bank, requests);
}

function insertConflict(bank: Bank): Anomaly | undefined {
  const { requests, model } = bank;
  const accounts = new Set(requests.flatMap(({ name, account }) => (name === 'open' ? account : [])));
  if (accounts.size < requests.length || model.faults.some(({ kind }) => kind !== 'stop')) return undefined;
  const victim = requests.find(({ response, to, commands }) => !response && to < Infinity && commands.some(conflictOf));
  const aborted = victim?.commands.findLast(conflictOf);
  const conflict = aborted && conflictOf(aborted);
  if (!victim || !conflict) return undefined;
  const { process, account } = victim;
  const waiting = requests
    .flatMap(({ commands }) => commands)
    .find((one) => sqlOf(one)?.verb === 'INSERT' && blockerOf(bank, one));
  return {
    name: 'insert-conflict',
    damage: text(
      `${process} could not open account ${account} because of a ${conflict.en}.`,
      `${process} 因${conflict['zh-cn']}未能开设账户 ${account}。`,
    ),
    cause:
      aborted.service === 'mysql' && sqlOf(aborted)?.verb === 'INSERT'
        ? text(
            `Both ${bank.product} transactions had locked the gap where the new rows belong, so each blocked the other's INSERT.`,
            `${bank.product} 的两个事务都锁住了新行所在的间隙，于是互相阻塞了对方的 INSERT。`,
          )
        : text(
            `${bank.product} detected a conflict although the accounts differ, and ${process} gave up.`,
            `虽然账户不同，${bank.product} 仍判定两个事务冲突，${process} 随后放弃了请求。`,
          ),
    commands: [waiting, aborted],
    value: compared(text(`account ${account}`, `账户 ${account}`), none, none, victim.amount),
  };
}

/** Finds two withdrawals of which the later one read before the earlier one had committed. */
function staleWrite({ requests, balances, model }: Bank): Anomaly | undefined {
  const paid = requests.flatMap((request) => {
    const [read, write] = [readsOf(request).at(-1), writeOf(request)];
    const committed = write && model.commitOf(write)?.from;
    return request.response?.status === 'paid' && read && committed ? { ...request, read, write, committed } : [];
  });
  const pairs = paid.flatMap((late) =>
    paid
      .filter(({ committed }) => (late.read.to ?? 0) < committed && committed < late.committed)
      .map((early) => ({ early, late })),
  );
  for (const { early, late } of pairs) {
    const { account, process } = late;
    const [before = 0, after = 0, total] = [initialBalances[account], balances[account], sumOf(balances)];
    const taken = sumOf(paid.map((one) => (one.account === account ? one.amount : 0)));
    const commands = [late.read, early.write, late.write];
    const [conflict] = late.commands.flatMap((one) => (one.from > late.read.from && conflictOf(one)) || []);
    if (early.account === account && after > before - taken)
      return {
        name: 'lost-update',
        damage: text(
          `Ann withdrew ${taken} of the ${before} in account ${account}, but its balance is ${after}.`,
          `账户 ${account} 原有 ${before}，Ann 取走了 ${taken}，余额却是 ${after}。`,
        ),
        cause: text(
          `${process} read the balance before ${early.process} committed, and then overwrote ${early.process}'s update.`,
          `${process} 在 ${early.process} 提交之前读取了余额，随后覆盖了 ${early.process} 的更新。`,
        ),
        commands,
        value: compared(text(`account ${account}`, `账户 ${account}`), before, after, before - taken),
      };
    if (early.account !== account && total < 0 && total + Math.min(early.amount, late.amount) >= 0)
      return {
        name: 'write-skew',
        damage: text(
          `both withdrawals were paid, and Ann's total is ${total}.`,
          `两笔取款都成功了，Ann 的总余额变成了 ${total}。`,
        ),
        cause: joinSentences([
          text(
            `${process} checked the total before ${early.process} committed.`,
            `${process} 在 ${early.process} 提交之前检查了总额。`,
          ),
          conflict
            ? text(
                `The database reported a ${conflict.en}, but ${process} then wrote without reading the total again.`,
                `数据库报告了${conflict['zh-cn']}，但 ${process} 没有重新读取总额就再次写入。`,
              )
            : text(
                'They updated different rows, so their writes did not conflict.',
                '两者更新的是不同的行，所以写入没有冲突。',
              ),
        ]),
        commands,
        value: compared(totalLabel, sumOf(initialBalances), total, text('at least 0', '不小于 0')),
      };
  }
  return undefined;
}

const reportedTotal = text('reported total', '报告的总额');

/** Matches a response that would have been right if a failed request had committed. */
function dirtyRead(bank: Bank, reader: Request, writers: readonly Request[]): Anomaly | undefined {
  const writer = writers.find((one) => !one.response && overlaps(one, reader) && writeOf(one));
  const write = writer && writeOf(writer);
  const read = write && readsOf(reader).find(({ from }) => from > write.from);
  const uncommitted = { ...subjectOf(bank, [...writers, reader]), final: undefined };
  if (!read || typeof linearize(bankModel, uncommitted) === 'string') return undefined;
  const total = String(reader.response?.total);
  return {
    name: 'dirty-read',
    damage: text(
      `${reader.process} reported a total of ${total}, which was never committed.`,
      `${reader.process} 报告的总额是 ${total}，而这个值从未提交过。`,
    ),
    cause: text(
      `${reader.process} read ${write.process}'s uncommitted write, which was then rolled back.`,
      `${reader.process} 读到了 ${write.process} 尚未提交的写入，这次写入随后被回滚。`,
    ),
    commands: [write, read],
    value: compared(
      reportedTotal,
      none,
      total,
      writers.length === 1 ? sumOf(bank.balances) : text('a committed total', '已提交的总额'),
    ),
  };
}

/** Matches a response whose two parts differ by the amount of a concurrent request. */
function changedRead(reader: Request, writers: readonly Request[]): Anomaly | undefined {
  const { process, response: { balances, total } = {} } = reader;
  const [first, second] = readsOf(reader).slice(-2);
  if (!first || !second || !Array.isArray(balances) || typeof total !== 'number') return undefined;
  const listed = sumOf(balances);
  const writer = writers.find(
    (one) => overlaps(one, reader) && writeOf(one) && one.amount === Math.abs(total - listed),
  );
  if (!writer) return undefined;
  const shared = {
    damage: text(
      `${process} reported balances of ${balances.join(' + ')}, but a total of ${total}.`,
      `${process} 报告的余额是 ${balances.join(' + ')}，总额却是 ${total}。`,
    ),
    commands: [first, writeOf(writer), second],
    value: compared(reportedTotal, none, total, listed),
  };
  const other = writer.process;
  if (sqlOf(second)?.lock && !sqlOf(first)?.lock) {
    const cause = text(
      `${process}'s plain read did not see ${other}'s write, but its locking read returned the latest committed rows.`,
      `${process} 的普通读没有看到 ${other} 的写入，锁定读却返回了最新提交的行。`,
    );
    return { ...shared, name: 'mixed-reads', cause };
  }
  const isInsert = writer.name === 'open';
  const cause = text(
    `Only the second of ${process}'s two reads saw that ${other} had ${isInsert ? 'inserted' : 'updated'} account ${writer.account}.`,
    `${other} ${isInsert ? '插入' : '更新'}了账户 ${writer.account}，而 ${process} 的两次读取中只有第二次看到了这个变化。`,
  );
  return { ...shared, name: isInsert ? 'phantom-read' : 'non-repeatable-read', cause };
}

/** Blames the earliest response that no order explains, or else the final balances. */
function unexplained(bank: Bank, requests: readonly Request[]): Anomaly {
  const mismatch = findMismatch(bankModel, subjectOf(bank, requests));
  const call = typeof mismatch === 'object' ? mismatch.call : undefined;
  const final = Object.values(bank.balances).join(', ');
  const damage =
    typeof mismatch === 'object' && call
      ? describeMismatch(mismatch)
      : text(`the final balances (${final}) do not match the responses.`, `最终余额（${final}）与各请求的响应不符。`);
  const suspect =
    requests.find(({ operation }) => operation === call?.operation) ??
    requests.find(({ response, commands }) => response && commands.some(({ error }) => error));
  const command =
    suspect &&
    (suspect.commands.find(({ error }) => error) ??
      readsOf(suspect).at(-1) ??
      suspect.commands.findLast((one) => sqlOf(one)?.table) ??
      suspect.commands.at(-1));
  return { name: 'not-serializable', damage, commands: [command] };
}

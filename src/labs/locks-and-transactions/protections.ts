/** Explains what kept the stock correct in a run that passed. */

import { endOf, type Operation, statesOf, succeeded, wasRefused } from '../../common/run-model/operations.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { sqlOf } from '../../common/run-model/sql-commands.ts';
import { text } from '../../common/text/text.ts';
import { claim, type Explanation, firstMatch } from '../../course/summarize-run.ts';
import { waitsOf } from '../../engine/checkers/transactions/row-lock-waits.ts';
import { changedNoRows, isCommit, type Request, readsStock, type Sales, writesStock } from './sales-history.ts';
import { earlyUnlock, isGrant, isUnlock } from './violation-causes.ts';

export function explainPass(sales: Sales): Explanation {
  const uneventful = text(
    'The stock fell by exactly the quantity ordered, and no update was overwritten.',
    '库存的扣减量与下单数量完全一致，没有任何更新被覆盖。',
  );
  return (
    firstMatch(sales, [conditionalUpdate, failedStatement], sales.requests) ??
    databaseLock(sales) ??
    redisLock(sales) ??
    sequentialPurchases(sales) ?? { reason: uneventful, decisive: undefined }
  );
}

function conditionalUpdate(_: Sales, { invoke, commands }: Request): Explanation | undefined {
  const update = commands.find((one) => writesStock(one) && changedNoRows(one));
  if (!update) return undefined;
  const { process } = invoke;
  const reread = commands.slice(commands.indexOf(update)).find(readsStock);
  const rejected = text(
    `${process}'s conditional UPDATE matched no rows, so it overwrote nothing.`,
    `${process} 的条件 UPDATE 没有匹配到任何行，因此没有覆盖其他更新。`,
  );
  const retried = text(`${process} then read the current stock.`, `${process} 随后重新读取了最新的库存。`);
  return { reason: [rejected, reread && claim(retried, reread)], decisive: update };
}

function failedStatement({ events, orders }: Sales, { commands, purchase }: Request): Explanation | undefined {
  const failed = commands.find(({ service, outcome }) => service === 'postgres' && outcome === 'fail');
  if (!failed) return undefined;
  const [{ process }, { order }] = [failed.invoke, purchase];
  const result = orders.has(order)
    ? text('The order was still counted exactly once.', '这笔订单最终只扣减了一次库存。')
    : text(
        'That purchase changed no stock and left no request blocked.',
        '这次购买没有改变库存，也没有让其他请求一直阻塞。',
      );
  const sentence = text(
    `A statement for ${order} failed on ${process}.`,
    `${process} 处理 ${order} 时有一条语句失败。`,
  );
  const statements = runModelOf(events).transactionOf(failed)?.statements.filter(succeeded) ?? [];
  const lock = statements.find((one) => sqlOf(one)?.lock === 'update');
  const rollback = statements.find((one) => sqlOf(one)?.ends === 'rollback');
  const released = text('The rollback released its row lock.', '回滚释放了它的行锁。');
  return { reason: [sentence, lock && rollback && claim(released, lock, rollback), result], decisive: failed };
}

function databaseLock({ events, requests }: Sales): Explanation | undefined {
  const wait = waitsOf(events).find(({ behind }) => behind.length > 0);
  if (!wait) return undefined;
  const { process, behind, target } = wait;
  const lock = target === 'advisory' ? text('advisory lock', '咨询锁') : text('lock in Postgres', '数据库锁');
  const sentence = text(
    `${process} waited for ${behind[0]}'s ${lock.en}, and then used the committed stock.`,
    `${process} 等到 ${behind[0]} 释放${lock['zh-cn']}后才继续，用的是已提交的最新库存。`,
  );
  const [report] = statesOf(events, `waiting/${process}`);
  const blocked = requests
    .flatMap(({ commands }) => commands)
    .findLast(({ invoke }) => invoke.process === process && invoke.time <= (report?.time ?? 0));
  const commit = requests.find(({ invoke }) => invoke.process === behind[0])?.commands.findLast(isCommit);
  return { reason: claim(sentence, report, commit?.invoke, blocked?.completion), decisive: blocked };
}

function redisLock({ requests }: Sales): Explanation | undefined {
  const isDenied = (one: Operation): boolean => /^redis\.set(nx)?$/.test(one.invoke.operation) && wasRefused(one);
  const denied = requests.flatMap(({ commands }) => commands).find(isDenied)?.invoke;
  if (!denied) return undefined;
  const waited = text(
    `${denied.process} waited for the Redis lock, and then used the committed stock.`,
    `${denied.process} 等到 Redis 锁释放后才继续，用的是已提交的最新库存。`,
  );
  const [unlock] = requests.flatMap((request) => earlyUnlock(request)?.invoke ?? []);
  if (!unlock) return { reason: waited, decisive: denied };
  const flaw = text(
    `However, ${unlock.process} released the lock before committing, so the lock did not cover the commit.`,
    `不过，${unlock.process} 还没提交就释放了锁，提交并不在锁的保护范围内。`,
  );
  return { reason: [waited, claim(flaw, unlock)], decisive: denied, lucky: true };
}

/** The second of two purchases read the stock only after the first had committed. */
function sequentialPurchases({ requests }: Sales): Explanation | undefined {
  const accessOf = ({ commands }: Request): Operation | undefined =>
    commands.find((one) => readsStock(one) || writesStock(one));
  const startOf = (request: Request): number => accessOf(request)?.invoke.time ?? 0;
  const [first, second, third] = requests.toSorted((a, b) => startOf(a) - startOf(b));
  const commit = first?.commands.findLast(isCommit);
  if (!first || !second || third || !commit || !succeeded(commit) || endOf(commit) > startOf(second)) return undefined;
  const [a, b] = [first.invoke.process, second.invoke.process];
  const unlock = first.commands.slice(first.commands.indexOf(commit)).find(isUnlock);
  const wasLocked = unlock !== undefined && second.commands.some(isGrant);
  const sentence = wasLocked
    ? text(
        `${a} committed before releasing its lock, so ${b} read the committed stock.`,
        `${a} 先提交再释放锁，所以 ${b} 读到的是已提交的最新库存。`,
      )
    : text(
        `${b} read the stock only after ${a} had committed, so this run did not test overlapping purchases.`,
        `${b} 在 ${a} 提交之后才读取库存，因此这次运行没有检验并发购买。`,
      );
  return { reason: claim(sentence, unlock, accessOf(second)), decisive: wasLocked ? commit : undefined };
}

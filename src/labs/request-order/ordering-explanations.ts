/** Explains why an older change did or did not overwrite a newer one. */

import type { Invoke, ServerState } from '../../common/protocol/history.ts';
import { argumentsOf } from '../../common/run-model/json-rows.ts';
import { type Operation, statesOf, wasRefused } from '../../common/run-model/operations.ts';
import { writtenAt } from '../../common/run-model/row-changes.ts';
import { rowCountOf, sqlOf } from '../../common/run-model/sql-commands.ts';
import { analyzeCommand } from '../../common/sql/analyze.ts';
import { mentionsTable } from '../../common/sql/predicates.ts';
import { text } from '../../common/text/text.ts';
import { commandPhrase } from '../../common/verdicts/display-names.ts';
import { type Claim, claim, type Explanation, lockWaits } from '../../course/summarize-run.ts';
import { firstSkippedWrite } from '../../course/workloads/summaries/guarding-writes.ts';
import { type ChangePair, describeDelay, isQueued, resendOf, sentAt, versionIn } from './change-pair.ts';

const isLockCommand = ({ invoke }: Operation): boolean => invoke.key?.startsWith('lock:') === true;
const usesCart = ({ invoke }: Operation): boolean => mentionsTable(analyzeCommand(invoke), 'entry');
const deliveriesOf = ({ older, newer }: ChangePair): (Invoke | undefined)[] =>
  [older, newer].map(({ deliveries }) => deliveries[0]?.invoke);

const storeUnseen = text(
  'Record a change even if its row does not exist yet, so that an older change that arrives later can be rejected.',
  '即使这一行还不存在，也要记录这次变更，这样才能拒绝之后才到达的旧变更。',
);

/** Returns undefined unless the older change was written after the newer change was handled. */
export function explainOverwrite(pair: ChangePair): Explanation | undefined {
  const { older, newer } = pair;
  const late = older.write;
  const handled = newer.write ?? newer.commands.findLast(usesCart)?.invoke ?? newer.sends[0]?.invoke;
  if (!late || !handled || (!newer.write && handled.time > writtenAt(late))) return undefined;
  const overwrite = text(
    `${late.by} wrote change ${older.version} after ${newer.name.en}, and no version check rejected the stale write.`,
    `${late.by} 在${newer.name['zh-cn']}之后写入了第 ${older.version} 次变更，没有版本检查拦下这次过时的写入。`,
  );
  const skipped = newer.write ? undefined : firstSkippedWrite(newer.commands.filter(usesCart));
  const isFirstRow = skipped && statesOf(pair.events, late.key).every((one) => writtenAt(one) > skipped.invoke.time);
  const advice = text(
    'Store the version of each change, including a removal, and write only if the stored version is older.',
    '请保存每次变更的版本号（删除也不例外），并且只在已保存的版本更旧时才写入。',
  );
  return {
    ...(statesOf(pair.events, late.key).some(versionIn)
      ? isFirstRow && { advice: storeUnseen, culprit: skipped }
      : { advice }),
    reason: [describeDelay(pair), claim(overwrite, ...deliveriesOf(pair), handled), explainFailedGuard(pair, late)],
    decisive: late,
  };
}

function explainFailedGuard({ events, older, newer }: ChangePair, late: ServerState): Claim | undefined {
  const attempt = newer.commands.findLast(usesCart);
  const rowCount = attempt && rowCountOf(attempt);
  // An empty placeholder row looks like a removal, but does not have the removal's version.
  const isStored = newer.write && (rowCount !== 0 || versionIn(newer.write) === newer.version);
  if (!isStored && attempt && commandPhrase(attempt.invoke) !== 'DELETE')
    return text(
      `Change ${newer.version} had been acknowledged without being stored.`,
      `第 ${newer.version} 次变更返回了成功，却没有被保存。`,
    );
  const commands = older.commands.filter(({ invoke }) => invoke.process === late.by && invoke.time < writtenAt(late));
  const lock = commands.findLast(isLockCommand)?.invoke;
  if (lock) {
    const expired = statesOf(events, lock.key ?? '').find(
      ({ cause, time }) => cause === 'expired' && time > lock.time && time < writtenAt(late),
    );
    return expired
      ? claim(text('Its lock had expired in the meantime.', '它的锁在此期间已经过期。'), lock, expired)
      : claim(
          text('A lock prevents concurrent writes but does not order them.', '锁只能防止并发写入，不能保证顺序。'),
          lock,
        );
  }
  if (versionIn(late) !== older.version) return undefined;
  if (!newer.write?.value && statesOf(events, late.key).some((state) => versionIn(state) === newer.version))
    return text('The row with the newer version had been deleted.', '带有新版本号的记录已被删除。');
  if (!newer.write?.value)
    return newer.quantity === null
      ? text('The removal left no tombstone with its version.', '删除时没有留下带版本号的墓碑。')
      : undefined;
  const read = commands.findLast((one) => usesCart(one) && commandPhrase(one.invoke) === 'SELECT')?.invoke;
  if (!read || read.time > writtenAt(newer.write)) return undefined;
  return claim(
    text(
      'It had read the row before that change (a check-then-act race).',
      '它读取这一行时，新的变更还没写入（先查后写的竞态）。',
    ),
    read,
  );
}

/** Explains what preserved the newer change, or returns undefined if the history does not show it. */
export function explainProtection(pair: ChangePair): Explanation | undefined {
  const explanation = pair.newer.deliveries.some(isQueued)
    ? explainQueue(pair)
    : (explainVersionCheck(pair) ?? explainInOrder(pair));
  return explanation && { ...explanation, reason: [describeDelay(pair), explanation.reason].flat() };
}

function explainVersionCheck(pair: ChangePair): Explanation | undefined {
  const { older, newer } = pair;
  const check = older.commands.findLast(usesCart)?.completion;
  if (!newer.write || versionIn(newer.write) !== newer.version || check?.type !== 'ok') return undefined;
  if (check.time < writtenAt(newer.write) || (older.write && !resendOf(pair))) return undefined;
  const row = newer.quantity === null ? text('a tombstone', '墓碑') : text('a row', '记录');
  const sentence = text(
    `The newer ${newer.name.en} had left ${row.en} with version ${newer.version}, so ${check.process}'s version check skipped the stale write.`,
    `${newer.name['zh-cn']}已经留下版本号为 ${newer.version} 的${row['zh-cn']}，${check.process} 的版本检查因此跳过了过时的写入。`,
  );
  return { reason: claim(sentence, ...deliveriesOf(pair), newer.write), decisive: check };
}

function explainQueue(pair: ChangePair): Explanation | undefined {
  const { model, older, newer } = pair;
  const [first, second] = deliveriesOf(pair);
  const { write } = newer;
  if (!older.write || !write || first?.key !== second?.key) return undefined;
  const queued = text(
    `Changes to one item share a queue, so ${write.by} applied ${newer.name.en} only after change ${older.version}.`,
    `同一商品的变更走同一个队列，所以第 ${older.version} 次变更写入之后，${write.by} 才执行${newer.name['zh-cn']}。`,
  );
  const ordered = claim(queued, first, second, older.write, write);
  const later = model.commands.filter(({ service, from }) => service === 'carts' && from > writtenAt(write));
  const forItem = later.filter((one) => argumentsOf(one).includes(older.key));
  const resend = resendOf(pair)?.invoke;
  const check = resend && forItem.find(({ invoke }) => invoke.time > resend.time)?.completion;
  if (check) {
    const sentence = text(
      'The consumer checked the stored sequence number and skipped the duplicate.',
      '消费者检查了已保存的序号，跳过了重复的变更。',
    );
    return { reason: [ordered, sentence], decisive: check };
  }
  const stale = forItem.find((one) => usesCart(one) && one.process !== write.by);
  const following = later.filter(({ process, from }) => process === stale?.process && from > stale.from);
  const rollback = following.find((one) => sqlOf(one)?.ends === 'rollback')?.completion;
  if (!rollback) return { reason: ordered, decisive: write };
  const fenced = text(
    `${write.by} had taken over the queue, so ${rollback.process}'s late write was rolled back (fencing).`,
    `队列已由 ${write.by} 接管，${rollback.process} 迟到的写入被回滚（fencing）。`,
  );
  return { reason: [ordered, fenced], decisive: rollback };
}

function explainInOrder(pair: ChangePair): Explanation | undefined {
  const { older, newer } = pair;
  const decisive = newer.write;
  if (!older.write || !decisive) return undefined;
  const evidence = [...deliveriesOf(pair), older.write];
  const { en, 'zh-cn': zh } = newer.name;
  const written = writtenAt(decisive);
  const refused = newer.commands.find((one) => isLockCommand(one) && wasRefused(one) && one.invoke.time < written);
  const wait = refused ?? lockWaits(pair, decisive.by ?? '', sentAt(newer), written)[0];
  if (wait) {
    const sentence = text(
      `A lock made ${en} wait until change ${older.version} was written, so they were applied in order.`,
      `锁让${zh}等到第 ${older.version} 次变更写完，顺序因此没有乱。`,
    );
    return { reason: claim(sentence, ...evidence, wait), decisive };
  }
  const overlapped = sentAt(newer) < writtenAt(older.write);
  if (overlapped && newer.deliveries.length > 1) {
    const sentence = text(
      `The shop retried ${en}, which took effect only after change ${older.version}.`,
      `shop 重试了${zh}，它在第 ${older.version} 次变更之后才生效。`,
    );
    return { reason: claim(sentence, ...evidence, newer.deliveries.at(-1)), decisive };
  }
  const [first, second] = [older.deliveries[0], newer.deliveries[0]];
  const raced = (second?.invoke.time ?? 0) < (first?.completion?.time ?? 0);
  const lucky =
    overlapped && raced && versionIn(older.write) === 0 && older.commands.length === 1 && decisive.value === null;
  const sentence = lucky
    ? text(
        `Both changes were in flight and happened to arrive in order. No version is stored, so the opposite order would have undone ${en}.`,
        `两次变更同时在途，碰巧按顺序到达。数据库里没有保存版本号，顺序一旦颠倒，${zh}就会被覆盖。`,
      )
    : text(
        `Change ${older.version} was written before ${en}, in the order that they were sent.`,
        `第 ${older.version} 次变更先于${zh}写入，与发送顺序一致。`,
      );
  return { reason: claim(sentence, ...evidence), decisive, lucky };
}

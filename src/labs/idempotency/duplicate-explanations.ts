/** Explains where a duplicate request came from, and why it was or was not charged. */

import { endOf, type Operation, succeeded } from '../../common/run-model/operations.ts';
import { writtenAt } from '../../common/run-model/row-changes.ts';
import { crashDuring } from '../../common/run-model/run-queries.ts';
import { sqlOf } from '../../common/run-model/sql-commands.ts';
import { formatList } from '../../common/text/formatting.ts';
import { formatMoney } from '../../common/text/money.ts';
import { text } from '../../common/text/text.ts';
import { type Claim, claim, type Explanation, lockWaits } from '../../course/summarize-run.ts';
import { firstSkippedWrite } from '../../course/workloads/summaries/guarding-writes.ts';
import { recordWithWrites } from '../../engine/diagnosis/operation-reactions.ts';
import type { Payment } from './charge.ts';
import { answerOf, type ChargedKey, dataLossBefore, keyCommands, recordsOf } from './charged-keys.ts';

function rowsOf({ completion }: Operation): number | undefined {
  return Object(completion?.value).rows?.length;
}

/** Explains why a second request arrived with the same key. */
export function describeDuplicate(charged: ChargedKey, duplicate: Operation): Claim {
  const { model, key, charge, original } = charged;
  const a = original.invoke.process;
  const both = formatList([...new Set([a, duplicate.invoke.process])].sort());
  const [call, second] = [model.parentOf(original), model.parentOf(duplicate)];
  const evidence = [call, charge.state, second];
  const { amount, order } = duplicate.invoke.value as Payment;
  const first = original.invoke.value as Payment;
  if (amount !== first.amount || order !== first.order) {
    const [before, after] = order === first.order ? [first.amount, amount].map(formatMoney) : [first.order, order];
    return claim(
      text(
        `A second request reused \`${key}\` for ${after} instead of ${before}.`,
        `第二个请求复用了 \`${key}\`，内容却从 ${before} 变成了 ${after}。`,
      ),
      ...evidence,
    );
  }
  if (duplicate.invoke.time < (original.completion?.time ?? charge.made))
    return claim(
      text(
        `The same payment reached ${both.en} in concurrent requests.`,
        `同一笔付款的两个请求同时到达了 ${both['zh-cn']}。`,
      ),
      ...evidence,
    );
  const crash = crashDuring(model, original);
  if (!call || succeeded(call) || !(crash || succeeded(original)))
    return claim(text('The same payment was sent again.', '同一笔付款又发了一次。'), ...evidence);
  const sentence = crash
    ? text(
        `${a} crashed after charging ${order}, so the load balancer retried.`,
        `${a} 为 ${order} 扣款后宕机，负载均衡于是重试。`,
      )
    : text(
        `${a} charged Ann, but its response was lost, so the load balancer retried.`,
        `${a} 扣了款，但响应丢失，负载均衡于是重试。`,
      );
  return claim(sentence, ...evidence, crash ?? call.completion);
}

/** Explains why the key did not prevent the second charge. */
export function explainSecondCharge(first: ChargedKey, second: ChargedKey): Pick<Explanation, 'reason' | 'advice'> {
  const { process } = second.original.invoke;
  if (first.original === second.original) {
    const reason = text(
      `${process} committed both charges while handling a single request.`,
      `${process} 在处理同一个请求时提交了两次扣款。`,
    );
    return { reason };
  }
  const trigger = describeDuplicate(first, second.original);
  if ([first, second].every(({ original }) => keyCommands(first, original).length === 0)) {
    const unused = text(
      `No command stored or checked the idempotency key, so ${process} charged again.`,
      `没有任何命令保存或检查幂等键，${process} 就又扣了一次款。`,
    );
    return { reason: [trigger, unused], advice: recordWithWrites };
  }
  return { reason: [trigger, keyOutsideTransaction(first, second) ?? undetectedKey(first, second)] };
}

/** Recognizes a key that was not committed together with the first charge. */
function keyOutsideTransaction(first: ChargedKey, second: ChargedKey): Claim | undefined {
  const { process, time } = second.original.invoke;
  const later = keyCommands(first, second.original);
  const records = recordsOf(first.model, first.key);
  const stored = records.filter((state) => state.value !== null && writtenAt(state) < time);
  const isOnlyInRedis = [...stored, ...later].every(({ service }) => service === 'redis');
  const loss = dataLossBefore(first, second.original);
  if (isOnlyInRedis && loss) {
    const sentence = text(
      `The idempotency key was only in Redis, which restarted and lost it, so ${process} charged again.`,
      `幂等键只存在 Redis 里，Redis 重启后把它丢了，${process} 就又扣了一次款。`,
    );
    return claim(sentence, stored.at(-1), loss);
  }
  const expired = records.findLast((state) => state.cause === 'expired' && state.time < second.charge.made);
  if (isOnlyInRedis && expired) {
    const sentence = text(
      `The idempotency key was in Redis, outside the charge's transaction. Once it expired, ${process} charged again.`,
      `幂等键存在 Redis 里，不在扣款的事务中。它一过期，${process} 就又扣了一次款。`,
    );
    return claim(sentence, stored.at(-1), expired);
  }
  // An unrecognized record could be this key under another name.
  if (records.length === 0 || stored.length > 0 || !crashDuring(first.model, first.original)) return undefined;
  const sentence = text(
    `The idempotency key was not committed in the charge's transaction, so ${process} found no key and charged again.`,
    `幂等键没有和扣款在同一个事务里提交，${process} 查不到它，就又扣了一次款。`,
  );
  return claim(sentence, later[0]);
}

/** Describes the state of the key when the second request failed to detect it. */
function undetectedKey(first: ChargedKey, second: ChargedKey): Claim {
  const { model, key } = first;
  const { process, time } = second.original.invoke;
  const records = recordsOf(model, key);
  const storedAt = Math.max(first.charge.made, records[0] ? writtenAt(records[0]) : 0);
  const [earlier, later] = [first, second].map(({ original }) => keyCommands(first, original)[0]);
  const isMiss = (one: Operation | undefined): boolean =>
    one !== undefined && sqlOf(one)?.kind === 'query' && rowsOf(one) === 0 && one.invoke.time < storedAt;
  if (String(earlier?.args) === String(later?.args) && isMiss(earlier) && isMiss(later)) {
    const sentence = text(
      'Both looked up the idempotency key before either had stored it (a check-then-act race), so both charged.',
      '两边都在幂等键写入之前查询（先查后写的竞态），于是都扣了款。',
    );
    return claim(sentence, earlier, later);
  }
  if (time < storedAt && time < endOf(first.original))
    return text('Neither detected the duplicate, so both charged.', '两边都没有发现请求重复，于是都扣了款。');
  // The second request may store the key itself, so only removals count once it has started.
  const record = records.findLast((state) => writtenAt(state) < (state.value === null ? second.charge.made : time));
  const state = !record
    ? text(`The history shows no record of \`${key}\`, and`, `历史记录显示存储中没有 \`${key}\`，`)
    : record.value === null
      ? text(`The record of \`${key}\` had been removed, so`, `\`${key}\` 的记录已被清除，`)
      : text(`Although \`${key}\` was already stored,`, `尽管 \`${key}\` 已有记录，`);
  return claim(text(`${state.en} ${process} charged again.`, `${state['zh-cn']}${process} 又扣了一次款。`), record);
}

/** Explains how a duplicate was answered without a second charge. */
export function explainDeduplication(charged: ChargedKey, duplicate: Operation): Explanation {
  const { model, key, charge, duplicates } = charged;
  const { process } = duplicate.invoke;
  const call = model.parentOf(duplicate);
  const decisive = call?.completion ?? duplicate.completion;
  const commands = keyCommands(charged, duplicate);
  const read = commands.findLast((one) => rowsOf(one) ?? String(one.completion?.value).startsWith('{'))?.invoke;
  if (answerOf(duplicate)?.status === 422) {
    const sentence = text(
      `${process} saw that the idempotency key belonged to a different request, and returned 422 without charging.`,
      `${process} 发现这个幂等键属于另一个请求，返回 422，没有扣款。`,
    );
    return { reason: [describeDuplicate(charged, duplicate), claim(sentence, read)], decisive };
  }
  // The load balancer retries after a 409, so the duplicate may have first arrived at another instance.
  const arrival =
    duplicates.find((one) => call && model.parentOf(one)?.invoke.parent === call.invoke.parent) ?? duplicate;
  const record = recordsOf(model, key).findLast(
    ({ transaction }) => transaction && transaction === charge.state.transaction,
  );
  const store = read?.service === 'redis' ? 'Redis' : 'Postgres';
  const atomic =
    record && store === 'Postgres' ? text(', committed with the charge,', '与扣款一同提交的') : text('', '');
  const replay = read
    ? text(
        `${process} found the idempotency key in ${store}${atomic.en} and returned the original response.`,
        `${process} 在 ${store} 里查到了${atomic['zh-cn']}幂等键，返回了第一次的响应。`,
      )
    : text(
        `${process} returned the original response without a second charge.`,
        `${process} 返回了第一次的响应，没有重复扣款。`,
      );
  return {
    reason: [describeDuplicate(charged, arrival), describeInterim(charged, arrival), claim(replay, read, call)],
    decisive: firstSkippedWrite(commands) ?? decisive,
    evidence: [decisive],
  };
}

/** Describes what happened between the original request and the response to its duplicate. */
function describeInterim(charged: ChargedKey, duplicate: Operation): Claim | undefined {
  const { process, time } = duplicate.invoke;
  if (answerOf(duplicate)?.status === 409)
    return text(
      `${process} returned 409 (in progress), and the request was retried.`,
      `${process} 返回 409（处理中），请求随后被重试。`,
    );
  const holder = charged.original.invoke.process;
  const wait = lockWaits(charged, process, time, endOf(duplicate)).find(({ value }) => value?.includes(holder));
  if (wait)
    return claim(
      text(
        'A database lock made the duplicate wait for the first transaction.',
        '数据库锁让重复请求等到第一个事务结束。',
      ),
      wait,
    );
  const loss = dataLossBefore(charged, duplicate);
  return loss && claim(text('Redis lost its data, which did no harm.', 'Redis 丢了数据，但没有造成影响。'), loss);
}

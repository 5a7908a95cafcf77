/** Detects a ZooKeeper lookup that returned an address although the write that should have confirmed it was lost. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { childrenOf, type Operation, operationsOf } from '../../../common/run-model/operations.ts';
import { text } from '../../../common/text/text.ts';
import { blame } from '../../../engine/checkers/core/blame.ts';
import type { CheckResult } from '../../../engine/checkers/core/check-result.ts';
import { violated } from '../../../engine/checkers/core/check-result.ts';
import { lookupsOf } from './lookup-history.ts';
import type { Registry } from './registry.ts';

const isWrite = ({ invoke }: Operation): boolean => /^zookeeper\.(set|create|delete|multi)$/.test(invoke.operation);

/** A refusal such as BadVersion is a response too, and needs a quorum just as a successful write does. */
const isAnswered = ({ completion }: Operation): boolean =>
  completion?.type === 'ok' ||
  (completion?.type === 'fail' && !/ConnectionLoss|SessionExpired/.test(completion.error ?? ''));

/** Returns undefined for a lookup that could have learned in another way that its write took effect. */
export function findUnconfirmedLookup(events: readonly HistoryEvent[], registry: Registry): CheckResult | undefined {
  const operations = operationsOf(events);
  const confirmations = [...operations.values()].filter((one) => isWrite(one) && isAnswered(one));
  for (const { op, client, address, from, to } of lookupsOf(events, registry)) {
    const commands = childrenOf(operations, op).filter(({ invoke }) => invoke.time <= to);
    const lost = commands.findLast(isWrite);
    if (address === undefined || !lost || lost.invoke.key === registry.registered) continue;
    // Concurrent lookups can share a write.
    const isConfirmed = confirmations.some(
      ({ invoke, completion }) => invoke.process === client && invoke.time >= from && (completion?.time ?? to) <= to,
    );
    const reads = commands.slice(commands.indexOf(lost) + 1).filter(isAnswered);
    if (isConfirmed || reads.length === 0 || reads.some(({ invoke }) => invoke.key !== registry.registered)) continue;
    const sentence = text(
      `${client} returned an address for payments, although no majority had confirmed it.`,
      `没有得到多数派的确认，${client} 却返回了 payments 的地址。`,
    );
    return violated('read-without-majority', sentence, {
      cause: text(
        "The lookup's write got no response, so the read that followed could have come from an isolated server. The address happened to be correct. Repeat the write, or return 'unknown'.",
        '这次查询的写请求没有收到响应，所以随后的读可能来自一台被隔离的服务器，地址只是碰巧正确。请重新发送写请求，或者返回“未知”。',
      ),
      operations: [op],
      ...blame(operations, lost.invoke.op),
      interval: { from, to },
    });
  }
  return undefined;
}

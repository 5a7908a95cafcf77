import type { HistoryEvent, Invoke } from '../../../../common/protocol/history.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { serverName } from '../../../../common/servers/server-kinds.ts';
import { formatDuration } from '../../../../common/text/duration.ts';
import { formatElapsed } from '../../../../common/text/run-times.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { sourceLinesOf } from '../../core/blame.ts';
import { type CheckResult, violated } from '../../core/check-result.ts';

/**
 * Detects a client that is running but stuck. The check applies only if the run ends with a long quiet period, during
 * which nothing progresses and no faults occur. A client is stuck if its `acquire`, `write` or `release` call is still
 * pending after that period.
 * @param quiet the minimum length of the quiet period, in ms. This value must exceed the lease duration plus the
 * longest retry interval.
 */
export function checkLiveness(events: readonly HistoryEvent[], key: string, quiet: number): CheckResult | undefined {
  const run = runModelOf(events);
  const end = run.end;
  const last = events.findLast(isProgress)?.time ?? 0;
  if (end - last < quiet * 1e6) return undefined;
  const stuck = run.requests.filter(
    (one) => !one.completion && one.key === key && ['acquire', 'write', 'release'].includes(one.name),
  );
  // A holder that is stuck in a write also blocks the waiting clients.
  const pending = stuck.find(({ name }) => name === 'write') ?? stuck[0];
  if (!pending) return undefined;
  const { op, operation } = pending.invoke;
  const name = operation === 'acquire' ? 'waited-in-vain' : `${operation}-without-end`;
  return violated(name, describeStuck(pending.invoke, key, last, end), {
    cause: operation === 'write' ? undefined : describeKey(run, key, pending.invoke),
    operations: [op],
    guilty: op,
    line: sourceLinesOf(events, [op])[0]?.line,
    interval: { from: last, to: end },
  });
}

/**
 * Returns true for fault events, process lifecycle events and top-level operation events. Individual server commands
 * are not considered progress.
 */
function isProgress(event: HistoryEvent): boolean {
  if (event.type === 'fault' || event.type === 'life') return true;
  return 'op' in event && event.parent === undefined;
}

function describeStuck({ process, operation }: Invoke, key: string, from: number, to: number): Text {
  const length = formatElapsed(operation === 'acquire' ? '…' : 'after …', from, to);
  if (operation !== 'acquire') {
    return text(
      `${process}'s ${operation} of ${key} had not finished ${length.en}, even though no fault was active.`,
      `没有任何故障，${process} ${operation === 'write' ? '写入' : '释放'} ${key} 却${length['zh-cn']}还没有结束。`,
    );
  }
  return text(
    `${process} waited ${length.en} without acquiring ${key}, even though no client was using it and no fault was active.`,
    `${process} 一直在白等 ${key}，${length['zh-cn']}：没有人在使用它，也没有任何故障。`,
  );
}

/** Describes the key's final state on the server. */
function describeKey(run: RunModel, key: string, { process, operation }: Invoke): Text | undefined {
  const last = run.statesOf(key).at(-1);
  if (!last) return undefined;
  const name = serverName(last.service);
  if (last.value === null) return text(`${key} is not locked on ${name}.`, `${name} 上的 ${key} 是空闲的。`);
  const owner = last.owner ?? last.value;
  if (owner === process && operation === 'acquire') {
    return text(
      `${name} granted ${key} to ${owner}, but ${owner} did not notice.`,
      `${name} 已经把 ${key} 给了 ${owner}，${owner} 却没发现。`,
    );
  }
  const acquire = run.named('acquire').findLast((one) => one.process === owner);
  const lease = Number(acquire?.args) * 1e6;
  if (last.left !== null && last.left > 2 * lease) {
    const [left, requested] = [last.left, lease].map(formatDuration);
    return text(
      `${owner} holds ${key} on ${name} for another ${left}, even though the requested lease was only ${requested}.`,
      `租约本该只有 ${requested}，可 ${owner} 的 ${key} 还要过 ${left} 才会在 ${name} 里过期。`,
    );
  }
  return last.left === null
    ? text(
        `${owner} still holds ${key} on ${name}, and the lock has no lease.`,
        `${name} 一直为 ${owner} 保留着 ${key}，而且没有租约。`,
      )
    : text(
        `${owner} still holds ${key} on ${name} because the lease keeps being renewed.`,
        `${name} 一直为 ${owner} 保留着 ${key}：租约在不断续期。`,
      );
}

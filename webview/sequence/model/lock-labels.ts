/** Describes the calls and commands of a lock client by their effect on the lock. */
import type { HistoryEvent, ServerState } from '../../../src/common/protocol/history.ts';
import type { RunOperation } from '../../../src/common/run-model/model-types.ts';
import { observerLag, setsWatch } from '../../../src/common/run-model/operations.ts';
import { type Text, text } from '../../../src/common/text/text.ts';
import { commandName } from '../../model/format.ts';
import { lockEffect } from '../../model/lock-effects.ts';
import type { RunModel } from '../../model/run-model.ts';

const assumes = text('wrongly assumes that it holds the lock', '以为自己拿到了锁');
const leavesKey = text('release leaves its key behind', '释放之后，key 仍有残留');

/** Describes the call that a verdict blames, by the verdict's name. */
const violations = new Map([
  ['without-majority', assumes],
  ['never-granted', assumes],
  ['lock-without-lease', text('acquires the lock without a lease', '拿到锁，但没有租约')],
  ['votes-left-by-refusal', text('gives up and leaves its key behind', '放弃加锁，却留下了自己的 key')],
  ['votes-left-by-release', leavesKey],
  ['not-released', leavesKey],
  ['false-success', text('reports a write that the store never accepted', '报告写入成功，但存储并未接受')],
]);

const routineLabels = new Map([
  ['acquire', text('requests the lock', '开始抢锁')],
  ['release', text('releases the lock', '释放锁')],
  ['work', text('keeps working', '仍在继续工作')],
]);

export const routineLabel = (name: string): Text => routineLabels.get(name) ?? text(`calls ${name}`, `调用 ${name}`);

/** Returns undefined for a call that ended as usual and changed nothing that a later row does not mention. */
export function lockCallLabel(model: RunModel, call: RunOperation): Text | undefined {
  const { name, op, outcome } = call;
  const { name: verdict = '', operations = [], guilty = -1 } = model.verdict ?? {};
  const isBlamed = operations.at(-1) === op || model.operations.get(guilty)?.parent === op;
  const violation = isBlamed && violations.get(verdict);
  if (violation) return violation;
  if (name === 'acquire' && outcome === 'fail') return text('fails to acquire the lock', '没拿到锁');
  if (outcome !== 'ok') return undefined;
  // A verdict about two clients cites the earlier call first.
  const earlier = operations[1] === op ? model.operations.get(operations[0] ?? -1) : undefined;
  if (name === 'acquire') return acquisitionLabel(model, call, earlier);
  const effect = lockEffect(model, call);
  if (effect || name !== 'write') return effect?.label;
  return earlier?.name === 'write' && operations.length === 2 && model.verdict?.outcome === 'violated'
    ? text(`overwrites ${earlier.process}’s write`, `覆盖了 ${earlier.process} 的写入`)
    : text('writes to the store', '写入存储');
}

function acquisitionLabel(model: RunModel, { op, process, key, to = 0 }: RunOperation, earlier?: RunOperation): Text {
  const { name, outcome, guilty } = model.verdict ?? {};
  const holds = model.clients
    .flatMap((lane) => lane.holds)
    .filter((hold) => hold.key === key && hold.from <= to && hold.acquire.op !== op);
  const other = outcome === 'violated' && earlier?.process;
  if (other && name === 'overtaken') return text(`acquires the lock ahead of ${other}`, `抢在 ${other} 之前拿到锁`);
  if (
    other &&
    holds.some(
      ({ acquire, until = Infinity, leaseEnd = Infinity }) => acquire === earlier && Math.min(until, leaseEnd) > to,
    )
  )
    return text(`acquires the lock while ${other} still holds it`, `也拿到了锁，而 ${other} 仍在持有`);
  const sent = model.childrenOf(op).length;
  if (guilty === op && name === 'polling')
    return text(`acquires the lock after ${sent} commands`, `发送 ${sent} 条命令后才拿到锁`);
  // Two acquisitions in a row would look like an overlap.
  const { release } = holds.sort((a, b) => a.from - b.from).at(-1) ?? {};
  return release?.reply === true && release.from < to && release.process !== process
    ? text(`acquires the lock after ${release.process} releases it`, `在 ${release.process} 释放之后拿到锁`)
    : text('acquires the lock', '拿到锁');
}

type Evidence = readonly [subject: string, label: Text] | undefined;

/** Describes a cited event, unless it is only a part of a call that has its own label. */
export function evidenceLabel(model: RunModel, event: HistoryEvent): Evidence {
  if (event.type === 'state') return stateLabel(model, event);
  if (event.type === 'watch') {
    const { key, time, process, service } = event;
    const woken = model.events.flatMap((one) =>
      one.type === 'watch' &&
      one.key === key &&
      Math.abs(one.time - time) < observerLag &&
      (model.operations.get(one.parent)?.to ?? Infinity) > time
        ? one.process
        : [],
    );
    const { size: length } = new Set(woken);
    return length > 1
      ? [service, text(`wakes up ${length} waiters`, `唤醒 ${length} 个等待者`)]
      : [process, text('wakes up', '被唤醒')];
  }
  const operation = model.operationOf(event);
  if (!operation) return undefined;
  const { process, service, name, outcome, completion } = operation;
  if (!completion) return [process, text(`calls ${name}, which never returns`, `调用 ${name}，一直没有返回`)];
  if (!service) return [process, routineLabel(name)];
  const command = commandName(name);
  if (outcome === 'fail') return [process, text(`${command} fails`, `${command} 失败`)];
  if (outcome !== 'ok')
    return [process, text(`gets no response from ${service} to ${command}`, `没收到 ${service} 对 ${command} 的响应`)];
  if (completion.index !== model.verdict?.summary?.decisive) return undefined;
  if (name === 'redis.wait') return [process, text('no replica acknowledges its lock', '没有从库确认它的锁')];
  if (model.verdict?.name === 'waited-for-itself')
    return [process, text('retries and keeps waiting for its own lock', '重试后继续等待自己的锁')];
  return setsWatch(operation)
    ? [process, text('rechecks the queue and keeps waiting', '重新检查队列后继续等待')]
    : undefined;
}

function stateLabel(model: RunModel, { service, key, time, owner, value }: ServerState): Evidence {
  const previous = model.statesOf(key).findLast((one) => one.service === service && one.time < time)?.owner;
  if (value === null && previous) return [service, text(`${previous}’s key is deleted`, `${previous} 的 key 被删除`)];
  if (!owner || model.holdsRows(service)) return undefined;
  if (model.verdict?.name === 'orphan-node')
    return [owner, text('creates a second znode behind its own', '又建了一个节点，排在自己后面')];
  if (model.faults.some(({ kind, target, from }) => kind === 'promote' && target === service && from > time))
    return [service, text(`receives a copy of ${owner}’s lock`, `收到 ${owner} 的锁的副本`)];
  // A change that follows the grant at once is part of it.
  const hold = model.client(owner)?.holds.findLast(({ acquire }) => acquire.from < time);
  return previous === owner && hold && time > hold.from + observerLag
    ? [owner, text('renews its lease', '续期')]
    : undefined;
}

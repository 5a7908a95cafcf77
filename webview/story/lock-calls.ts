/** Builds the steps for a lock client's calls and commands. */

import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { setsWatch, succeeded } from '../../src/common/run-model/operations.ts';
import { serverName } from '../../src/common/servers/server-kinds.ts';
import { type Text, text } from '../../src/common/text/text.ts';
import { lockEffect } from '../model/lock-effects.ts';
import type { RunModel } from '../model/run-model.ts';
import type { ClientLane } from '../model/run-types.ts';
import { callStep, type StoryEvent, weights } from './story-event.ts';

export const requests = (who: string): Text => text(`${who} requests the lock`, `${who} 开始抢锁`);
export const rechecks = (who: string): Text =>
  text(`${who} wakes up, rechecks the queue and keeps waiting`, `${who} 被唤醒，重新检查队列后继续等待`);

export function describeOperation({ process: who, service, outcome }: RunOperation, name: string): Text {
  if (name === 'work') return text(`${who} keeps working`, `${who} 仍在继续工作`);
  if (!service) return text(`${who} calls \`${name}\``, `${who} 调用 \`${name}\``);
  const [command, to] = [`\`${name}\``, serverName(service)];
  if (outcome === 'info')
    return text(`${who} gets no response from ${to} to ${command}`, `${who} 没收到 ${to} 对 ${command} 的响应`);
  return outcome === 'fail'
    ? text(`The ${command} request from ${who} to ${to} fails`, `${who} 向 ${to} 发出的 ${command} 失败`)
    : text(`${who} sends ${command} to ${to}`, `${who} 向 ${to} 发送 ${command}`);
}

/** Returns the name of the violation that an operation helps to prove, if any. */
export function violationOf({ verdict }: RunModel, { op }: RunOperation): string | undefined {
  return verdict?.outcome === 'violated' && verdict.operations.includes(op) ? (verdict.name ?? 'unnamed') : undefined;
}

/** Returns the steps for an `acquire` call, except for its success. */
export function acquireSteps(model: RunModel, acquire: RunOperation): StoryEvent[] {
  const { process: who, op, from, outcome } = acquire;
  const failure =
    violationOf(model, acquire) === 'votes-left-by-refusal'
      ? text(`${who} gives up and leaves its key behind`, `${who} 放弃加锁，却留下了自己的 key`)
      : text(`${who} fails to acquire the lock`, `${who} 没拿到锁`);
  const woken = model.faults.length > 0 && model.events.find((event) => event.type === 'watch' && event.parent === op);
  const again = woken && model.childrenOf(op).find((sent) => sent.from > woken.time && setsWatch(sent));
  // The cards show a key only once the observer has reported it, which can be after the call has failed.
  const reported = (): number[] =>
    model.childrenOf(op).flatMap((sent) => model.changesBy(sent).map(({ state }) => state.time));
  return [
    { ...callStep(acquire, weights.filler - 1, requests(who), from), isBeginning: true },
    ...(outcome === 'fail'
      ? [{ ...callStep(acquire, weights.context, failure), seen: Math.max(acquire.to ?? from, ...reported()) }]
      : []),
    ...(again ? [callStep(again, weights.effect + 0.5, rechecks(who))] : []),
  ];
}

/** Returns the steps for what a client did after it acquired the lock. */
export function holderSteps(model: RunModel, { process: who, commands, releases, works }: ClientLane): StoryEvent[] {
  const writes = commands.filter((one) => one.name === 'write' && succeeded(one));
  // If a late write was rejected or never sent, describe that write and omit how the client discovered that it had lost
  // the lock.
  const isLate = writes.some(({ reply }) => reply === false);
  const stops = text(`${who} stops its work early`, `${who} 提前停止工作`);
  return [
    ...releases
      .filter((one) => succeeded(one) && !(isLate && one.reply === false))
      .map((one) => releaseStep(model, one)),
    ...works.filter(({ reply }) => reply === false && !isLate).map((work) => callStep(work, weights.proof, stops)),
    ...writes.map((write) => writeStep(model, write)),
  ];
}

function releaseStep(model: RunModel, release: RunOperation): StoryEvent {
  const { process: who, from, reply } = release;
  const effect = lockEffect(model, release);
  const late = (label: Text): StoryEvent => callStep(release, weights.effect + 0.5, label);
  if (effect?.kind === 'deleted-nothing')
    return late(text(`${who}’s release deletes nothing`, `${who} 的释放什么也没删`));
  // In a failed run, the blamed command has its own step.
  if (effect?.kind === 'deleted-other' && model.verdict?.outcome === 'holds')
    return late(text(`${who}’s release deletes ${effect.owner}’s lock`, `${who} 的释放删掉了 ${effect.owner} 的锁`));
  if (reply === false)
    return late(text(`${who} finds that it no longer holds the lock`, `${who} 发现锁已经不是自己的了`));
  if (['not-released', 'votes-left-by-release'].includes(violationOf(model, release) ?? ''))
    return late(text(`${who}’s release leaves its key behind`, `${who} 释放之后，它的 key 仍有残留`));
  return callStep(release, weights.filler + 1, text(`${who} releases the lock`, `${who} 释放锁`), from);
}

function writeStep(model: RunModel, write: RunOperation): StoryEvent {
  const { name, interval, operations = [] } = model.verdict ?? {};
  // The time when a write was observed in the store is known only for the two that a `stale-write` verdict cites.
  const time = name === 'stale-write' ? [interval?.from, interval?.to][operations.indexOf(write.op)] : undefined;
  return callStep(write, write.reply === false ? weights.proof : weights.context, describeWrite(model, write), time);
}

/** Distinguishes three outcomes: the store accepted the write, the store rejected it, or the client never sent it. */
function describeWrite(model: RunModel, write: RunOperation): Text {
  const { process: who, reply } = write;
  const violation = violationOf(model, write);
  if (violation === 'false-success')
    return text(`${who} reports a write that the store never accepted`, `${who} 报告写入成功，但存储并未接受`);
  if (reply !== false) {
    const [first, second, third] = model.verdict?.operations.map((op) => model.operations.get(op)) ?? [];
    return violation && first?.name === 'write' && second === write && !third
      ? text(`${who} overwrites ${first.process}’s write`, `${who} 覆盖了 ${first.process} 的写入`)
      : text(`${who} writes to the store`, `${who} 写入`);
  }
  if (lockEffect(model, write)?.kind === 'write-rejected')
    return text(`The store rejects ${who}’s write`, `数据库拒绝了 ${who} 的写入`);
  return violation
    ? text(`${who} skips its write`, `${who} 放弃了写入`)
    : text(`${who} detects that it lost the lock and skips its write`, `${who} 发现锁已丢失，放弃写入`);
}

/** Builds the steps that describe how a lock changed hands: acquisitions, expirations and wake-ups. */

import { expirationOf } from '../../src/common/run-model/lease-ends.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { setsWatch } from '../../src/common/run-model/operations.ts';
import { type Text, text } from '../../src/common/text/text.ts';
import { commandName } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Hold, Span } from '../model/run-types.ts';
import { acquireSteps, holderSteps, violationOf } from './lock-calls.ts';
import { withCitedEvents } from './lock-evidence.ts';
import { callStep, type StoryEvent, weights } from './story-event.ts';

/** Time window for attributing server reports and watch notifications to the same change, in nanoseconds. */
const mergeWindow = 300e6;

export function lockEvents(model: RunModel): StoryEvent[] {
  const calls = model.clients.flatMap((lane) => [
    ...lane.acquires.flatMap((acquire) => acquireSteps(model, acquire)),
    ...lane.holds.map((hold) => holdStep(model, hold)),
    ...holderSteps(model, lane),
  ]);
  const steps = [...calls, ...endSteps(model), ...wakeSteps(model)];
  const crowd = crowdStep(model);
  return withCitedEvents(model, crowd ? [crowd, ...steps.filter(({ time }) => time > crowd.time)] : steps);
}

/**
 * Returns the first step for a run with a lock queue. The step shows all waiting clients just before the first release
 * or fault.
 */
function crowdStep({ clients, faults, verdict }: RunModel): StoryEvent | undefined {
  const time =
    Math.min(...clients.flatMap(({ releases }) => releases[0]?.from ?? []), ...faults.map(({ from }) => from)) - 1;
  if (verdict?.name !== 'thundering-herd' && (verdict?.interval?.from ?? time) < time) return undefined;
  const isWatch = (sent: RunOperation): boolean => setsWatch(sent) && sent.from < time;
  const watches = clients.flatMap(({ commands }) => commands.findLast(isWatch) ?? []);
  if (watches.length < 2 || !Number.isFinite(time)) return undefined;
  const nodes = new Set(watches.map(({ key }) => key)).size;
  const [who, ops] = [watches.map(({ process }) => process), watches.map(({ op }) => op)];
  const label = text(
    `${who.length} waiters watch ${nodes === 1 ? 'the same node' : `${nodes} different nodes`}`,
    `${who.length} 个等待者${nodes === 1 ? '监听的都是同一个节点' : `分别监听 ${nodes} 个节点`}`,
  );
  return { time, weight: weights.effect + 0.5, who, ops, label };
}

function holdStep(model: RunModel, hold: Hold): StoryEvent {
  const { process, from, acquire } = hold;
  const { outcome, interval, operations = [] } = model.verdict ?? {};
  const others = model.clients
    .flatMap((lane) => (lane.process === process ? [] : lane.holds))
    .filter((other) => operations.includes(other.acquire.op) && other.from <= from)
    .filter(({ until = Infinity, leaseEnd = Infinity }) => Math.min(until, leaseEnd) > from);
  const label = describeAcquisition(model, acquire, others.map((other) => other.process).join(', '));
  // Both clients must still hold the lock when the step is shown.
  const reported = grantReportedAt(model, hold);
  const seen = others.length > 0 && reported >= (interval?.to ?? 0) ? from : reported;
  const handoff = outcome === 'holds' ? handoffTo(model, hold) : undefined;
  return { ...callStep(acquire, weights.effect, label), seen, handoff };
}

/** @param others the clients that still hold the lock */
function describeAcquisition(model: RunModel, acquire: RunOperation, others: string): Text {
  const { process: who, op } = acquire;
  const { operations = [], guilty: blamed = -1 } = model.verdict ?? {};
  const violation = violationOf(model, acquire);
  const waiter =
    violation === 'overtaken' && operations[1] === op && model.operations.get(operations[0] ?? -1)?.process;
  if (waiter) return text(`${who} acquires the lock ahead of ${waiter}`, `${who} 抢在 ${waiter} 之前拿到锁`);
  // If the verdict cites only this `acquire` call and blames one of its commands, the client was wrong to assume that
  // it held the lock.
  if (violation && operations.length === 1 && model.operations.get(blamed)?.parent === op)
    return text(`${who} wrongly assumes that it holds the lock`, `${who} 以为自己拿到了锁`);
  if (violation && others)
    return text(
      `${who} acquires the lock while it is still held by ${others}`,
      `${who} 也拿到了锁，而 ${others} 仍在持有`,
    );
  const tries = blamed === op ? triesOf(model, op) : 1;
  return tries > 1
    ? text(`${who} acquires the lock after ${tries} attempts`, `${who} 第 ${tries} 次尝试才拿到锁`)
    : text(`${who} acquires the lock`, `${who} 拿到锁`);
}

/** Mentions the release that preceded an acquisition. Two acquisitions in a row would otherwise look like an overlap. */
function handoffTo(model: RunModel, { process, key, from }: Hold): StoryEvent['handoff'] {
  const earlier = model.clients.flatMap(({ holds }) => holds.filter((hold) => hold.key === key && hold.from < from));
  const previous = earlier.sort((a, b) => a.from - b.from).at(-1);
  const release = previous?.release;
  if (!release || release.process === process || release.from > from || release.reply !== true) return undefined;
  if ((previous.leaseEnd ?? Number.POSITIVE_INFINITY) < release.from) return undefined;
  const { op, process: other } = release;
  const label = text(`${process} acquires the lock after ${other} releases it`, `${other} 释放之后，${process} 拿到锁`);
  return { op, label };
}

/**
 * Returns the time by which every granting server had reported the new holder, in nanoseconds. Before that time, the
 * panel still shows the previous holder.
 */
function grantReportedAt(model: RunModel, { process, key, from }: Hold): number {
  const rows = model.services.flatMap(({ keys }) => keys.filter((row) => row.key === key));
  const own = rows.flatMap(({ spans }) => spans.filter(({ owner }) => owner === process));
  return Math.max(from, ...own.map((span) => span.from).filter((time) => Math.abs(time - from) < mergeWindow));
}

/** Returns the highest number of times that an operation sent the same command. */
function triesOf(model: RunModel, op: number): number {
  const sent = model.childrenOf(op);
  const alike = Map.groupBy(sent, ({ name, service, args }) => `${service} ${name} ${JSON.stringify(args)}`);
  return Math.max(1, ...[...alike.values()].map(({ length }) => length));
}

/**
 * Returns a step for each lock that a client lost without releasing it. Returns no steps if several independent servers
 * vote on the lock, because no single server determines the owner.
 */
function endSteps(model: RunModel): StoryEvent[] {
  const locks = new Set(model.clients.flatMap(({ acquires }) => acquires.map(({ key }) => key)));
  const rows = model.services.flatMap(({ keys }) => keys.filter(({ key }) => locks.has(key)));
  const voters = new Set(rows.filter(({ service }) => !model.service(service)?.grouped).map(({ service }) => service));
  if (voters.size > 1) return [];
  const steps = rows.flatMap(({ spans }) => spans.flatMap((span) => endStep(model, span)));
  const isFirst = (step: StoryEvent, i: number): boolean =>
    !steps.some((other, j) => j < i && other.who[0] === step.who[0] && Math.abs(other.time - step.time) < mergeWindow);
  // Give the highest weight to the first time a client lost the lock, because that is when the problem began.
  return steps
    .filter(isFirst)
    .sort((a, b) => a.time - b.time)
    .map((step, i) => ({ ...step, weight: i === 0 ? weights.effect + 0.3 : weights.context }));
}

function endStep(model: RunModel, { owner, to, end }: Span): StoryEvent[] {
  if (!owner || !end || to === undefined) return [];
  // The server's report can arrive after the next client has acquired the lock.
  const next = model.clients.flatMap(({ holds }) =>
    holds.filter(({ process, from }) => process !== owner && from <= to),
  );
  const after = Math.max(...next.map(({ from }) => from));
  const common = { time: to - after < mergeWindow ? after - 1 : to, seen: to, who: [owner], weight: weights.effect };
  if (end.cause === 'expired') {
    const label = text(`${owner}’s lease expires`, `${owner} 的租约到期`);
    return [{ ...common, time: expirationOf(model, end.state), label }];
  }
  if (end.cause === 'closeSession') {
    const hold = model.client(owner)?.holds.findLast(({ from }) => from <= to);
    const isBusy = hold && (hold.release === undefined || hold.release.from > to);
    const label = text(`${owner}’s session ends, which releases its lock`, `${owner} 的会话结束，锁随之释放`);
    return isBusy ? [{ ...common, label }] : [];
  }
  const { by } = end;
  if (!by || by.process === owner || by.op !== model.verdict?.guilty) return [];
  const [who, command] = [by.process, commandName(by.name)];
  const label = text(`${who}’s ${command} deletes ${owner}’s lock`, `${who} 的 ${command} 删掉了 ${owner} 的锁`);
  // The verdict cites the time at which the command was sent. A command that was delayed is listed when it took effect.
  const wasDelayed = model.client(owner)?.holds.some(({ from }) => by.from < from && from <= to);
  return [{ ...common, time: wasDelayed ? Math.max(common.time, by.from) : by.from, ops: [by.op], label }];
}

/** Returns a step for each znode change that wakes up more than one waiting client. */
function wakeSteps(model: RunModel): StoryEvent[] {
  const steps: { from: number; to: number; key: string; who: Set<string> }[] = [];
  let released = 0;
  for (const event of model.events) {
    if (event.type === 'invoke' && event.operation === 'release') {
      // Show the step once the woken clients have set their watches again, just before the next release.
      const last = steps.at(-1);
      if (last && last.from > released && event.time - last.to < mergeWindow) last.to = event.time - 1;
      released = event.time;
    }
    if (event.type !== 'watch') continue;
    const { time, key, process } = event;
    // A watch can outlive the `acquire` call that set it, but that client is no longer a waiter.
    if ((model.operations.get(event.parent)?.to ?? time) < time) continue;
    const same = steps.findLast((step) => step.key === key && time - step.from < mergeWindow);
    if (same && same.from > released) {
      same.who.add(process);
      same.to = time;
    } else steps.push({ from: time, to: time, key, who: new Set([process]) });
  }
  return steps.flatMap(({ from, to, who }) => {
    const label = text(`${who.size} waiters wake up`, `${who.size} 个等待者被唤醒`);
    return who.size > 1 ? { time: from, seen: to, weight: weights.effect, who: [...who], label } : [];
  });
}

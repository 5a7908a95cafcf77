/** Builds the steps that describe lock acquisitions, releases, expirations and work in the critical section. */

import { commandName } from '../model/format.ts';
import { setsWatch } from '../model/lock-effects.ts';
import type { RunModel } from '../model/run-model.ts';
import type { ClientLane, Hold, Operation, Span } from '../model/run-types.ts';
import { releaseBeat, writeBeat } from './lock-calls.ts';
import { withCitedEvents } from './lock-evidence.ts';
import { lockStrings } from './lock-strings.ts';
import { issuedBy, type StoryEvent, weights } from './story-event.ts';

/** Time window for attributing server reports and watch notifications to the same change, in nanoseconds. */
const mergeWindow = 300e6;

export function lockEvents(model: RunModel): StoryEvent[] {
  const beats = [...model.clients.flatMap((lane) => clientBeats(model, lane)), ...endBeats(model), ...wakeBeats(model)];
  const crowd = crowdBeat(model);
  return withCitedEvents(model, crowd ? [crowd, ...beats.filter(({ time }) => time > crowd.time)] : beats);
}

/**
 * Returns the first step for a run with a lock queue. The step shows all waiting clients just before the first release
 * or fault.
 */
function crowdBeat({ clients, faults, verdict }: RunModel): StoryEvent | undefined {
  const time =
    Math.min(...clients.flatMap(({ releases }) => releases[0]?.from ?? []), ...faults.map(({ from }) => from)) - 1;
  if (verdict?.name !== 'thundering-herd' && (verdict?.interval?.from ?? time) < time) return undefined;
  const isWatch = (sent: Operation): boolean => setsWatch(sent) && sent.from < time;
  const watches = clients.flatMap(({ commands }) => commands.findLast(isWatch) ?? []);
  if (watches.length < 2 || !Number.isFinite(time)) return undefined;
  const nodes = new Set(watches.map(({ key }) => key)).size;
  const [who, ops] = [watches.map(({ process }) => process), watches.map(({ op }) => op)];
  return { time, weight: weights.follows + 0.5, who, ops, describe: (t) => t.watch(watches.length, nodes) };
}

function clientBeats(model: RunModel, lane: ClientLane): StoryEvent[] {
  const who = [lane.process];
  const [name] = who as [string];
  const beats: StoryEvent[] = lane.acquires.map(({ op, from }) => ({
    ...{ time: from, weight: weights.fills - 1, who, ops: [op], isBeginning: true, describe: (t) => t.asks(name) },
  }));
  for (const { op, to, outcome } of lane.acquires) {
    if (outcome === 'fail' && to !== undefined) {
      const leavesKey = model.verdict?.name === 'votes-left-by-refusal' && model.verdict.operations.includes(op);
      const describe: StoryEvent['describe'] = (t) =>
        leavesKey ? t.say(lockStrings.abandonsKey(name)) : t.isRefused(name);
      beats.push({ time: to, weight: weights.next, who, ops: [op], describe });
    }
  }
  for (const acquire of lane.acquires) {
    const woken = model.events.find((event) => event.type === 'watch' && event.parent === acquire.op);
    const again =
      woken &&
      model.faults.length > 0 &&
      issuedBy(model, acquire.op).find((sent) => sent.from > woken.time && setsWatch(sent));
    if (again)
      beats.push({
        time: again.to ?? again.from,
        weight: weights.follows + 0.5,
        who,
        ops: [again.op],
        describe: (t) => t.looksAgain(name),
      });
  }
  for (const hold of lane.holds) beats.push(holdBeat(model, hold));
  // If a late write was rejected or never sent, describe that write and omit how the client discovered that it had lost
  // the lock.
  const isLate = lane.commands.some((command) => command.name === 'write' && command.reply === false);
  for (const release of lane.releases)
    if (!isLate || release.reply !== false) beats.push(...releaseBeat(model, release));
  for (const { op, to, reply } of lane.works) {
    if (reply === false && to !== undefined && !isLate) {
      beats.push({ time: to, weight: weights.proof, who, ops: [op], describe: (t) => t.stopsWork(name) });
    }
  }
  for (const write of lane.commands) if (write.name === 'write') beats.push(...writeBeat(model, write));
  return beats;
}

function holdBeat(model: RunModel, hold: Hold): StoryEvent {
  const {
    process,
    from,
    acquire: { op },
  } = hold;
  const { outcome, operations = [], guilty } = model.verdict ?? {};
  const isProof = outcome === 'violated' && operations.includes(op);
  const others = model.clients.flatMap(({ holds }) =>
    holds.filter((other) => {
      const end = Math.min(other.until ?? Number.POSITIVE_INFINITY, other.leaseEnd ?? Number.POSITIVE_INFINITY);
      return operations.includes(other.acquire.op) && other.process !== process && other.from <= from && end > from;
    }),
  );
  const beside = others.map((other) => other.process).join(', ');
  const tries = guilty === op ? triesOf(model, op) : 1;
  // If the verdict cites only this `acquire` call and blames one of its commands, the client was wrong to assume that
  // it held the lock.
  const isBelief = isProof && operations.length === 1 && model.operations.get(guilty ?? -1)?.parent === op;
  const isUnfair = model.verdict?.name === 'overtaken' && operations[1] === op;
  const overtaken = isUnfair ? model.operations.get(operations[0] ?? -1)?.process : undefined;
  // Both clients must still hold the lock when the step is shown.
  const reported = grantReportedAt(model, hold);
  const seen = beside && reported >= (model.verdict?.interval?.to ?? 0) ? from : reported;
  return {
    ...{ time: from, seen, weight: weights.follows, who: [process], ops: [op] },
    handoff: outcome === 'holds' ? handoffTo(model, hold) : undefined,
    describe: (t) => {
      if (overtaken) return t.say(lockStrings.overtakes(process, overtaken));
      if (isBelief) return t.believes(process);
      return isProof && beside ? t.getsBeside(process, beside) : t.gets(process, tries);
    },
  };
}

/** Mentions the release that preceded an acquisition. Two acquisitions in a row would otherwise look like an overlap. */
function handoffTo(model: RunModel, { process, key, from }: Hold): StoryEvent['handoff'] {
  const earlier = model.clients.flatMap(({ holds }) => holds.filter((hold) => hold.key === key && hold.from < from));
  const previous = earlier.sort((a, b) => a.from - b.from).at(-1);
  const release = previous?.release;
  if (!release || release.process === process || release.from > from || release.reply !== true) return undefined;
  if ((previous.leaseEnd ?? Number.POSITIVE_INFINITY) < release.from) return undefined;
  return { op: release.op, describe: (t) => t.say(lockStrings.followsRelease(process, release.process)) };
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
  const sent = issuedBy(model, op);
  const alike = Map.groupBy(sent, ({ name, service, args }) => `${service} ${name} ${JSON.stringify(args)}`);
  return Math.max(1, ...[...alike.values()].map(({ length }) => length));
}

/**
 * Returns a step for each lock that a client lost without releasing it. Returns no steps if several independent servers
 * vote on the lock, because no single server determines the owner.
 */
function endBeats(model: RunModel): StoryEvent[] {
  const locks = new Set(model.clients.flatMap(({ acquires }) => acquires.map(({ key }) => key)));
  const rows = model.services.flatMap(({ keys }) => keys.filter(({ key }) => locks.has(key)));
  const voters = new Set(rows.filter(({ service }) => !model.service(service)?.grouped).map(({ service }) => service));
  if (voters.size > 1) return [];
  const beats = rows.flatMap(({ spans }) => spans.flatMap((span) => endBeat(model, span)));
  const isFirst = (beat: StoryEvent, i: number): boolean =>
    !beats.some((other, j) => j < i && other.who[0] === beat.who[0] && Math.abs(other.time - beat.time) < mergeWindow);
  // Give the highest weight to the first time a client lost the lock, because that is when the problem began.
  return beats
    .filter(isFirst)
    .sort((a, b) => a.time - b.time)
    .map((beat, i) => ({ ...beat, weight: i === 0 ? weights.follows + 0.3 : weights.next }));
}

function endBeat(model: RunModel, { owner, to, end }: Span): StoryEvent[] {
  if (!owner || !end || to === undefined) return [];
  // The server's report can arrive after the next client has acquired the lock.
  const next = model.clients.flatMap(({ holds }) =>
    holds.filter(({ process, from }) => process !== owner && from <= to),
  );
  const after = Math.max(...next.map(({ from }) => from));
  const common = { time: to - after < mergeWindow ? after - 1 : to, seen: to, who: [owner], weight: weights.follows };
  if (end.cause === 'expired') return [{ ...common, describe: (t) => t.runsOut(owner) }];
  if (end.cause === 'closeSession') {
    const hold = model.client(owner)?.holds.findLast(({ from }) => from <= to);
    const isBusy = hold && (hold.release === undefined || hold.release.from > to);
    return isBusy ? [{ ...common, describe: (t) => t.sessionEnds(owner) }] : [];
  }
  const { by } = end;
  if (!by || by.process === owner || by.op !== model.verdict?.guilty) return [];
  const time = Math.max(common.time, by.from);
  return [{ ...common, time, ops: [by.op], describe: (t) => t.removes(by.process, commandName(by.name), owner) }];
}

/** Returns a step for each znode change that wakes up more than one waiting client. */
function wakeBeats(model: RunModel): StoryEvent[] {
  const beats: { from: number; to: number; key: string; who: Set<string> }[] = [];
  let released = 0;
  for (const event of model.events) {
    if (event.type === 'invoke' && event.operation === 'release') {
      // Show the step once the woken clients have set their watches again, just before the next release.
      const last = beats.at(-1);
      if (last && last.from > released && event.time - last.to < mergeWindow) last.to = event.time - 1;
      released = event.time;
    }
    if (event.type !== 'watch') continue;
    const { time, key, process } = event;
    // A watch can outlive the `acquire` call that set it, but that client is no longer a waiter.
    if ((model.operations.get(event.parent)?.to ?? time) < time) continue;
    const same = beats.findLast((beat) => beat.key === key && time - beat.from < mergeWindow);
    if (same && same.from > released) {
      same.who.add(process);
      same.to = time;
    } else beats.push({ from: time, to: time, key, who: new Set([process]) });
  }
  return beats
    .filter(({ who }) => who.size > 1)
    .map(({ from, to, who }) => ({
      time: from,
      seen: to,
      weight: weights.follows,
      who: [...who],
      describe: (t) => t.wakes(who.size),
    }));
}

/** Explains work that a message caused twice, too late, without its data or not at all. */
import { lookupBy } from '../../../common/run-model/interval-index.ts';
import { text } from '../../../common/text/text.ts';
import type { RecordedFault, RecordedHandling, RecordedStep } from '../../run/record/recorded-run.ts';
import { isPolled, isPublish, isSql, requestOf, settlementOf, wasRejected } from '../../run/record/steps.ts';
import type { Calls } from '../calls/calls.ts';
import { findRepeat, repeatCause } from '../calls/repeated-calls.ts';
import { type Cause, type Citation, cite } from '../citations.ts';
import { outlineAround } from '../outlines.ts';
import { accumulates, alike, hasSameArguments, sentAt, usesTargetOf } from '../writes.ts';

const captions = {
  published: text('published the message', '发布了消息'),
  lost: text('published this message, but the broker never received it', '发布了这条消息，但消息代理没有收到'),
  unpublished: text(
    'never published this message, which follows in a run without faults',
    '没有发布这条消息（取自无故障的运行）',
  ),
  volatileQueue: text(
    'published this message to a queue that is not durable, so the restart deleted both',
    '把这条消息发布到了非持久队列，重启后队列和消息都被删除',
  ),
  transientMessage: text(
    'published this message without making it persistent, so the restart deleted it',
    '发布这条消息时没有设置持久化，重启后它被删除',
  ),
  late: text('received the message late', '很晚才收到消息'),
  unacknowledged: text('received a message that needs no acknowledgment', '收到一条无需确认的消息'),
  vanished: text('received this message, which was never redelivered', '收到了这条消息，但它没有被重新投递'),
  skipped: text(
    'found that record after the redelivery, and skipped the work',
    '在重新投递后发现了这条记录，于是跳过了工作',
  ),
} as const;

const as = (role: Citation['role'], step: RecordedStep | undefined, caption: keyof typeof captions): Citation[] =>
  step ? [{ role, step, caption: captions[caption] }] : [];

const handlingsOf = ({ run }: Calls): RecordedHandling[] =>
  run.handlings.filter(({ arrival, isReply }) => arrival.invoke && !isReply);

const ofHandling = lookupBy(({ handling }: RecordedStep) => handling);

/** Returns what a handler changed that the invariant can depend on. */
const effectsOf = (calls: Calls, handling: RecordedHandling): RecordedStep[] =>
  ofHandling(handling, calls.effects).filter((step) => calls.mayBeChecked(step));

const firstOf = (handling: RecordedHandling): RecordedHandling =>
  handling.previous ? firstOf(handling.previous) : handling;

export function messageCause(calls: Calls, fault: RecordedFault): Cause | undefined {
  if (fault.fault.fault === 'late-message') return lateMessage(calls, fault);
  return (
    earlyPublish(calls) ?? repeatedWork(calls, fault) ?? volatileMessage(calls, fault) ?? missingWork(calls, fault)
  );
}

function volatileMessage({ run }: Calls, { step }: RecordedFault): Cause | undefined {
  const [[queue, what] = []] = run.losses ?? [];
  if (!queue) return undefined;
  const lost = run.handlings.find(({ delivery }) => delivery.queue === queue && delivery.state === 'lost');
  const remedy = what === 'queue' ? 'volatileQueue' : 'transientMessage';
  return { cited: as('lost', (lost ?? step.handling)?.publish ?? step, remedy), remedy };
}

function lateMessage(calls: Calls, { step: arrival }: RecordedFault): Cause {
  const own = calls.run.steps.filter((step) => step.handling === arrival.handling && step.after);
  const overtaking = calls.writes.applied.filter((one) => one.overtakes && calls.mayBeChecked(one));
  const related = own.filter((step) => overtaking.some((one) => usesTargetOf(step, one)));
  const write = related.find((step) => calls.writes.all.includes(step)) ?? related[0];
  const conflict = overtaking.findLast((one) => !write || usesTargetOf(write, one));
  const next = write && calls.writes.all.includes(write) ? cite({ write }) : cite({ check: write });
  const cited = [...cite({ conflict }), ...as('late', arrival, 'late'), ...next];
  return { cited, ...(write && { blamed: write }), remedy: 'messageOrder' };
}

function repeatedWork(calls: Calls, { fault }: RecordedFault): Cause | undefined {
  const handlings = handlingsOf(calls);
  const isCopy = (
    { publish: one, queue }: RecordedHandling,
    { publish: other, queue: otherQueue }: RecordedHandling,
  ): boolean => {
    if (!one || !other || queue !== otherQueue || requestOf(one) !== requestOf(other)) return false;
    const isExtra = alike(one, calls.effects).length > alike(one, calls.normal.effects).length;
    return hasSameArguments(one, other) || (isExtra && one.attempt === other.attempt);
  };
  for (const [i, second] of handlings.entries()) {
    for (const first of handlings
      .slice(0, i)
      .filter((one) => firstOf(one) === firstOf(second) || isCopy(one, second))) {
      const earlier = effectsOf(calls, first);
      const again = effectsOf(calls, second).find((one) => alike(one, earlier).length > 0);
      if (!again) continue;
      const [applied, repeated = again] = [...alike(again, earlier).slice(0, 1), again].sort(
        (a, b) => sentAt(a) - sentAt(b),
      );
      const isRedelivery = firstOf(first) === firstOf(second);
      const copy = cite(isRedelivery ? { redelivered: second.arrival } : { republished: second.publish });
      // No transaction covers a call, so a stored message ID would not prevent its repeat.
      const repeat = again.command.call && findRepeat(calls);
      const ofCall = repeat && repeatCause(calls, repeat);
      if (ofCall)
        return { ...ofCall, cited: [...ofCall.cited, ...copy].sort((a, b) => sentAt(a.step) - sentAt(b.step)) };
      const check = calls.run.steps.findLast(
        (step) => step.handling === first && step.overtakes === false && step.command.statement.role === 'read',
      );
      // Writing the same values again does harm only if newer ones were written in between.
      const newer = calls.writes.applied.findLast(
        (one) =>
          usesTargetOf(one, repeated) &&
          !hasSameArguments(one, repeated) &&
          sentAt(one) < sentAt(repeated) &&
          one.issuedAt > first.arrival.issuedAt,
      );
      if (newer && applied && hasSameArguments(applied, repeated) && !accumulates(repeated))
        return {
          cited: [...cite({ conflict: newer }), ...copy, ...cite({ repeated })],
          blamed: repeated,
          remedy: 'messageOrder',
        };
      const isRace = fault.fault === 'redeliver' && check !== undefined;
      const cited = [...(isRace ? cite({ check }) : []), ...cite({ applied, repeated }), ...copy];
      return {
        cited: cited.sort((a, b) => sentAt(a.step) - sentAt(b.step)),
        blamed: isRace ? check : repeated,
        remedy: isRace ? 'concurrentRedelivery' : isRedelivery ? 'redelivered' : 'republished',
      };
    }
  }
  return undefined;
}

/** Recognizes a message whose sender did not commit what it commits after publishing in a run without faults. */
function earlyPublish(calls: Calls): Cause | undefined {
  const { normal, writes, run } = calls;
  for (const handling of handlingsOf(calls)) {
    const { publish } = handling;
    const [applied] = effectsOf(calls, handling);
    const [usual] = publish?.attempt ? alike(publish, normal.effects) : [];
    if (!publish || !applied || !usual) continue;
    const isOwn = ({ parent }: RecordedStep): boolean => parent === publish.parent;
    const [missing] = writes.likeliest(
      normal.writes.applied.filter(
        (one) =>
          one.parent === usual.parent &&
          isSql(one) &&
          (normal.writes.visibleAt(one) > sentAt(usual) || one.command.transaction !== undefined) &&
          !alike(one, writes.applied).some(isOwn),
      ),
    );
    if (!missing || !(writes.isSuspect(missing) || !run.violation?.query)) continue;
    const lost = alike(missing, writes.all).find(isOwn);
    const cited = [
      ...as('published', publish, 'published'),
      ...cite(lost ? { lost } : { missing }),
      ...cite({ applied }),
    ];
    return { cited, remedy: 'earlyPublish' };
  }
  return undefined;
}

function missingWork(calls: Calls, fault: RecordedFault): Cause | undefined {
  const { normal, effects } = calls;
  const expected = normal.effects.filter((one) => one.handling && calls.mayBeChecked(one));
  const lacking = expected.filter((one) => alike(one, expected).length > alike(one, effects).length);
  const { handling } = fault.step;
  const missing = lacking.find((one) => one.handling?.queue === handling?.queue);
  if (handling && missing) return unfinishedHandler(calls, handling, missing, fault);
  const usual = lacking[0]?.handling?.publish;
  if (!usual || alike(usual, effects).length >= alike(usual, normal.effects).length) return undefined;
  const lost = alike(usual, calls.run.steps).findLast(({ isLost }) => isLost);
  const message = lost ? as('lost', lost, 'lost') : as('missing', usual, 'unpublished');
  const own = calls.writes.applied.filter((one) => one.parent === (lost ?? fault.step).parent && !isPublish(one));
  if (!lost || lost.attempt) {
    const applied = calls.writes.likeliest(own).at(-1);
    const remedy = applied && isPolled(applied) ? 'earlyDone' : 'lostMessage';
    return applied && { cited: [...cite({ applied }), ...message], ...(lost && { blamed: lost }), remedy };
  }
  const continued =
    own.find(({ issuedAt }) => issuedAt > lost.issuedAt) ?? (handling && settlementOf(calls.run.steps, handling));
  const isUnconfirmed = lost.command.amqp?.mode === 'unconfirmed';
  const remedy = isUnconfirmed ? 'unconfirmedPublish' : continued || isPolled(lost) ? 'earlyDone' : 'lostMessage';
  return { cited: [...message, ...cite({ continued })], remedy };
}

function unfinishedHandler(
  calls: Calls,
  handling: RecordedHandling,
  missing: RecordedStep,
  { step }: RecordedFault,
): Cause | undefined {
  const { steps } = calls.run;
  const next = handlingsOf(calls).findLast((one) => one !== handling && firstOf(one) === firstOf(handling));
  const settlement = settlementOf(steps, next ?? handling);
  const undone = cite({ fault: step, missing });
  if (handling.delivery.noAck)
    return {
      cited: [...as('settled', handling.arrival, 'unacknowledged'), ...undone],
      blamed: step,
      remedy: 'automaticAck',
    };
  if (!next && handling.delivery.state === 'lost' && !settlement && !calls.run.unhandled.includes(handling.queue))
    return { cited: [...as('settled', handling.arrival, 'vanished'), ...undone], blamed: step, remedy: 'deletedQueue' };
  if (!settlement) return undefined;
  const settled = cite({ settled: settlement });
  // A handler that is not awaited can send its first command before the acknowledgment.
  const isEarly =
    settlement.issuedAt <= Math.max(step.issuedAt, step.reply ? (step.time ?? 0) : 0) ||
    outlineAround(calls.normal, missing).facts.some(({ name }) => name === 'acknowledged-before-write');
  if (!next && isEarly) return { cited: [...settled, ...undone], remedy: 'earlyAck' };
  if (!next || next.arrival.issuedAt < step.issuedAt || wasRejected(steps, next))
    return { cited: [...undone, ...settled], blamed: settlement, remedy: 'droppedMessage' };
  const marks = calls.writes.applied.filter((one) => one.handling === handling);
  const found = steps.findLast((one) => one.handling === next && marks.some((mark) => usesTargetOf(one, mark)));
  const applied = found && marks.find((mark) => usesTargetOf(found, mark));
  return applied && { cited: [...cite({ applied, missing }), ...as('retried', found, 'skipped')], remedy: 'earlyMark' };
}

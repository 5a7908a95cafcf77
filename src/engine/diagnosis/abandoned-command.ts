/** Describes what the code did instead of retrying a failed command until it succeeded. */

import type { Interval } from '../../common/run-model/fault-intervals.ts';
import { endOf, isCall } from '../../common/run-model/operations.ts';
import { formatTimes } from '../../common/text/formatting.ts';
import { type Text, text } from '../../common/text/text.ts';
import { type Evidence, linkFaults, type Reaction, wasKilled } from './evidence.ts';
import { activityText, commandText, exchangeText, listOf, phrase, quote, sentences } from './phrases.ts';
import { type Command, following, hasFailed, isBackground, isBoundary, isChange, isRead } from './trace.ts';

export type ErrorHandling = Omit<Reaction, 'task' | 'time'>;

interface Abandoned {
  readonly evidence: Evidence;
  /** The last failed attempt, and the number of attempts. */
  readonly last: Command;
  readonly count: number;
  /** Whether the history shows that the command took effect anyway. */
  readonly executed: boolean;
  readonly next: readonly Command[];
  /** The first change after the failure, if the checker blamed it. */
  readonly damage: Command | undefined;
}

const cleanup = /\b(?:clearInterval|clearTimeout|cancel|stop|close|abort|shutdown|interrupt)\w*(?:\.set|\?\.)?\(/i;

export function abandoned(evidence: Evidence, last: Command, count: number, executed: boolean): ErrorHandling {
  if (isBackground(last)) return { reaction: stoppedInBackground };
  const next = following(last);
  const damage = next.find(isChange) === evidence.blamed ? evidence.blamed : undefined;
  const facts = { evidence, last, count, executed, next, damage };
  if (!last.task.completion || wasKilled(evidence, last.task)) return neverFinished(facts);
  const found = leftBackgroundWork(facts) ?? assumedRollback(facts) ?? possiblyCorrect(facts) ?? ignoredError(facts);
  return { ...found, reaction: sentences(describeNextSteps(facts), found.reaction) };
}

const stoppedInBackground = text(
  'This command runs in the background, and no later attempt succeeded.',
  '这条命令在后台执行，之后再也没有成功过。',
);

function neverFinished(facts: Abandoned): ErrorHandling {
  const sent = facts.next.slice(0, 3).map(commandText);
  const reaction = sentences(
    text('No later attempt succeeded.', '之后再也没有成功过。'),
    sent.length > 0 && phrase('The code then sent {0}.', '随后代码发送了 {0}。', listOf(sent)),
  );
  return facts.damage ? { ...ignoredError(facts), reaction, isOrigin: true } : { reaction };
}

function describeNextSteps({ evidence, last, count, next }: Abandoned): Text {
  const activity = activityText(last.task, next);
  // A retry that fails while it connects sends no command, so the history does not show it.
  const hidesRetry = ({ from }: Interval): boolean => from > endOf(last) && from < endOf(last.task);
  if (count === 1 && linkFaults(evidence, last, 'sever').some(hidesRetry))
    return phrase('No retry reached the server, and the code {0}.', '没有任何重试到达服务器，随后代码{0}。', activity);
  const stopped = count > 1 ? text('stopped retrying', '不再重试') : text('did not retry', '没有重试');
  return phrase('The code {0}: it {1}.', '代码{0}，而是{1}。', stopped, activity);
}

function leftBackgroundWork({ evidence, last }: Abandoned): ErrorHandling | undefined {
  const { task, process } = last;
  // A watchdog is meant to outlive every other operation.
  if (task.name !== 'release') return undefined;
  const leftover = evidence.commands
    .filter((one) => one.process === process && one.task !== task && one.task.from <= task.from)
    .filter((one) => isBackground(one) && one.from > endOf(task) && one.outcome === 'ok');
  if (!leftover[0] || leftover.length < 2) return undefined;
  const line = evidence.index.nextMatch(last.line, cleanup);
  const reaction = phrase(
    'Afterward, {0} still sent {1} {2} in the background.',
    '此后 {0} 仍在后台发送 {1}，共 {3} 次。',
    process,
    commandText(leftover[0]),
    formatTimes(leftover.length),
    leftover.length,
  );
  const advice = phrase(
    'Stop the background work{0} even if {1} fails: do it first, or in a `finally` or `defer` block.',
    '即使 {1} 失败也要停止后台任务{0}：先停止它，或放到 `finally`、`defer` 里。',
    line ? phrase(' (line {0})', '（第 {0} 行）', line.line) : '',
    quote(last.name),
  );
  return { reaction, advice, line, isMistake: true };
}

function assumedRollback({ last, damage }: Abandoned): Partial<ErrorHandling> | undefined {
  if (last.task.outcome !== 'info' || !damage || last.name !== 'COMMIT' || last.outcome !== 'unknown') return undefined;
  const advice = phrase(
    'A transaction can commit even if `COMMIT` gets no response. Send {0} only after the database has confirmed the outcome.',
    '即使 `COMMIT` 没有收到响应，事务也可能已经提交。请先向数据库确认结果，再决定是否发送 {0}。',
    commandText(damage),
  );
  return { advice, command: damage, isMistake: true };
}

/** Passing the error to the caller, checking what happened, or relying on another server can all be correct. */
function possiblyCorrect({ evidence, last, count, executed, next }: Abandoned): Partial<ErrorHandling> | undefined {
  const { task, service } = last;
  if (task.outcome === 'info') return {};
  const sent = next.filter((one) => !isBoundary(one));
  const checked = sent.slice(0, 1).find((one) => one.service === service && isRead(one) && !hasFailed(one));
  if (checked) return { reaction: phrase('{0}.', '{0}。', exchangeText(checked)) };
  const isPeer = (other = ''): boolean =>
    other !== service && other.replace(/\d+$/, '') === service?.replace(/\d+$/, '');
  const reliedOnPeers = task.commands.some((one) => one.name === last.name && !hasFailed(one) && isPeer(one.service));
  const isUnrelatedRead = isRead(last) && evidence.blamed !== undefined && evidence.blamed.task !== task;
  const followedUp = sent.some((one) => one.service === service && (count > 1 || executed || !hasFailed(one)));
  return reliedOnPeers || isUnrelatedRead || (isCall(last) && followedUp) ? {} : undefined;
}

function ignoredError({ last, executed }: Abandoned): Partial<ErrorHandling> {
  return { advice: uncheckedAdvice(last, executed), isMistake: true };
}

function uncheckedAdvice(command: Command, executed: boolean): Text {
  const name = quote(command.name);
  if (executed && isCall(command)) {
    return phrase(
      'Nothing more was sent to {1}, so the effect of {0} remained. Retry a call until it gets a response, or compensate for it as if it had succeeded.',
      '之后没有再向 {1} 发送任何请求，{0} 的效果因此留了下来。没有响应的调用要重试到有响应为止，或者当作已成功来补偿。',
      name,
      command.service ?? '',
    );
  }
  if (command.name === 'COMMIT') {
    return text(
      'The code continued without confirming whether the transaction had committed. Pass the error from `COMMIT` to the caller, or read the outcome from the database before acting on it.',
      '代码没有确认事务是否已提交就继续执行了。请把 `COMMIT` 的错误交给调用方，或先从数据库查明结果再行动。',
    );
  }
  if (executed) {
    return phrase(
      'An error does not mean that {0} had no effect. Find out what happened before continuing, or pass the error to the caller.',
      '报错并不代表 {0} 没有生效。请先查明结果再继续，或把错误交给调用方。',
      name,
    );
  }
  return phrase(
    'The code continued without a successful response to {0}. Keep retrying until the outcome is known, or pass the error to the caller.',
    '代码没有等到 {0} 成功就继续执行了。请一直重试到结果明确为止，或把错误交给调用方。',
    name,
  );
}

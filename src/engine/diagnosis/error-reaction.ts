/** Describes what the code did after a fault made one of its commands fail. */

import type { Interval } from '../../common/run-model/fault-intervals.ts';
import type { Change } from '../../common/run-model/model-types.ts';
import { endOf, observerLag, succeeded } from '../../common/run-model/operations.ts';
import { writtenAt } from '../../common/run-model/row-changes.ts';
import { type Text, text } from '../../common/text/text.ts';
import { abandoned, type ErrorHandling } from './abandoned-command.ts';
import { wasRestarted } from './aborted-transactions.ts';
import { type Evidence, linkFaults, type Reaction, wasKilled } from './evidence.ts';
import { activityText, exchangeText, phrase, quote, responseText, sentences, taskText } from './phrases.ts';
import { type Command, following, hasFailed, isBackground, isBoundary, isRead, isSameRequest } from './trace.ts';

/** The failed attempts at one command, and the attempt that finally got a regular response, if any. */
interface Attempts {
  readonly first: Command;
  readonly last: Command;
  readonly count: number;
  readonly retry: Command | undefined;
}

/** Error replies that are ordinary results of a command, regardless of faults. */
const ordinaryErrors =
  /NodeExists|NoNode|BadVersion|BUSYGROUP|XAER_NOTA|duplicate (?:key|entry)|violate[sd]|CONSTRAINT .* failed|does not exist|already in use/i;

export function errorReaction(evidence: Evidence): Reaction | undefined {
  const attempts = attemptsOf(evidence);
  if (!attempts) return undefined;
  const { first, last, count, retry } = attempts;
  const { task } = last;
  const effect = effectOf(evidence, first);
  const failure = sentences(
    phrase(
      'In {0}, {1}{2}.',
      '在 {0} 中，{1}{2}。',
      taskText(task),
      exchangeText(last),
      count > 1 ? text(` (${count} attempts)`, `（共尝试 ${count} 次）`) : '',
    ),
    effect,
  );
  const found = retry
    ? retried(evidence, attempts, retry, effect !== undefined)
    : abandoned(evidence, last, count, effect !== undefined);
  return { task, command: last, time: endOf(last), ...found, reaction: sentences(failure, found.reaction) };
}

/** Chooses the failure that most likely led to the damage, preferring one that the code never recovered from. */
function attemptsOf(evidence: Evidence): Attempts | undefined {
  const since = evidence.run.faults[0]?.from ?? Number.POSITIVE_INFINITY;
  const isError = (command: Command): boolean =>
    hasFailed(command) && !ordinaryErrors.test(command.completion?.error ?? '');
  const failed = evidence.commands.filter(
    (command) =>
      isError(command) &&
      endOf(command) >= since &&
      command.from <= evidence.end &&
      command.name !== 'ROLLBACK' &&
      !wasKilled(evidence, command),
  );
  const all = [...Map.groupBy(failed, ({ task, signature }) => `${task.op} ${signature}`).values()]
    .map((group) => {
      const [first, last] = [group[0], group.at(-1)] as [Command, Command];
      const retry = following(last).find(
        (next) => next.signature === last.signature && next.completion && !isError(next),
      );
      return { first, last, count: group.length, retry };
    })
    .filter(({ last, retry }) => retry || !wasRestarted(evidence, last));
  const score = ({ last, retry }: Attempts): number =>
    (retry ? 0 : 2) +
    (!retry && succeeded(last.task) ? 2 : 0) +
    (evidence.cited.includes(last.task) ? 1 : 0) -
    (isBackground(last) ? 3 : 0);
  // If several commands failed, the code gave up on the one that it tried most often.
  return all.sort((a, b) => score(b) - score(a) || b.count - a.count)[0];
}

/** Describes the evidence that a command took effect although it failed. */
function effectOf(evidence: Evidence, command: Command): Text | undefined {
  const { handled, process, service = '' } = command;
  if (command.outcome !== 'unknown' || isRead(command) || isBoundary(command)) return undefined;
  if (handled?.type === 'ok') {
    return phrase(
      '{0} did execute the call, with the result {1}.',
      '{0} 其实执行了这次调用，结果是 {1}。',
      service,
      quote(handled.value),
    );
  }
  const isActive = ({ from, to }: Interval): boolean => from <= endOf(command) && to >= command.from;
  if (!linkFaults(evidence, command, 'hold').some(isActive) || linkFaults(evidence, command, 'cut').some(isActive))
    return undefined;
  // A transaction that lost its connection was rolled back, so any change came from another request.
  if (evidence.run.transactionOf(command) && !command.sql.isTwoPhase) return undefined;
  // The model's match can be a guess, so the server must also have named the sender before its next command.
  const until = Math.min(endOf(command) + observerLag, following(command)[0]?.from ?? Number.POSITIVE_INFINITY);
  const isProof = ({ state }: Change): boolean =>
    (state.by ?? state.owner) === process && state.cause !== 'seen' && writtenAt(state) <= until;
  // The effect of MULTI is that of the commands that were queued with it.
  const batch =
    command.name === 'MULTI'
      ? command.task.commands.filter(({ from }) => from >= command.from && from < endOf(command))
      : [command];
  const key = batch.flatMap((one) => evidence.run.changesBy(one)).find(isProof)?.state.key;
  if (key === undefined) return undefined;
  return phrase('The server did execute it and changed {0}.', '服务器其实执行了它，并修改了 {0}。', quote(key));
}

function retried(evidence: Evidence, { first, last }: Attempts, retry: Command, executed: boolean): ErrorHandling {
  const { task } = retry;
  const how = isSameRequest(last, retry)
    ? text('with the same arguments', '用相同的参数')
    : text('with different arguments', '用不同的参数');
  const reaction = sentences(
    phrase('The code sent it again {0}, and it {1}.', '代码{0}再次发送，这次{1}。', how, responseText(retry)),
    task.completion &&
      !isBackground(retry) &&
      !wasKilled(evidence, task) &&
      phrase('The operation then {0}.', '随后该操作{0}。', activityText(task, following(retry))),
  );
  const isUnsafe = evidence.blamed === retry || evidence.blamed === first || (executed && retry.outcome !== 'ok');
  if (!isUnsafe || first.outcome !== 'unknown' || first.handled || isRead(first)) return { reaction };
  const advice = text(
    'The first attempt can take effect without a response. Make the retry recognize that effect, instead of repeating it or treating it as another client’s.',
    '第一次尝试即使没有响应也可能已经生效。重试时要能认出这次效果，既不要重复执行，也不要把它当成别的客户端所为。',
  );
  return { reaction, advice };
}

/** Describes what the code did after a fault made one of its commands fail. */

import { type Text, text } from '../../common/protocol/text.ts';
import { observerLag } from '../../common/run-model/operations.ts';
import { formatTimes } from '../checkers/core/message-formatting.ts';
import { type Evidence, type FaultSpan, type Finding, wasKilled } from './evidence.ts';
import {
  activityText,
  commandText,
  exchangeText,
  listOf,
  phrase,
  quote,
  responseText,
  sentences,
  taskText,
} from './phrases.ts';
import {
  type Command,
  endOf,
  hasFailed,
  isBackground,
  isBoundary,
  isChange,
  isRead,
  isSameRequest,
  parametersOf,
  rowIdsOf,
  subjectOf,
} from './trace.ts';

/** The failed attempts at one command, and the attempt that finally got a regular response, if any. */
interface Attempts {
  readonly first: Command;
  readonly last: Command;
  readonly count: number;
  readonly retry: Command | undefined;
}

/** Error replies that are ordinary results of a command, regardless of faults. */
const ordinaryErrors =
  /NodeExists|NoNode|BadVersion|BUSYGROUP|XAER_NOTA|duplicate (?:key|entry)|violates|CONSTRAINT .* failed|does not exist|already in use/i;
const cleanup = /\b(?:clearInterval|clearTimeout|cancel|stop|close|abort|shutdown|interrupt)\w*(?:\.set|\?\.)?\(/i;

export function errorReaction(evidence: Evidence): Finding | undefined {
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
    : abandoned(evidence, attempts, effect !== undefined);
  return { task, command: last, time: endOf(last), ...found, reaction: sentences(failure, found.reaction) };
}

/** Chooses the failure that most likely led to the damage, preferring one that the code never recovered from. */
function attemptsOf(evidence: Evidence): Attempts | undefined {
  const since = evidence.faults[0]?.time ?? Number.POSITIVE_INFINITY;
  const isError = (command: Command): boolean =>
    hasFailed(command) && !ordinaryErrors.test(command.completion?.error ?? '');
  const failed = evidence.commands.filter(
    (command) =>
      isError(command) &&
      endOf(command) >= since &&
      command.invoke.time <= evidence.end &&
      command.name !== 'ROLLBACK' &&
      !wasKilled(evidence, command),
  );
  const all = [...Map.groupBy(failed, ({ task, signature }) => `${task.invoke.op} ${signature}`).values()].map(
    (group) => {
      const [first, last] = [group[0], group.at(-1)] as [Command, Command];
      const retry = following(last).find(
        (next) => next.signature === last.signature && next.completion && !isError(next),
      );
      return { first, last, count: group.length, retry };
    },
  );
  const score = ({ last, retry }: Attempts): number =>
    (retry ? 0 : 2) +
    (!retry && last.task.completion?.type === 'ok' ? 2 : 0) +
    (evidence.cited.includes(last.task) ? 1 : 0) -
    (isBackground(last) ? 3 : 0);
  // If several commands failed, the code gave up on the one that it tried most often.
  return all.sort((a, b) => score(b) - score(a) || b.count - a.count)[0];
}

function following(command: Command): Command[] {
  return command.task.commands.filter(
    (next) => next.invoke.time >= endOf(command) && isBackground(next) === isBackground(command),
  );
}

function linkFault({ faults }: Evidence, command: Command, kind: FaultSpan['fault']): FaultSpan | undefined {
  const { process, service, time } = command.invoke;
  return faults.find(
    (fault) =>
      fault.fault === kind &&
      fault.target === `${process}>${service}` &&
      fault.time <= endOf(command) &&
      fault.until >= time,
  );
}

/** Describes the evidence that a command took effect although it failed. */
function effectOf(evidence: Evidence, command: Command): Text | undefined {
  const {
    handled,
    invoke: { process, service = '', time },
  } = command;
  if (command.outcome !== 'unknown' || isRead(command) || isBoundary(command)) return undefined;
  if (handled?.type === 'ok') {
    return phrase(
      '{0} did execute the call, with the result {1}.',
      '{0} 其实执行了这次调用，结果是 {1}。',
      service,
      quote(handled.value),
    );
  }
  if (!linkFault(evidence, command, 'hold') || linkFault(evidence, command, 'cut')) return undefined;
  // A transaction that lost its connection was rolled back, so any change came from another request.
  const boundary = command.task.commands.findLast(
    (one) =>
      one.invoke.service === service && one.invoke.time < time && (isBoundary(one) || one.name.startsWith('PREPARE')),
  );
  if (boundary?.name === 'BEGIN' && !command.name.startsWith('PREPARE')) return undefined;
  const until = Math.min(endOf(command) + observerLag, following(command)[0]?.invoke.time ?? Number.POSITIVE_INFINITY);
  const key = subjectOf(command);
  const ids = rowIdsOf(command);
  const change = evidence.events
    .filter((event) => event.type === 'state')
    .find(
      (state) =>
        state.service === service &&
        (state.by ?? state.owner) === process &&
        state.cause !== 'seen' &&
        (state.since ?? state.time) >= time &&
        (state.since ?? state.time) <= until &&
        (ids.length === 0 || ids.some((id) => state.key.includes(id))) &&
        (key === undefined || state.key.startsWith(key)),
    );
  return (
    change &&
    phrase('The server did execute it and changed {0}.', '服务器其实执行了它，并修改了 {0}。', quote(change.key))
  );
}

type Reaction = Pick<Finding, 'reaction' | 'advice' | 'isMistake' | 'isOrigin' | 'line' | 'command'>;

function retried(evidence: Evidence, { first, last }: Attempts, retry: Command, executed: boolean): Reaction {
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
  const rereads = following(first).some(
    ({ name, invoke }) =>
      /^X(AUTO)?CLAIM$/.test(name) || (name === first.name && !JSON.stringify(invoke.value).includes('">"')),
  );
  const stream = evidence.events
    .filter((event) => event.type === 'state')
    .findLast(({ service, key }) => service === first.invoke.service && parametersOf(first).includes(key));
  if (first.name === 'XREADGROUP' && !rereads && stream?.owner === first.invoke.process) {
    const pending = phrase(
      'When the run ended, an entry of {0} was still pending at {1}.',
      '运行结束时，{0} 中仍有消息挂在 {1} 名下等待确认。',
      quote(stream.key),
      stream.owner,
    );
    const advice = text(
      'Reading with `>` never returns an entry that was already delivered. After an error, read the pending entries again with ID `0`.',
      '用 `>` 读不到已经投递过的消息。出错后，请用 ID `0` 重新读取待确认的消息。',
    );
    return { reaction: sentences(reaction, pending), advice, isMistake: true, isOrigin: true };
  }
  const isUnsafe = evidence.blamed === retry || evidence.blamed === first || (executed && retry.outcome !== 'ok');
  if (!isUnsafe || first.outcome !== 'unknown' || first.handled || isRead(first)) return { reaction };
  const advice = text(
    'The first attempt can take effect without a response. Make the retry recognize that effect, instead of repeating it or treating it as another client’s.',
    '第一次尝试即使没有响应也可能已经生效。重试时要能认出这次效果，既不要重复执行，也不要把它当成别的客户端所为。',
  );
  return { reaction, advice };
}

function abandoned(evidence: Evidence, { last, count }: Attempts, executed: boolean): Reaction {
  const { task, invoke } = last;
  const next = following(last);
  const stopped = count > 1 ? text('stopped retrying', '不再重试') : text('did not retry', '没有重试');
  if (isBackground(last))
    return {
      reaction: text(
        'This command runs in the background, and no later attempt succeeded.',
        '这条命令在后台执行，之后再也没有成功过。',
      ),
    };
  const actedAnyway = next.find((one) => one === evidence.blamed && one === next.find(isChange));
  if (!task.completion || wasKilled(evidence, task)) {
    return {
      ...(actedAnyway && { advice: uncheckedAdvice(last, executed), isMistake: true, isOrigin: true }),
      reaction: sentences(
        text('No later attempt succeeded.', '之后再也没有成功过。'),
        next.length > 0 &&
          phrase('The code then sent {0}.', '随后代码发送了 {0}。', listOf(next.slice(0, 3).map(commandText))),
      ),
    };
  }
  // A retry that fails while it connects sends no command, so the history does not show it.
  const mayHaveRetried =
    count === 1 &&
    evidence.faults.some(
      ({ fault, target, time }) =>
        fault === 'sever' &&
        target === `${invoke.process}>${invoke.service}` &&
        time > endOf(last) &&
        time < endOf(task),
    );
  const reaction = mayHaveRetried
    ? phrase(
        'No retry reached the server, and the code {0}.',
        '没有任何重试到达服务器，随后代码{0}。',
        activityText(task, next),
      )
    : phrase('The code {0}: it {1}.', '代码{0}，而是{1}。', stopped, activityText(task, next));
  const leftover = evidence.commands.filter(
    (one) =>
      one.invoke.process === invoke.process &&
      one.task.invoke.time <= task.invoke.time &&
      one.task !== task &&
      isBackground(one) &&
      one.invoke.time > endOf(task) &&
      one.outcome === 'ok',
  );
  if (leftover[0] && leftover.length > 1) {
    const line = evidence.index.nextMatch(last.line, cleanup);
    return {
      reaction: sentences(
        reaction,
        phrase(
          'Afterward, {0} still sent {1} {2} in the background.',
          '此后 {0} 仍在后台发送 {1}，共 {3} 次。',
          invoke.process,
          commandText(leftover[0]),
          formatTimes(leftover.length),
          leftover.length,
        ),
      ),
      advice: phrase(
        'Stop the background work{0} even if {1} fails: do it first, or in a `finally` or `defer` block.',
        '即使 {1} 失败也要停止后台任务{0}：先停止它，或放到 `finally`、`defer` 里。',
        line ? phrase(' (line {0})', '（第 {0} 行）', line.line) : '',
        quote(last.name),
      ),
      line,
      isMistake: true,
    };
  }
  if (task.completion.type === 'info' && actedAnyway && last.name === 'COMMIT' && last.outcome === 'unknown') {
    const advice = phrase(
      'A transaction can commit even if `COMMIT` gets no response. Send {0} only after the database has confirmed the outcome.',
      '即使 `COMMIT` 没有收到响应，事务也可能已经提交。请先向数据库确认结果，再决定是否发送 {0}。',
      commandText(actedAnyway),
    );
    return { reaction, advice, command: actedAnyway, isMistake: true };
  }
  // Passing the error to the caller, checking what happened, or relying on another server can all be correct.
  if (task.completion.type === 'info') return { reaction };
  const checked = next
    .filter((one) => !isBoundary(one))
    .slice(0, 1)
    .find((one) => one.invoke.service === invoke.service && isRead(one) && !hasFailed(one));
  if (checked) return { reaction: sentences(reaction, phrase('{0}.', '{0}。', exchangeText(checked))) };
  const hasPeers = task.commands.some(
    (one) =>
      one.name === last.name &&
      !hasFailed(one) &&
      one.invoke.service !== invoke.service &&
      one.invoke.service?.replace(/\d+$/, '') === invoke.service?.replace(/\d+$/, ''),
  );
  if (hasPeers || (isRead(last) && evidence.blamed !== undefined && evidence.blamed.task !== task)) return { reaction };
  const followedUp = next.some(
    (one) => one.invoke.service === invoke.service && !isBoundary(one) && (count > 1 || executed || !hasFailed(one)),
  );
  if (last.operation.startsWith('call ') && followedUp) return { reaction };
  return { reaction, advice: uncheckedAdvice(last, executed), isMistake: true };
}

function uncheckedAdvice(command: Command, executed: boolean): Text {
  const name = quote(command.name);
  if (executed && command.operation.startsWith('call ')) {
    return phrase(
      'Nothing more was sent to {1}, so the effect of {0} remained. Retry a call until it gets a response, or compensate for it as if it had succeeded.',
      '之后没有再向 {1} 发送任何请求，{0} 的效果因此留了下来。没有响应的调用要重试到有响应为止，或者当作已成功来补偿。',
      name,
      command.invoke.service ?? '',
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

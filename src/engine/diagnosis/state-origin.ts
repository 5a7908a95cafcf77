/** Traces a failure back to the earlier operation that produced the state it relied on. */

import { isZnodeCommand } from '../../common/run-model/command-classification.ts';
import { endOf } from '../../common/run-model/operations.ts';
import { text } from '../../common/text/text.ts';
import type { Evidence, Reaction } from './evidence.ts';
import { effectTime } from './evidence.ts';
import { commandText, exchangeText, phrase, quote, responseText, resultText, sentences, taskText } from './phrases.ts';
import {
  type Command,
  isBackground,
  isChange,
  isRead,
  isSameData,
  parametersOf,
  subjectOf,
  type Task,
} from './trace.ts';

/** Describes the last write that another operation made to the first table that a reaction's operation used. */
export function earlierChange(
  evidence: Evidence,
  { task: told, sequel }: Reaction,
): Pick<Reaction, 'reaction' | 'time'> | undefined {
  const task = sequel?.task ?? told;
  const first = task.commands.find((one) => one.key === undefined && subjectOf(one));
  if (!first || !task.completion) return undefined;
  const [id] = parametersOf(first);
  const change = evidence.commands.findLast(
    (one) =>
      one.task !== task &&
      isChange(one) &&
      isSameData(one, first) &&
      effectTime(evidence, one) < effectTime(evidence, first) &&
      (id === undefined || parametersOf(one).includes(id) || (task.key !== undefined && one.task.key === task.key)),
  );
  if (!change || change.task === told) return undefined;
  const isSameKind = change.process === task.process && change.task.name === task.name;
  const refused =
    change.task.completion &&
    change.task.commands.find((one) => one.from > change.from && one.sql.verb === 'UPDATE' && one.outcome === 'empty');
  const reaction = sentences(
    phrase(
      '{0} sent {1}, which {2}.',
      '{0} 发送了 {1}，{2}。',
      isSameKind ? phrase('Another {0}', '另一次 {0}', quote(task.name)) : taskText(change.task),
      commandText(change),
      responseText(change),
    ),
    refused &&
      phrase(
        'In that operation, {0}, and it {1}.',
        '在那次操作中，{0}，操作{1}。',
        exchangeText(refused),
        resultText(change.task),
      ),
  );
  return { reaction, time: effectTime(evidence, change) };
}

/** Finds a fencing token that is not greater than one that another process had already received. */
export function tokenReaction({ tasks, verdict }: Evidence): Reaction | undefined {
  if (!/stale-write|wrote-nothing|token|fenc/.test(verdict.name ?? '')) return undefined;
  const tokenOf = ({ completion }: Task): string => completion?.fence ?? '';
  const grants = tasks.filter((task) => /^\d+$/.test(tokenOf(task))).sort((a, b) => endOf(a) - endOf(b));
  for (const task of grants) {
    // A paused client can return an old token late, so compare with the time of its last command.
    const sent = task.commands.filter((one) => !isBackground(one));
    const asked = (sent.at(-1) ?? task).from;
    const earlier = grants.find(
      (one) => endOf(one) < asked && one.process !== task.process && BigInt(tokenOf(one)) >= BigInt(tokenOf(task)),
    );
    if (!earlier) continue;
    const holdsToken = ({ completion }: Command): boolean =>
      new RegExp(`\\b0*${tokenOf(task)}\\b`).test(
        JSON.stringify(completion?.value ?? '').replace(/"rowCount":\d+/, ''),
      );
    const ignored = sent.slice(-1).find((one) => one.outcome === 'empty' && !isRead(one));
    const command = ignored ?? sent.findLast((one) => holdsToken(one) && !one.name.startsWith('SET'));
    const reaction = sentences(
      phrase(
        '{0} returned fencing token {1}, although {2} had already received {3}.',
        '{0} 返回了令牌 {1}，而 {2} 此前已经拿到了 {3}。',
        taskText(task),
        tokenOf(task),
        earlier.process,
        tokenOf(earlier),
      ),
      command && phrase('Its {0} {1}.', '其中 {0} {1}。', commandText(command), responseText(command)),
    );
    const advice = ignored
      ? text(
          'This write changed nothing. Check its result, and try again instead of returning the token.',
          '这次写入没有修改任何数据。请检查它的结果并重试，不要直接返回令牌。',
        )
      : command && isRead(command) && command === sent.at(-1) && !isZnodeCommand(command.operation)
        ? text(
            'Return the token from the command that increments it. A separate read can see another client’s token.',
            '请直接使用递增命令返回的令牌。单独再读一次，可能读到别的客户端的令牌。',
          )
        : text(
            'In every `acquire`, take a new token from one counter that all clients share and that never goes back, even after a release, an expiration or a failover.',
            '每次 `acquire` 都要从所有客户端共用的同一个计数器取新令牌，并保证它在释放、过期或故障转移之后都不会回退。',
          );
    return { reaction, advice, task, command, time: endOf(task), isMistake: true, isOrigin: true };
  }
  return undefined;
}

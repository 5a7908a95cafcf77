/** Traces a failure back to the earlier operation that produced the state it relied on. */
import { type Text, text } from '../../protocol/text.ts';
import type { Evidence, Finding } from './evidence.ts';
import { commandText, phrase, quote, responseText, sentences, taskText } from './phrases.ts';
import { type Command, endOf, hasFailed, isBackground, isRead, subjectOf, type Task } from './trace.ts';

/** Describes the last write that another operation made to the first table that `task` used. */
export function earlierChange({ commands }: Evidence, task: Task): Text | undefined {
  const first = task.commands.find((one) => one.invoke.key === undefined && subjectOf(one));
  if (!first || !task.completion) return undefined;
  const parametersOf = ({ invoke: { value } }: Command): unknown[] => (Array.isArray(value) ? value.slice(1) : []);
  const [id] = parametersOf(first);
  const change = commands.findLast(
    (one) =>
      one.task !== task &&
      endOf(one) < endOf(first) &&
      !isRead(one) &&
      !hasFailed(one) &&
      subjectOf(one) === subjectOf(first) &&
      (id === undefined || parametersOf(one).includes(id)),
  );
  return (
    change &&
    phrase(
      'Before {0} ran, {1} had sent {2}, which {3}.',
      '在 {0} 执行之前，{1} 发送过 {2}，{3}。',
      commandText(first),
      taskText(change.task),
      commandText(change),
      responseText(change),
    )
  );
}

/** Finds a fencing token that is not greater than one that another process had already received. */
export function tokenReaction({ tasks, verdict }: Evidence): Finding | undefined {
  if (!/stale-write|token|fenc/.test(verdict.name ?? '')) return undefined;
  const tokenOf = ({ completion }: Task): string => completion?.fence ?? '';
  const grants = tasks.filter((task) => /^\d+$/.test(tokenOf(task))).sort((a, b) => endOf(a) - endOf(b));
  for (const task of grants) {
    // A paused client can return an old token late, so compare with the time of its last command.
    const sent = task.commands.filter((one) => !isBackground(one));
    const asked = (sent.at(-1) ?? task).invoke.time;
    const earlier = grants.find(
      (one) =>
        endOf(one) < asked &&
        one.invoke.process !== task.invoke.process &&
        BigInt(tokenOf(one)) >= BigInt(tokenOf(task)),
    );
    if (!earlier) continue;
    const holdsToken = ({ completion }: Command): boolean =>
      new RegExp(`\\b0*${tokenOf(task)}\\b`).test(JSON.stringify(completion?.value ?? ''));
    const command = sent.find((one) => holdsToken(one) && !one.name.startsWith('SET'));
    const reaction = sentences(
      phrase(
        '{0} returned fencing token {1}, although {2} had already received {3}.',
        '{0} 返回了令牌 {1}，而 {2} 此前已经拿到了 {3}。',
        taskText(task),
        tokenOf(task),
        earlier.invoke.process,
        tokenOf(earlier),
      ),
      command &&
        phrase(
          'Its {0} had returned {1}.',
          '其中 {0} 返回的是 {1}。',
          commandText(command),
          quote(command.completion?.value),
        ),
    );
    const advice = text(
      'Take the token from one counter that all clients share and that never goes back, even after a release, an expiration or a failover.',
      '请从所有客户端共用的同一个计数器取 token，并保证它在释放、过期或故障转移之后都不会回退。',
    );
    return { reaction, advice, task, command, time: endOf(task), isMistake: true, isOrigin: true };
  }
  return undefined;
}

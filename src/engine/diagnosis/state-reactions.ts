/** Finds mistakes that put the wrong state in place before the command that did the damage. */

import { endOf } from '../../common/run-model/operations.ts';
import { changesOf } from '../../common/run-model/row-changes.ts';
import { text } from '../../common/text/text.ts';
import { type Evidence, isMentioned, mistakeAt, type Reaction } from './evidence.ts';
import { commandText, phrase, quote, taskText } from './phrases.ts';
import { isChange, rowIdsOf, type Task } from './trace.ts';

/** Finds a write that used the ID of a concurrent request to the same process instead of its own. */
export function mixedRequestsReaction(evidence: Evidence): Reaction | undefined {
  const idOf = ({ invoke }: Task): unknown => (invoke.value as { readonly id?: unknown } | undefined)?.id;
  const requests = Map.groupBy(evidence.tasks, idOf);
  for (const command of evidence.commands) {
    const { task, invoke } = command;
    const [own, ids] = [idOf(task), rowIdsOf(command)];
    if (typeof own !== 'string' || ids.includes(own) || !isChange(command) || invoke.time > evidence.end) continue;
    const other = ids
      .flatMap((id) => requests.get(id) ?? [])
      .find(
        (one) =>
          one.process === invoke.process &&
          one.invoke.operation === task.name &&
          one.from > task.from &&
          one.from < Math.min(invoke.time, endOf(task)),
      );
    if (!other || !(isMentioned(evidence, task) || isMentioned(evidence, other))) continue;
    return {
      ...mistakeAt(command),
      reaction: phrase(
        '{0} was handling {1}, but sent {2} with {3}, the ID of a concurrent request.',
        '{0} 处理的是 {1}，发送 {2} 时用的却是另一个并发请求的 ID {3}。',
        taskText(task),
        quote(own),
        commandText(command),
        quote(idOf(other)),
      ),
      advice: text(
        'Keep the ID in a local variable. Concurrent requests overwrite variables and fields that they share.',
        '请把 ID 放在局部变量里。共用的变量或字段会被并发请求覆盖。',
      ),
    };
  }
  return undefined;
}

/** Finds a `release` that lowered the stored fencing token before a stale write. */
export function loweredFenceReaction({ run, commands, verdict, end }: Evidence): Reaction | undefined {
  if (verdict.name !== 'stale-write') return undefined;
  for (const { state, before } of changesOf(run.received).toReversed()) {
    const [from, to] = [before, state.value].map((row) => /"fence": ?"?(\d+)/.exec(row ?? '')?.[1]);
    if (!from || !to || BigInt(to) >= BigInt(from) || state.time > end) continue;
    const op = run.writeOf({ ...state, by: state.by ?? state.owner ?? '' })?.op;
    const command = commands.find((one) => one.op === op);
    if (command?.task.name !== 'release') continue;
    return {
      ...mistakeAt(command),
      reaction: phrase(
        '{0} lowered the stored fencing token from {1} to {2} with {3}.',
        '{0} 用 {3} 把存储中的令牌从 {1} 改回了 {2}。',
        taskText(command.task),
        from,
        to,
        commandText(command),
      ),
      advice: text(
        'Never lower the stored token. The store needs it after the release to reject earlier holders.',
        '不要调低存储中的令牌。锁释放之后，存储仍要靠它拒绝之前的持有者。',
      ),
    };
  }
  return undefined;
}

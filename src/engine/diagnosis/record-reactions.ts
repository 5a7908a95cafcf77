/** Finds out why a row that guards against duplicate or late requests did not stop one. */

import { endOf } from '../../common/run-model/operations.ts';
import type { RunModel } from '../../common/run-model/run-model.ts';
import { text } from '../../common/text/text.ts';
import { type Evidence, isMentioned, mentionedIds, mistakeAt, type Reaction } from './evidence.ts';
import { commandText, exchangeText, phrase, quote, taskText } from './phrases.ts';
import { type Command, isChange, isSameData, isSameRequest, parametersOf, transactionAround } from './trace.ts';

const isGuard = (command: Command): boolean => isChange(command) && command.sql.onConflict !== undefined;

/** Returns the last guard before a write, in the same transaction or in the one that the write bypassed. */
function guardOf(run: RunModel, write: Command): Command | undefined {
  const transaction = run.transactionOf(write) ?? run.transactionBeside(write);
  const sent = write.task.commands.filter((one) => one === write || run.transactionOf(one) === transaction);
  return sent.slice(0, sent.indexOf(write) + 1).findLast(isGuard);
}

/** Finds a row that the code inserted, deleted, and then inserted again as if it were new. */
export function deletedRecordReaction(evidence: Evidence): Reaction | undefined {
  const { run, commands, blamed, verdict } = evidence;
  const ids: readonly unknown[] = [...(verdict.ids ?? []), ...mentionedIds(evidence)];
  const guard = blamed && blamed.sql.verb !== 'DELETE' && guardOf(run, blamed);
  const mentioned = commands.filter(
    (one) => isChange(one) && one.sql.verb === 'INSERT' && ids.includes(parametersOf(one)[0]),
  );
  for (const again of guard ? [guard, ...mentioned] : mentioned) {
    const [id] = parametersOf(again);
    const earlier = commands.filter((one) => one.from < again.from && isSameData(one, again));
    const first = earlier.find((one) => one.name === again.name && isChange(one) && parametersOf(one)[0] === id);
    const deletion = earlier.find(
      (one) =>
        first &&
        one.from > endOf(first) &&
        one.sql.verb === 'DELETE' &&
        isChange(one) &&
        (parametersOf(one).length === 0 || parametersOf(one).includes(id)),
    );
    if (id === undefined || !first || !deletion || ![first, again].some(isGuard)) continue;
    return {
      ...mistakeAt(deletion),
      reaction: phrase(
        'After {0} was recorded, {1}. Later, {2} recorded it again with {3}.',
        '记录 {0} 之后，{1}。后来 {2} 又用 {3} 重新记录了它。',
        quote(id),
        exchangeText(deletion),
        taskText(again.task),
        commandText(again),
      ),
      advice: text(
        'Keep this row for as long as a retry, a late request or recovery can still need it.',
        '只要重试、迟到的请求或恢复流程还可能用到这一行，就不要删除它。',
      ),
    };
  }
  return undefined;
}

/** Compares the guards of the two writes that applied the same request. */
export function passedGuardReaction(evidence: Evidence): Reaction | undefined {
  const { run, commands, blamed, verdict } = evidence;
  if (verdict.name !== 'duplicate-effect' || !blamed) return undefined;
  const first = commands.find((one) => one !== blamed && isChange(one) && isSameRequest(one, blamed));
  const second = guardOf(run, blamed);
  if (!first || !second || second === blamed) return undefined;
  const guard = guardOf(run, first);
  const write = commandText(first);
  if (!guard) {
    return {
      ...mistakeAt(first),
      reaction: phrase(
        '{0} sent {1} without a successful {2} before it. The duplicate then passed that check.',
        '{0} 发送 {1} 之前，没有成功执行 {2}。重复的请求随后通过了这项检查。',
        taskText(first.task),
        write,
        commandText(second),
      ),
      advice: text(
        'Record the request on every path that applies it, including fallbacks after an error.',
        '每条处理请求的路径都要记录该请求，包括出错后的降级路径。',
      ),
    };
  }
  const [a, b] = [quote(parametersOf(guard)), quote(parametersOf(second))];
  const isSame = isSameRequest(guard, second);
  if (
    isSame &&
    !transactionAround(run, guard).some(({ sql }) => sql.step === 'commit') &&
    first.task.completion?.type === 'info' &&
    isMentioned(evidence, first.task)
  ) {
    return {
      ...mistakeAt(first),
      reaction: phrase(
        '{0} sent {1} and {2}, but no `COMMIT`. The duplicate then repeated both.',
        '{0} 发送了 {1} 和 {2}，但没有发送 `COMMIT`。重复的请求随后又执行了这两条语句。',
        taskText(first.task),
        commandText(guard),
        write,
      ),
      advice: text(
        'Send both statements in one transaction, on the same connection.',
        '请在同一个连接的同一个事务里发送这两条语句。',
      ),
    };
  }
  return {
    ...mistakeAt(second),
    reaction: phrase(
      '{0} changed a row for both copies of the request, first with {1} and then with {2}. {3} followed each time.',
      '同一请求到达两次，{0} 都修改了数据，参数先是 {1}，后是 {2}。两次都接着执行了 {3}。',
      commandText(second),
      a,
      b,
      write,
    ),
    advice: isSame
      ? text(
          'This statement must change no row for a duplicate. Check its unique key and its condition.',
          '遇到重复请求时，这条语句不应修改任何行。请检查它的唯一键和条件。',
        )
      : text(
          'Identify the request by a key that stays the same in every retry and redelivery.',
          '请用每次重试和重新投递时都不变的键来标识请求。',
        ),
  };
}

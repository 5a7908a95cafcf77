/** Finds mistakes that put the wrong state in place before the command that did the damage. */

import { endOf } from '../../common/run-model/operations.ts';
import { changesOf } from '../../common/run-model/row-changes.ts';
import { text } from '../../common/text/text.ts';
import { type Evidence, isMentioned, mentionedIds, mistakeAt, type Reaction } from './evidence.ts';
import { commandText, phrase, quote, taskText } from './phrases.ts';
import { isChange, isQuery, isSameData, rowIdsOf, type Task } from './trace.ts';

/** Finds a statement that replaced a transaction's recorded decision with the opposite one. */
export function changedDecisionReaction({ run, commands, verdict }: Evidence): Reaction | undefined {
  if (verdict.name !== 'half-done') return undefined;
  const decisions = new Map<string, string>();
  for (const { state } of changesOf(run.received)) {
    const [table = '', id = ''] = state.key.split('/');
    const decision = /"(commit|abort)"/.exec(state.value ?? '')?.[1];
    if (!decision || !verdict.ids?.includes(id)) continue;
    const before = decisions.get(state.key);
    decisions.set(state.key, decision);
    if (!before || before === decision) continue;
    const writes = commands.filter(
      (one) => (isChange(one) || one.outcome === 'unknown') && one.code.includes(table) && one.from <= state.time,
    );
    // REPLACE is reported as a deletion too, so only the commands show whether the row was deleted separately.
    if (writes.some(({ sql }) => sql.verb === 'DELETE')) return undefined;
    const command = writes.find(({ op }) => op === run.writeOf(state)?.op);
    if (!command) continue;
    return {
      ...mistakeAt(command),
      reaction: phrase(
        '{0} already contained {1}, but {2} changed it to {3} with {4}.',
        '{0} 中已经记录了 {1}，{2} 却用 {4} 把它改成了 {3}。',
        quote(state.key),
        quote(before),
        taskText(command.task),
        quote(decision),
        commandText(command),
      ),
      advice: text(
        'The first decision is final. Insert a decision only if there is none, then read the stored one and follow it.',
        '最先记录的决定不能更改。请只在还没有决定时写入，再读出已记录的决定并照此执行。',
      ),
    };
  }
  return undefined;
}

/** Finds a branch that was committed before its transaction had a decision, which then turned out to be abort. */
export function undecidedCommitReaction(evidence: Evidence): Reaction | undefined {
  const { commands, verdict } = evidence;
  const [id] = mentionedIds(evidence);
  if (verdict.name !== 'half-done' || !id) return undefined;
  const commit = commands.find(
    (one) =>
      one.sql.isTwoPhase && one.sql.step === 'commit' && isChange(one) && one.code.match(/[\w-]+/g)?.includes(id),
  );
  const writes = commands.filter((one) => !isQuery(one) && rowIdsOf(one).includes(id));
  const abort = writes.find(
    (one) => isChange(one) && (rowIdsOf(one).includes('abort') || one.code.includes("'abort'")),
  );
  if (!commit || !abort || writes.some((one) => isSameData(one, abort) && endOf(one) < commit.from)) return undefined;
  return {
    ...mistakeAt(commit),
    reaction: phrase(
      '{0} sent {1} before a decision for {2} was recorded. Later, {3} recorded `abort` with {4}.',
      '{2} 的决定还没有记录，{0} 就发送了 {1}。后来 {3} 用 {4} 记录了 `abort`。',
      taskText(commit.task),
      commandText(commit),
      quote(id),
      taskText(abort.task),
      commandText(abort),
    ),
    advice: text(
      'Record the decision and wait for the response before committing any branch.',
      '请先记录决定并等到响应，再提交任何分支。',
    ),
  };
}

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

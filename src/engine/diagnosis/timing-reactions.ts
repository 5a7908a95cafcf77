/** Describes what the code did around a crash, a pause or a race. */

import { expirationOf } from '../../common/run-model/lease-ends.ts';
import { endOf } from '../../common/run-model/operations.ts';
import type { Text } from '../../common/text/text.ts';
import { isTrigger } from './describe-faults.ts';
import { type Evidence, effectTime, isMentioned, isUnrelated, type Reaction, wasKilled } from './evidence.ts';
import { activityText, commandText, exchangeText, listOf, phrase, quote, resultText, taskText } from './phrases.ts';
import {
  type Command,
  hasFailed,
  isBackground,
  isBoundary,
  isChange,
  isQuery,
  isRead,
  isSameData,
  isSameRequest,
  subjectOf,
  type Task,
} from './trace.ts';

export function crashReaction(evidence: Evidence): Reaction | undefined {
  const { run, tasks, cited, end, verdict, blamed } = evidence;
  const killed = tasks.filter(
    (one) =>
      one.commands.length > 0 &&
      one.from <= Math.min(end, verdict.cause && blamed ? endOf(blamed) : end) &&
      wasKilled(evidence, one),
  );
  const task =
    killed.find((one) => cited.includes(one)) ?? killed.find((one) => isMentioned(evidence, one)) ?? killed.at(-1);
  const kill = run.faultsOf('kill').find(({ target, from }) => target === task?.process && from >= task.from);
  if (!task || !kill) return undefined;
  const sent = task.commands.filter(({ name }) => name !== 'BEGIN');
  const crash = phrase(
    '{0} was killed after sending {1}.',
    '{0} 发送 {1} 之后被杀掉。',
    taskText(task),
    listOf((sent.length > 0 ? sent : task.commands).slice(-4).map(commandText)),
  );
  const later = tasks
    .filter(({ invoke }) => invoke.time > kill.from && invoke.operation !== 'work')
    .filter((one) => !isUnrelated(evidence, one))
    .filter(
      (one) => one.completion && !wasKilled(evidence, one) && (one.commands.length > 0 || one.completion.type === 'ok'),
    );
  const recoveries = later.filter(
    ({ invoke }) => invoke.key === undefined && (invoke.operation === 'recover' || invoke.operation !== task.name),
  );
  const next =
    later.find(
      (one) =>
        one === cited[0] &&
        ((blamed && (!isMentioned(evidence, task) || isMentioned(evidence, one))) ||
          one.invoke.operation !== task.name),
    ) ??
    later.find((one) => isMentioned(evidence, one)) ??
    recoveries.find(({ completion }) => completion?.type === 'ok') ??
    recoveries[0];
  const read =
    next?.commands.find(
      (one) =>
        one.outcome === 'empty' &&
        !isRead(one) &&
        !isQuery(one) &&
        !next.commands.some((other) => isChange(other) && isSameRequest(other, one)),
    ) ??
    next?.commands.find(
      (one) => !isBoundary(one) && one.outcome === 'ok' && one.code !== '' && one.code === next.commands[0]?.code,
    ) ??
    next?.commands.find((one) => !isBoundary(one) && !hasFailed(one));
  const recovery =
    next &&
    (read || next.commands.length === 0) &&
    (read
      ? phrase(
          'Later, in {0}, {1}. The operation then {2}.',
          '之后在 {0} 中，{1}。随后该操作{2}。',
          taskText(next),
          exchangeText(read),
          activityText(next, next.commands.slice(next.commands.indexOf(read) + 1)),
        )
      : phrase(
          'Later, {0} {1}.',
          '之后 {0} {1}。',
          taskText(next),
          phrase('sent no commands and {0}', '没有发送任何命令，{0}', resultText(next)),
        ));
  const foundNothing =
    next &&
    !isMentioned(evidence, next) &&
    read?.outcome === 'empty' &&
    read.sql.verb === 'SELECT' &&
    !next.commands.some(isChange) &&
    sent.some((one) => isChange(one) && one.handled);
  const advice = foundNothing
    ? phrase(
        '{0} found no trace of the interrupted work. Record the work durably before its first effect, and make this query match it until it is finished.',
        '{0} 没有查到被中断的工作。请在产生第一个效果之前把它持久化，并保证它完成之前都能被这条查询查到。',
        commandText(read),
      )
    : !next &&
        !/duplicate-effect|left-open/.test(verdict.name ?? '') &&
        blamed?.task === task &&
        blamed.outcome === 'ok' &&
        !isRead(blamed)
      ? phrase(
          'The crash separated {0} from the steps that follow it. Make them one atomic step, or order them so that the work can be finished after a restart.',
          '宕机把 {0} 和它之后的步骤分开了。请把它们合成一个原子操作，或调整顺序，使重启后还能把工作做完。',
          commandText(blamed),
        )
      : undefined;
  const found = {
    reaction: crash,
    task,
    sequel: next && { task: next, reaction: recovery || undefined },
    time: kill.from,
  };
  if (
    !advice &&
    verdict.name === 'left-open' &&
    next?.completion?.type === 'ok' &&
    recoveries.includes(next) &&
    !isMentioned(evidence, next) &&
    read
  ) {
    const skipped = phrase(
      '{0} returned while work was still unfinished. Check which items {1} and the code after it skip.',
      '{0} 返回时仍有工作没有完成。请检查 {1} 及其后的代码漏掉了哪些工作。',
      quote(next.invoke.operation),
      commandText(read),
    );
    return { ...found, advice: skipped, command: read, isOrigin: true };
  }
  return { ...found, advice, command: sent.findLast(isChange) ?? sent.at(-1) };
}

/** Finds a gap between two of a process's commands in which something else changed the shared state. */
export function raceReaction(evidence: Evidence): Reaction | undefined {
  const { run, blamed, commands, tasks, end } = evidence;
  const checked = blamed && isChange(blamed) ? raceAt(evidence, blamed) : undefined;
  if (checked?.advice) return checked;
  const pauses = run.faults.filter(
    (one) => (one.kind === 'freeze' || one.kind === 'stop') && one.to <= end && !isTrigger(one, run.faults),
  );
  const found = pauses.flatMap(({ kind, target, from: time, to: until, at }): Reaction | [] => {
    const task =
      tasks.find((one) => kind === 'stop' && one.op === at?.parent) ??
      tasks.findLast(
        (one) => one.process === target && one.from <= time && endOf(one) > time && one.commands.length > 0,
      );
    const resumed = (task?.commands ?? commands).filter(
      (one) => one.process === target && one.from > time && (one === blamed || !isBackground(one)),
    );
    const write = resumed.find((one) => one === blamed) ?? resumed.find(isChange);
    if (write) return raceAt(evidence, write, time) ?? [];
    const before = task?.commands.findLast(({ from }) => from <= time);
    const changes = before && changesBetween(evidence, before, until);
    if (!task?.completion || !changes) return [];
    const then = resumed[0]
      ? phrase('{0}, and the operation {1}', '{0}，该操作{1}', exchangeText(resumed[0]), resultText(task))
      : phrase('the operation sent no further commands and {0}', '该操作没有再发送命令，{0}', resultText(task));
    return { ...gapAfter(evidence, before, changes, then), task, command: before, time: until };
  });
  // An interleaving pauses every operation, including those that have nothing to do with the damage.
  const isRelevant = ({ task, command }: Reaction): boolean =>
    (task === evidence.cited[0] && (task.key !== undefined || (task.completion && command && isChange(command)))) ||
    pauses.some(({ kind, target }) => kind === 'freeze' && target === task.process);
  return found.find(({ advice }) => advice) ?? found.findLast(isRelevant) ?? checked;
}

function raceAt(evidence: Evidence, next: Command, pausedAt?: number): Reaction | undefined {
  const { task, invoke } = next;
  const earlier = (pausedAt === undefined || task.key === undefined ? task.commands : evidence.commands).filter(
    (one) => one.process === invoke.process && one.from < (pausedAt ?? invoke.time) && !isBoundary(one),
  );
  const read = earlier
    .slice(-4)
    .findLast((one) => one.task === task && isUnlockedRead(evidence, one) && !hasFailed(one));
  // The write to fix is the first one to the data that was read.
  const write =
    task.commands.find(
      (one) =>
        read && one.from > (pausedAt ?? read.from) && one.from < invoke.time && isChange(one) && isSameData(one, read),
    ) ?? next;
  const before = read ?? earlier.at(-1);
  const changes = before && changesBetween(evidence, before, write, pausedAt === undefined);
  if (!before || !changes) return undefined;
  const isStale = read && isChange(write) && changesBetween(evidence, read, write, true);
  const returnedCurrent = isStale && isSameData(write, read) && returnsStoredRow(write);
  const remedy = returnedCurrent
    ? phrase(
        'That statement returned the value that is actually stored. Act on its result instead of the earlier read.',
        '这条语句返回了实际保存的值，请以它的结果为准，不要再用之前读到的值。',
      )
    : phrase(
        'Make the check and the write one atomic step, so that the server rejects the write if the state has changed.',
        '请把检查和写入合成一个原子操作，让服务器在状态已变时拒绝写入。',
      );
  const advice =
    isStale &&
    phrase(
      'The result of {0} was out of date when {1} ran. {2}',
      '执行 {1} 时，{0} 的结果已经过时。{2}',
      commandText(read),
      commandText(write),
      remedy,
    );
  return {
    ...gapAfter(
      evidence,
      before,
      changes,
      before.task === task
        ? exchangeText(write)
        : phrase('{0} in {1}', '{1} 中的 {0}', exchangeText(write), quote(task.name)),
    ),
    advice: advice || undefined,
    task,
    command: write,
    line: returnedCurrent ? read.line : undefined,
    time: invoke.time,
    isMistake: Boolean(advice),
    isOrigin: Boolean(advice) && isSameData(write, before),
  };
}

/** Recognizes an upsert that assigns a column to itself in order to return the existing row. */
function returnsStoredRow({ sql, outcome }: Command): boolean {
  const [column, , table, , value, next] = sql.words.slice(sql.words.lastIndexOf('SET') + 1);
  return (
    outcome === 'ok' && sql.onConflict === 'update' && table !== 'EXCLUDED' && value === column && next === 'RETURNING'
  );
}

/** Outside a transaction, `FOR UPDATE` releases its lock as soon as the statement ends. */
function isUnlockedRead({ run }: Evidence, command: Command): boolean {
  return isRead(command) || (isQuery(command) && command.sql.lock === 'update' && !run.transactionOf(command));
}

function gapAfter(
  evidence: Evidence,
  before: Command,
  changes: Text,
  then: Text,
): Pick<Reaction, 'reaction' | 'since'> {
  const reaction = phrase(
    'In {0}, {1}. Before it continued, {2}. Then {3}.',
    '在 {0} 中，{1}。它继续执行之前，{2}。随后 {3}。',
    taskText(before.task),
    exchangeText(before),
    changes,
    then,
  );
  return { reaction, since: effectTime(evidence, before) };
}

/** @param sameData Whether to consider only changes to the key or table that `before` used. */
function changesBetween(
  evidence: Evidence,
  before: Command,
  until: Command | number,
  sameData = false,
): Text | undefined {
  const { allCommands, commands, run } = evidence;
  const [from, process] = [effectTime(evidence, before), before.process];
  const [to, resumed] = typeof until === 'number' ? [until] : [endOf(until), until.task];
  const subject = subjectOf(before);
  const writes = allCommands.filter(
    (one) =>
      one.task !== before.task &&
      one.task !== resumed &&
      !(one.process === process && isBackground(one)) &&
      isChange(one) &&
      effectTime(evidence, one) < to &&
      // A read sees a transaction's write only after the commit.
      endOf(isRead(before) ? (run.commitOf(one) ?? one) : one) > from,
  );
  const related = writes.filter((one) => isSameData(one, before));
  const own = new Set(commands);
  const isUsedNext = (one: Command): boolean => !sameData && typeof until !== 'number' && isSameData(one, until);
  const shown = writes.filter(
    (one) => isUsedNext(one) || (sameData || related.length > 0 ? related.includes(one) : own.has(one)),
  );
  const expiry = run.states.find(
    ({ cause, time, key }) => cause === 'expired' && time > from && time < to && (!sameData || key === subject),
  );
  const inOrder = shown.toSorted((a, b) => effectTime(evidence, a) - effectTime(evidence, b));
  const events = [...Map.groupBy(inOrder, ({ task }): Task => task)].slice(-2).map(([task, sent]) => ({
    time: Math.max(...sent.map((one) => effectTime(evidence, one))),
    clause: phrase(
      '{0} sent {1}',
      '{0} 发送了 {1}',
      task.process === process ? phrase('a concurrent {0}', '并发的 {0}', quote(task.name)) : taskText(task),
      listOf(sent.map(commandText), 3),
    ),
  }));
  if (expiry)
    events.push({ time: expirationOf(run, expiry), clause: phrase('{0} expired', '{0} 已过期', quote(expiry.key)) });
  const all = new Map(events.sort((a, b) => a.time - b.time).map(({ clause }) => [clause.en, clause]));
  return all.size > 0 ? [...all.values()].reduce((a, b) => phrase('{0} and {1}', '{0}，{1}', a, b)) : undefined;
}

/** Finds operations that committed or reported success although their work was not done. */

import { endOf, succeeded } from '../../common/run-model/operations.ts';
import { lastStates } from '../../common/run-model/row-changes.ts';
import { commitsOf } from '../../common/run-model/sql-transactions.ts';
import { text } from '../../common/text/text.ts';
import { type Evidence, isMentioned, mentionedIds, mistakeAt, type Reaction } from './evidence.ts';
import { commandText, exchangeText, phrase, quote, taskText } from './phrases.ts';
import {
  type Command,
  isBoundary,
  isChange,
  isSameData,
  isSameRequest,
  rowIdsOf,
  subjectOf,
  transactionAround,
} from './trace.ts';

const isWrite = ({ sql }: Command): boolean => sql.kind === 'write';
const isInsert = ({ sql }: Command): boolean => sql.verb === 'INSERT';
const isPartialRollback = ({ sql }: Command): boolean => sql.step === 'rollback-to-savepoint';

/** Returns the other statements in a command's transaction, if that transaction committed. */
function committedAround({ run }: Evidence, command: Command): { before: Command[]; after: Command[] } | undefined {
  const transaction = run.transactionOf(command);
  if (!transaction || !commitsOf(transaction).some(succeeded)) return undefined;
  const all = transactionAround(run, command);
  return { before: all.slice(0, all.indexOf(command)), after: all.slice(all.indexOf(command) + 1) };
}

/** Returns the writes that had no effect and belong to a request that the verdict mentions. */
function ineffectiveWrites(evidence: Evidence): Command[] {
  const ids = mentionedIds(evidence);
  return evidence.commands.filter(
    (one) =>
      isWrite(one) &&
      (one.outcome === 'empty' || one.outcome === 'rejected') &&
      one.from <= evidence.end &&
      (isMentioned(evidence, one.task) || rowIdsOf(one).some((id) => ids.includes(id))),
  );
}

/** Finds a transaction that lost a row to a different operation, never read that row, and committed anyway. */
export function ignoredConflictReaction(evidence: Evidence): Reaction | undefined {
  if (!/missing-effect|half-done|false-/.test(evidence.verdict.name ?? '')) return undefined;
  for (const write of ineffectiveWrites(evidence)) {
    const { before = [], after = [] } = committedAround(evidence, write) ?? {};
    const others = [...before, ...after];
    const effect = others.find((one) => isWrite(one) && isChange(one));
    if (!effect || others.some((one) => isSameData(one, write))) continue;
    const winner = evidence.commands.findLast(
      (one) => endOf(one) < endOf(write) && isChange(one) && isSameData(one, write),
    );
    if (!winner || winner.task.name === write.task.name) continue;
    if (rowIdsOf(winner)[0] !== rowIdsOf(write)[0]) continue;
    return {
      ...mistakeAt(write),
      reaction: phrase(
        'In {0}, {1} after {2} had sent {3}. The transaction still committed {4}.',
        '在 {0} 中，{1}，此前 {2} 已经发送了 {3}。事务却仍然提交了 {4}。',
        taskText(write.task),
        exchangeText(write),
        taskText(winner.task),
        commandText(winner),
        commandText(effect),
      ),
      advice: text(
        'Check how many rows this statement changed. If another operation wrote the row first, roll back the transaction.',
        '请检查这条语句修改了多少行。如果别的操作已经先写入了这一行，就回滚事务。',
      ),
    };
  }
  return undefined;
}

/** Finds a deduplication row that was committed without its effect, and then stopped a retry. */
export function recordWithoutEffectReaction(evidence: Evidence): Reaction | undefined {
  if (evidence.verdict.name === 'duplicate-effect') return undefined;
  for (const write of ineffectiveWrites(evidence)) {
    const { before = [], after = [] } = committedAround(evidence, write) ?? {};
    const savepoint = before.findLastIndex(({ sql }) => sql.step === 'savepoint');
    const kept = after.some(isPartialRollback) ? before.slice(0, savepoint + 1) : before;
    const record = kept.find((one) => isInsert(one) && isChange(one));
    if (!record || [write, ...after].some((one) => isSameData(one, record))) continue;
    const later = evidence.commands.filter((one) => one.from > endOf(write) && isSameRequest(one.task, write.task));
    const retry = later.find((one) =>
      isSameRequest(one, record)
        ? one.outcome === 'empty'
        : one.sql.verb === 'SELECT' && one.outcome === 'ok' && one.task !== write.task && isSameData(one, record),
    );
    if (!retry || later.some((one) => isSameRequest(one, write))) continue;
    // A write that matches no row can be a valid refusal, provided that the retry gets the same response.
    const [first, second] = [write, retry].map(({ task }) => JSON.stringify(task.completion?.value));
    if (write.outcome === 'empty' && first === second) continue;
    return {
      ...mistakeAt(record),
      reaction: phrase(
        'In {0}, {1}, but the transaction still committed the row from {2} unchanged. On a retry, {3}, and the write was skipped.',
        '在 {0} 中，{1}，事务却仍然原样提交了 {2} 写入的行。重试时，{3}，那次写入被跳过了。',
        taskText(write.task),
        exchangeText(write),
        commandText(record),
        exchangeText(retry),
      ),
      advice: text(
        'If the work does not take effect, roll back the deduplication row with it. If the refusal is final, store the response in that row.',
        '如果操作没有生效，请连同去重记录一起回滚。如果拒绝就是最终结果，请把响应存入这条记录。',
      ),
    };
  }
  return undefined;
}

/** An aggregate reports that nothing matched as one row with an empty value. */
function foundNothing({ outcome, completion }: Command): boolean {
  const { rows = [] } = (completion?.value ?? {}) as { rows?: unknown[] };
  return outcome === 'empty' || (rows.length === 1 && /^\{"\w+":(?:"\[\]"|\[\]|""|null)\}$/.test(String(rows[0])));
}

/** Finds a recovery query that returned nothing although its table had a row for the unfinished transaction. */
export function overlookedRowReaction(evidence: Evidence): Reaction | undefined {
  if (!/half-done|left-open/.test(evidence.verdict.name ?? '')) return undefined;
  const task = evidence.tasks.findLast(({ invoke }) => invoke.operation === 'recover');
  const sent = task?.commands.filter((one) => !isBoundary(one)) ?? [];
  const [query] = sent;
  if (task?.completion?.type !== 'ok' || query?.sql.verb !== 'SELECT' || !sent.every(foundNothing)) return undefined;
  const keys = mentionedIds(evidence).map((id) => `${subjectOf(query)}/${id}`);
  const row = lastStates(evidence.run.received).find(
    ({ service, key, time }) => service === query.service && keys.includes(key) && time < query.from,
  );
  // If the code had already reported an outcome, the mistake was made before recovery.
  if (!row || evidence.tasks.some((one) => succeeded(one) && isMentioned(evidence, one))) return undefined;
  return {
    ...mistakeAt(query),
    reaction: phrase(
      'In {0}, {1} found nothing, although {2} contained {3}.',
      '在 {0} 中，{1} 什么也没查到，而当时 {2} 的内容是 {3}。',
      taskText(task),
      commandText(query),
      quote(row.key),
      quote(/"(?:state|status|phase)": ?"[^"]*"/.exec(row.value ?? '')?.[0] ?? row.value, 120),
    ),
    advice: text(
      'Make this query match every unfinished row, and mark a row as finished only after its last step.',
      '请让这条查询能查到所有未完成的行，并且只在最后一步完成之后才把一行标记为已完成。',
    ),
  };
}

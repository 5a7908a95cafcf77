/** Describes what the code did after a database aborted its transaction because of a conflict. */
import { conflictOf } from '../checkers/core/conflicts.ts';
import { type Evidence, mistakeAt, type Reaction } from './evidence.ts';
import { commandText, exchangeText, phrase, taskText } from './phrases.ts';
import { type Command, following, isBoundary, isChange, transactionAround } from './trace.ts';

/** Returns the statements whose work or results a failed statement took with it. */
function statementsBefore({ run }: Evidence, failed: Command): Command[] {
  return transactionAround(run, failed).filter((one) => one.from < failed.from && one.sql.table && !isBoundary(one));
}

/** Returns whether the code ran a failed statement's transaction again, which may then have taken another path. */
export function wasRestarted(evidence: Evidence, failed: Command): boolean {
  const [first] = failed.outcome === 'rejected' ? statementsBefore(evidence, failed) : [];
  return following(failed).some(({ signature }) => signature === first?.signature);
}

export function resentStatementReaction(evidence: Evidence): Reaction | undefined {
  for (const failed of evidence.commands.filter(conflictOf)) {
    const [lost, [next]] = [statementsBefore(evidence, failed).at(-1), following(failed)];
    if (!lost || next?.signature !== failed.signature || !isChange(next)) continue;
    const reaction = phrase(
      'In {0}, {1}, which rolled back the whole transaction. The code sent only that statement again, without repeating {2}.',
      '在 {0} 中，{1}，整个事务因此回滚。代码只重发了这条语句，没有重新执行 {2}。',
      taskText(failed.task),
      exchangeText(failed),
      commandText(lost),
    );
    const advice = phrase(
      'After a conflict, start a new transaction and repeat all of its statements, including {0}.',
      '发生冲突后，请开启新事务并重新执行其中的全部语句，包括 {0}。',
      commandText(lost),
    );
    return { ...mistakeAt(failed), reaction, advice };
  }
  return undefined;
}

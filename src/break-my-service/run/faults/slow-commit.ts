/** Lets a request overtake a single statement, between that statement's read and its commit. */

import { analyze } from '../../../common/sql/analyze.ts';
import { text } from '../../../common/text/text.ts';
import type { AppCommand } from '../../deploy/traffic/gateway.ts';
import { type ServiceFault, when } from './fault.ts';

const dataVerbs = ['SELECT', 'INSERT', 'UPDATE', 'DELETE', 'MERGE'];

/** Returns whether a command is a transaction of its own, and writes on the strength of a subquery, join or function. */
function readsAndCommits({ connection, transaction, statement, args }: AppCommand): boolean {
  if (connection.kind !== 'postgres' || transaction || statement.role !== 'write') return false;
  const { statements } = analyze(String(args[0]), 'postgres');
  return (
    statements.every(({ verb }) => dataVerbs.includes(verb)) &&
    statements.some(({ words, reads }) => words.includes('SELECT') || reads.length > 0)
  );
}

export const slowCommit: ServiceFault = {
  case: () => 'stop:commit',
  before: ({ isDurable, command }, { canBeOvertaken }) => when(canBeOvertaken && isDurable && readsAndCommits(command)),
  inject(stage, { step }) {
    // Since the test was saved, the statement may have moved into a transaction.
    if (readsAndCommits(step.command)) step.command.beforeCommit = () => stage.pause(step, 'after');
    else stage.injected.pop();
    return undefined;
  },
  describe: ({ who, command, within }) =>
    text(
      `${who} sends ${command} ${within.en}. The statement runs, but its commit is delayed.`,
      `${who} ${within['zh-cn']}发出 ${command}。语句已经执行，但提交被推迟。`,
    ),
};

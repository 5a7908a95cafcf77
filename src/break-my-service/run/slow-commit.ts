/** The fault that lets a request overtake a single statement, between that statement's read and its commit. */
import { analyze } from '../../common/sql/analyze.ts';
import type { AppCommand } from '../deploy/traffic/gateway.ts';
import type { AppStage, Injected } from './stage.ts';

const dataVerbs = ['SELECT', 'INSERT', 'UPDATE', 'DELETE', 'MERGE'];

/** Returns whether a command is a transaction of its own, and writes on the strength of a subquery, join or function. */
export function readsAndCommits({ connection, transaction, statement, args }: AppCommand): boolean {
  if (connection.kind !== 'postgres' || transaction || statement.role !== 'write') return false;
  const { statements } = analyze(String(args[0]), 'postgres');
  return (
    statements.every(({ verb }) => dataVerbs.includes(verb)) &&
    statements.some(({ words, reads }) => words.includes('SELECT') || reads.length > 0)
  );
}

export function slowCommit(stage: AppStage, { step }: Injected): undefined {
  // Since the test was saved, the statement may have moved into a transaction.
  if (readsAndCommits(step.command)) step.command.beforeCommit = () => stage.pause(step, 'after');
  else stage.injected.pop();
}

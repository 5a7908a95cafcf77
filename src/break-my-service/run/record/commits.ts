/** Finds the command that committed each write. It uses the servers' replies, including those that a fault dropped. */
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { commitsOf } from '../../../common/run-model/sql-transactions.ts';
import type { RecordedStep, RecordedTrace } from './recorded-run.ts';

/** Returns a function that finds a write's commit. In autocommit mode, that is the write itself. */
export function commitsIn({ events, steps }: RecordedTrace): (write: RecordedStep) => RecordedStep | undefined {
  const model = runModelOf(events);
  return (write) => {
    const { invoke, reply } = write;
    if (!invoke || !reply || reply.error) return undefined;
    if (reply.value === 'QUEUED') return execOf(write, steps);
    const transaction = model.transactionOf({ invoke, completion: undefined });
    if (!transaction) return write;
    const commits = commitsOf(transaction).map((commit) => commit.invoke);
    return steps.find((one) => one.invoke && commits.includes(one.invoke) && isAccepted(one));
  };
}

/** Postgres answers the COMMIT of an aborted transaction with a rollback. */
const isAccepted = ({ reply }: RecordedStep): boolean => !!reply && !reply.error && reply.tags?.at(-1) !== 'ROLLBACK';

/** Returns the EXEC that ran a queued Redis command. */
function execOf({ issuedAt, command }: RecordedStep, steps: readonly RecordedStep[]): RecordedStep | undefined {
  const end = steps.find(
    (one) => one.issuedAt > issuedAt && one.command.connection === command.connection && one.reply?.value !== 'QUEUED',
  );
  return Array.isArray(end?.reply?.value) ? end : undefined;
}

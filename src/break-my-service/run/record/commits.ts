/** Finds the command that committed each write. It uses the servers' replies, including those that a fault dropped. */
import { memoized } from '../../../common/run-model/interval-index.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { asCommand } from '../../../common/run-model/sql-commands.ts';
import { commitsOf, SqlTransactions } from '../../../common/run-model/sql-transactions.ts';
import { analyzeCommand } from '../../../common/sql/analyze.ts';
import type { RecordedStep, RecordedTrace } from './recorded-run.ts';

/** Returns a function that finds a write's commit. In autocommit mode, that is the write itself. */
export function commitsIn({ events, steps }: RecordedTrace): (write: RecordedStep) => RecordedStep | undefined {
  const { operations } = runModelOf(events);
  const transactionsOn = memoized((_server: string) => new SqlTransactions());
  for (const { invoke, reply, time, command, transaction, endsTransaction } of steps) {
    const operation = operations.get(invoke?.op ?? -1);
    if (!operation || !reply) continue;
    // The history truncates long statements.
    const sql = asCommand(analyzeCommand({ operation: command.operation, value: command.args }));
    // Postgres answers the COMMIT of an aborted transaction with a rollback.
    const outcome = reply.error || (sql.ends && reply.tags?.at(-1) === 'ROLLBACK') ? 'fail' : 'ok';
    const status = { connection: command.connection, isOpen: transaction !== undefined && !endsTransaction };
    transactionsOn(command.connection.server).add({ ...operation, outcome, to: time }, sql, status);
  }
  return (write) => {
    const { invoke, reply, command } = write;
    if (!invoke || !reply || reply.error) return undefined;
    if (reply.value === 'QUEUED') return execOf(write, steps);
    const transaction = transactionsOn(command.connection.server).of({ invoke, completion: undefined });
    if (!transaction) return write;
    const [commit] = commitsOf(transaction);
    return commit && steps.find((one) => one.invoke === commit.invoke);
  };
}

/** Returns the EXEC that ran a queued Redis command. */
function execOf({ issuedAt, command }: RecordedStep, steps: readonly RecordedStep[]): RecordedStep | undefined {
  const end = steps.find(
    (one) => one.issuedAt > issuedAt && one.command.connection === command.connection && one.reply?.value !== 'QUEUED',
  );
  return Array.isArray(end?.reply?.value) ? end : undefined;
}

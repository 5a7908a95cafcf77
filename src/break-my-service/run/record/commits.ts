/** Finds the command that committed each write. It uses the servers' replies, including those that a fault dropped. */
import { memoized } from '../../../common/run-model/interval-index.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { commitsOf, type Transaction } from '../../../common/run-model/sql-transactions.ts';
import type { RecordedStep, RecordedTrace } from './recorded-run.ts';

/** Returns a function that finds a write's commit. In autocommit mode, that is the write itself. */
export function commitsIn({ events, steps }: RecordedTrace): (write: RecordedStep) => RecordedStep | undefined {
  const model = runModelOf(events);
  const execs = execsOf(steps);
  const accepted = new Map(steps.filter(isAccepted).map((step) => [step.invoke, step]));
  const commitOf = memoized((transaction: Transaction) =>
    commitsOf(transaction)
      .flatMap(({ invoke }) => accepted.get(invoke) ?? [])
      .at(0),
  );
  return (write) => {
    const { invoke, reply } = write;
    if (!invoke || !reply || reply.error) return undefined;
    if (reply.value === 'QUEUED') return execs.get(write);
    const transaction = model.transactionOf({ invoke, completion: undefined });
    return transaction ? commitOf(transaction) : write;
  };
}

/** Postgres answers the COMMIT of an aborted transaction with a rollback. */
const isAccepted = ({ reply }: RecordedStep): boolean => !!reply && !reply.error && reply.tags?.at(-1) !== 'ROLLBACK';

/** Returns the EXEC that ran each queued Redis command. */
function execsOf(steps: readonly RecordedStep[]): Map<RecordedStep, RecordedStep | undefined> {
  const ends = new Map<unknown, RecordedStep | undefined>();
  const execs = new Map<RecordedStep, RecordedStep | undefined>();
  for (const step of steps.toReversed()) {
    const { command, reply } = step;
    if (reply?.value === 'QUEUED') execs.set(step, ends.get(command.connection));
    else ends.set(command.connection, Array.isArray(reply?.value) ? step : undefined);
  }
  return execs;
}

/** Gives connections and SQL transactions their IDs in a history. Each ID is the `op` of the first command. */
import type { Completion, Invoke } from '../protocol/history.ts';
import { analyzeCommand, dialectOf } from '../sql/analyze.ts';
import { endsTransaction } from '../sql/predicates.ts';

export type ConnectionFields = Pick<Invoke | Completion, 'connection' | 'transaction'>;

export class ConnectionLog {
  readonly #connections = new WeakMap<object, ConnectionFields>();

  /** Returns the fields of a command's invocation. */
  sent(connection: object, op: number): ConnectionFields {
    const fields = this.#connections.get(connection) ?? { connection: op };
    this.#connections.set(connection, fields);
    return fields;
  }

  /**
   * Returns the fields of a command's completion.
   * @param isOpen whether the server reported an open transaction, or undefined if it reported nothing
   */
  replied(connection: object, command: SentCommand, isOpen: boolean | undefined): ConnectionFields {
    const before = this.sent(connection, command.op);
    if (isOpen === undefined) return before;
    const { transaction = command.op, ...after } = before;
    const fields = isOpen ? { ...after, transaction: startsAnother(command) ? command.op : transaction } : after;
    this.#connections.set(connection, fields);
    return fields;
  }
}

type SentCommand = Pick<Invoke, 'op' | 'operation' | 'value'>;

/** A command can end one transaction and begin the next, as COMMIT AND CHAIN does, and as BEGIN does in MySQL. */
function startsAnother(command: SentCommand): boolean {
  const commitsAtBegin = dialectOf(command.operation) === 'mariadb';
  return analyzeCommand(command).statements.some(
    (statement) => endsTransaction(statement) || (commitsAtBegin && statement.verb === 'BEGIN'),
  );
}

/**
 * Annotations that describe a lab's tables and streams, so that the panel can explain them without lab-specific code.
 */
import * as v from 'valibot';

/**
 * The state of a global transaction or a branch transaction. The first five states mean that the transaction is still
 * in progress.
 */
export const transactionState = v.picklist([
  'running',
  'trying',
  'confirming',
  'cancelling',
  'compensating',
  'committed',
  'confirmed',
  'done',
  'ended',
  'refused',
  'cancelled',
  'compensated',
]);
export type TransactionState = v.InferOutput<typeof transactionState>;

/** A table whose rows record a transaction's state in the service that owns the table. */
const branchRows = v.object({
  table: v.string(),
  /** The services that this annotation applies to. Defaults to all services that have the table. */
  services: v.optional(v.array(v.string())),
  /** The column that holds the transaction ID. */
  transaction: v.string(),
  /**
   * The transaction state that a row represents. Specify either one state for all rows or a mapping from column values
   * to states.
   */
  state: v.union([transactionState, v.object({ column: v.string(), words: v.record(v.string(), transactionState) })]),
  /** Whether the rows describe the global transaction, as in a coordinator's log. */
  whole: v.optional(v.boolean()),
});

/** A column that holds the amount reserved for transactions. */
const setAside = v.object({ table: v.string(), column: v.string() });

/** Half messages: stream entries that are withheld from consumers until the producer commits or rolls them back. */
const halfMessages = v.object({
  /**
   * The stream's name. Each time the consumer group redelivers an entry, the redelivery acts as a transaction status
   * check.
   */
  stream: v.string(),
  /** The entry field that holds the transaction ID. */
  transaction: v.string(),
  /**
   * The key of a Redis hash for half messages that no longer receive status checks. The hash is indexed by stream entry
   * ID. If no hash is specified, each stream entry has its own `checks` and `state` fields.
   */
  parked: v.optional(v.string()),
});

/** A table of notifications that are retried until they are acknowledged or abandoned. */
const notices = v.object({
  table: v.string(),
  state: v.string(),
  /**
   * `pending` and `givenUp` are values of the `state` column. Any other value means that the notification is complete.
   */
  pending: v.string(),
  givenUp: v.string(),
  /** The column that counts delivery attempts. */
  tries: v.string(),
  /** The column that holds the result of the last attempt. */
  problem: v.string(),
});

/**
 * An operation whose requests may be repeated. Requests with the same key are duplicates and should get the same
 * response.
 */
const requests = v.object({ operation: v.string(), key: v.string() });

export const meanings = v.object({
  /**
   * Row and message fields that contain amounts in cents. A plain name such as 'amount' applies to every table. A
   * qualified name such as 'account.reserved' applies to one table.
   */
  money: v.optional(v.array(v.string())),
  branches: v.optional(v.array(branchRows)),
  setAside: v.optional(v.array(setAside)),
  halfMessages: v.optional(v.array(halfMessages)),
  notices: v.optional(v.array(notices)),
  requests: v.optional(v.array(requests)),
});
export type DataAnnotations = v.InferOutput<typeof meanings>;

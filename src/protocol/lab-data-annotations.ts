/** What a lab's rows and streams mean: data that the lab declares, so that the panel can say it without knowing the lab. */
import * as v from 'valibot';

/** How a transaction stands, as a whole or at one service. The first five are on their way. */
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

/** A table whose rows say how a transaction stands at the service that has it. */
const branchRows = v.object({
  table: v.string(),
  /** Whose tables of this name are meant. Absent: all that have one. */
  services: v.optional(v.array(v.string())),
  /** The column that names the transaction. */
  transaction: v.string(),
  /** What the words of a column mean; or what it means that there is a row. */
  state: v.union([transactionState, v.object({ column: v.string(), words: v.record(v.string(), transactionState) })]),
  /** They are about the transaction as a whole, as the log of its coordinator is. */
  whole: v.optional(v.boolean()),
});
export type BranchRows = v.InferOutput<typeof branchRows>;

/** A column that says how much of a row is set aside for transactions. */
const setAside = v.object({ table: v.string(), column: v.string() });

/** Half messages: entries of a stream that is not delivered, until their producer has said what becomes of them. */
const halfMessages = v.object({
  /** Each time after the first that its group hands an entry out is a check. */
  stream: v.string(),
  /** The field of an entry that names its transaction. */
  transaction: v.string(),
  /** A hash of those that nobody asks for any more; its fields are names of entries. Absent: each entry tells its `checks` and `state`. */
  parked: v.optional(v.string()),
});

/** A table of notices that are sent until they are answered, or given up. */
const notices = v.object({
  table: v.string(),
  state: v.string(),
  /** Words of that column; all others are about what is over. */
  pending: v.string(),
  givenUp: v.string(),
  /** The column that counts how often it was sent. */
  tries: v.string(),
  /** The column with what came of the last try. */
  problem: v.string(),
});

/** An operation whose requests may come again: those with the same key are one, and should be answered alike. */
const requests = v.object({ operation: v.string(), key: v.string() });

export const meanings = v.object({
  /** Fields of rows and messages that hold cents: 'amount', or 'account.reserved' of one table only. */
  money: v.optional(v.array(v.string())),
  branches: v.optional(v.array(branchRows)),
  setAside: v.optional(v.array(setAside)),
  halfMessages: v.optional(v.array(halfMessages)),
  notices: v.optional(v.array(notices)),
  requests: v.optional(v.array(requests)),
});
export type DataAnnotations = v.InferOutput<typeof meanings>;

export type Operator =
  /** Removes a call, assignment, `break` or `continue`, or a call in a Lua script. */
  | 'drop-statement'
  | 'drop-await'
  /** Swaps two adjacent statements that both contain `await`. */
  | 'swap-commands'
  /** Ignores a rejected promise, or removes a `throw`. */
  | 'swallow-error'
  /** Forces a branch, removes an operand of a logical operator, or makes `<` or `>` inclusive. */
  | 'weaken-condition'
  /** Makes one simple predicate in a `WHERE` clause true. */
  | 'weaken-sql'
  /** Forces a condition in a Lua script to true or false. */
  | 'weaken-lua';

/** Replaces the source text from `start` up to, but not including, `end`. */
export interface Edit {
  readonly operator: Operator;
  readonly start: number;
  readonly end: number;
  readonly replacement: string;
}

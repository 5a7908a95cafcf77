export type Operator =
  | 'drop-statement'
  | 'drop-await'
  | 'swap-commands'
  | 'swallow-error'
  | 'weaken-condition'
  | 'weaken-sql'
  | 'weaken-lua';

/** Replaces the source text from `start` up to, but not including, `end`. */
export interface Edit {
  readonly operator: Operator;
  readonly start: number;
  readonly end: number;
  readonly replacement: string;
}

/** What the script loader needs from a database, and how a failure is reported. */

import type { ScriptStatement } from '../../common/sql/script.ts';
import { type Text, text } from '../../common/text/text.ts';

export interface ScriptOptions {
  /** Whether the service is running, in which case it is too late to create a missing database for it. */
  readonly isLate: boolean;
  /** Reports that the current statement was skipped or adapted. */
  note(message: Text): void;
}

/** A connection for one script, so that the script's settings end with it. */
export interface ScriptSession {
  /** Yields the statements lazily, because running one can change how the next is read. */
  read(bytes: Buffer): Promise<Generator<ScriptStatement, void>>;
  /**
   * @param rest the following statements, for a routine whose body continues in them
   * @throws ScriptError
   */
  run(statement: ScriptStatement, rest: Iterator<ScriptStatement, void>): Promise<void>;
  /**
   * Runs INSERT statements in one round trip. Returns false, having run none, if they must be run separately.
   * @throws ScriptError
   */
  runBatch(inserts: readonly ScriptStatement[]): Promise<boolean>;
  /** Commits any open transaction. Returns the database that the script switched to last, if any. */
  finish(): Promise<string | undefined>;
  close(): Promise<void>;
}

export type ScriptProblem =
  | 'archive'
  | 'command'
  | 'data'
  | 'database'
  | 'encoding'
  | 'exists'
  | 'missing'
  | 'other'
  | 'syntax'
  | 'truncated'
  | 'unavailable'
  | 'unreadable';

export class ScriptError extends Error {
  readonly problem: ScriptProblem;
  /** A clause without a final period. */
  readonly why: Text;
  /** The message of the server or its driver, if that is the reason. */
  readonly serverMessage: string | undefined;
  isFileMissing = false;
  line: number | undefined;
  file: string | undefined;

  constructor(problem: ScriptProblem, why: Text | string, line?: number) {
    super(typeof why === 'string' ? why.replace(/\s+/g, ' ').replace(/\.$/, '').slice(0, 500) : why.en);
    this.problem = problem;
    this.why = typeof why === 'string' ? { en: this.message, 'zh-cn': this.message } : why;
    this.serverMessage = typeof why === 'string' ? this.message : undefined;
    this.line = line;
  }
}

export function cannotRead(name: string, { code }: NodeJS.ErrnoException): ScriptError {
  const error = new ScriptError('unreadable', text(`cannot read ${name} (${code})`, `无法读取 ${name}（${code}）`));
  error.isFileMissing = code === 'ENOENT';
  return error;
}

export const lineBreaksIn = (sql: string): number => sql.match(/\n/g)?.length ?? 0;

/** The line break ends a trailing comment. */
export const separator = '\n;';

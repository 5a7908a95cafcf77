import type { Text } from './text.ts';
import { text } from './text.ts';

/**
 * An error meant for the person at the keyboard: what went wrong and what to do next, in both languages.
 * Anything else that is thrown is a bug of ours and is reported with its stack.
 */
export class HumanError extends Error {
  readonly code: string;
  readonly text: Text;
  readonly next: Text | undefined;

  /**
   * @param code stable, kebab-case, for tests and `--json` ('no-engine', 'image-stalled')
   * @param cause what happened, one sentence
   * @param next the next step, one sentence or one command
   */
  constructor(code: string, cause: Text, next?: Text, options?: ErrorOptions) {
    super(next ? `${cause.en} ${next.en}` : cause.en, options);
    this.name = 'HumanError';
    this.code = code;
    this.text = cause;
    this.next = next;
  }
}

export function cancelledError(): HumanError {
  return new HumanError('cancelled', text('Cancelled.', '已取消。'));
}

export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** An error as it travels between processes. */
export interface ErrorReport {
  readonly code: string;
  readonly text: Text;
  readonly next?: Text | undefined;
  readonly stack?: string | undefined;
}

/** Turns anything thrown into an {@link ErrorReport}; a non-human error keeps its stack and says that it is our bug. */
export function reportOf(error: unknown): ErrorReport {
  if (error instanceof HumanError) return { code: error.code, text: error.text, next: error.next };
  const e = error instanceof Error ? error : new Error(String(error));
  return {
    code: 'bug',
    text: text(`Distributed Lab failed: ${e.message}`, `Distributed Lab 内部出错：${e.message}`),
    next: text('The log has the details; please report it.', '详情见日志，欢迎反馈这个问题。'),
    stack: e.stack,
  };
}

/** The reverse of {@link reportOf}, on the receiving side. */
export function errorOf(report: ErrorReport): HumanError {
  const error = new HumanError(report.code, report.text, report.next);
  if (report.stack) error.stack = report.stack;
  return error;
}

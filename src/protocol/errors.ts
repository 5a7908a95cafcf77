import type { Text } from './text.ts';
import { text } from './text.ts';

/**
 * A user-facing error that gives the cause and the next step in both languages. Any other error is treated as a bug in
 * Distributed Lab and is reported with its stack trace.
 */
export class HumanError extends Error {
  readonly code: string;
  readonly text: Text;
  readonly next: Text | undefined;

  /**
   * @param code A stable kebab-case ID for tests and `--json`, such as 'no-engine' or 'image-stalled'.
   * @param cause What happened, in one sentence.
   * @param next The next step, as one sentence or one command.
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
  return new HumanError('cancelled', text('Canceled.', '已取消。'));
}

export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** An error serialized for sending between processes. */
export interface ErrorReport {
  readonly code: string;
  readonly text: Text;
  readonly next?: Text | undefined;
  readonly stack?: string | undefined;
}

/**
 * Converts a thrown value to an {@link ErrorReport}. Anything but a HumanError is reported as a bug, with its stack.
 */
export function reportOf(error: unknown): ErrorReport {
  if (error instanceof HumanError) return { code: error.code, text: error.text, next: error.next };
  const e = error instanceof Error ? error : new Error(String(error));
  return {
    code: 'bug',
    text: text(`Internal error in Distributed Lab: ${e.message}`, `Distributed Lab 内部出错：${e.message}`),
    next: text('Please report this bug. The log has the details.', '详情见日志，欢迎反馈这个问题。'),
    stack: e.stack,
  };
}

/** Rebuilds an error from a report created by {@link reportOf}. */
export function errorOf(report: ErrorReport): HumanError {
  const error = new HumanError(report.code, report.text, report.next);
  if (report.stack) error.stack = report.stack;
  return error;
}

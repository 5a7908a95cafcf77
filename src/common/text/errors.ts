import { type Text, text } from './text.ts';

/** What a program needs to know about an error, apart from its code. */
export interface ErrorFacts {
  /** The place that the message starts with. The line and column are counted from 1. */
  readonly position?: { readonly file: string; readonly line: number; readonly column: number } | undefined;
  /** The message without that place. */
  readonly why?: Text | undefined;
  /** Whether the cause is that a file does not exist. */
  readonly isFileMissing?: boolean | undefined;
}

/**
 * A user-facing error that gives the cause and the next step in both languages. Any other error is treated as a bug in
 * Distributed Lab and is reported with its stack trace.
 */
export class HumanError extends Error {
  readonly code: string;
  readonly text: Text;
  readonly next: Text | undefined;
  facts: ErrorFacts | undefined;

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

/** An error that a compiler reported. */
export interface CompileProblem {
  readonly file: string;
  /** One-based line number. */
  readonly line: number;
  readonly message: string;
}

/** The learner's code does not compile. The message describes the first problem. */
export class CompileError extends HumanError {
  readonly problems: readonly [CompileProblem, ...CompileProblem[]];

  constructor(problems: CompileError['problems']) {
    const [{ file, line, message }] = problems;
    const first = `${file.split(/[/\\]/).at(-1)}:${line}: ${message}`;
    super(
      'does-not-compile',
      text(`The code does not compile: ${first}`, `代码无法编译：${first}`),
      text('Fix that line and run it again.', '请改正这一行，再重新运行。'),
    );
    this.problems = problems;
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
  readonly problems?: CompileProblem[] | undefined;
  readonly facts?: ErrorFacts | undefined;
}

/**
 * Converts a thrown value to an {@link ErrorReport}. Anything but a HumanError is reported as a bug, with its stack.
 */
export function reportOf(error: unknown): ErrorReport {
  if (error instanceof HumanError) {
    const problems = error instanceof CompileError && { problems: [...error.problems] };
    return {
      code: error.code,
      text: error.text,
      next: error.next,
      ...problems,
      ...(error.facts && { facts: error.facts }),
    };
  }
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
  const [problem, ...others] = report.problems ?? [];
  if (problem) return new CompileError([problem, ...others]);
  const error = new HumanError(report.code, report.text, report.next);
  error.facts = report.facts;
  if (report.stack) error.stack = report.stack;
  return error;
}

/** Explains why a user's file or folder could not be written. A {@link HumanError} is returned unchanged. */
export function notWritable(path: string, cause: unknown): HumanError {
  if (cause instanceof HumanError) return cause;
  const why = errorMessage(cause);
  return new HumanError(
    'not-writable',
    text(`Cannot write ${path}: ${why}.`, `无法写入 ${path}：${why}。`),
    text(
      'Check that the disk has free space, and that the path and its folder are writable and not in use. Then try again.',
      '请确认磁盘有剩余空间，该路径及其所在文件夹可写且未被占用，然后重试。',
    ),
    { cause },
  );
}

/** Error messages for client failures other than invariant violations, such as compile errors, crashes and hangs. */

import type { SourceLine, Verdict } from '../../common/protocol/history.ts';
import { redactOutput } from '../../common/redaction/process-secrets.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { adviceFor, exitAdvice, hangAdvice, loadAdvice, memoryAdvice, outputAdvice } from './error-advice.ts';

export const clientFailureKinds = [
  'does-not-compile',
  'does-not-fit',
  'threw',
  'hung',
  'ended-early',
  'flooded',
  'out-of-memory',
] as const;
export type ClientFailureKind = (typeof clientFailureKinds)[number];

export interface ClientFailure {
  readonly kind: ClientFailureKind;
  readonly process: string;
  /** The one-line error message from the code or the operating system. */
  readonly error: string;
  readonly stack: string;
  readonly line?: SourceLine | undefined;
  /** The operation that was in progress, if known. */
  readonly operation?: string;
}

/** A client failure that aborted a run, with the source line that caused it. */
export class ClientError extends HumanError {
  readonly line: SourceLine | undefined;
  readonly actor: Verdict['actor'];

  constructor({ kind, line, process, operation }: ClientFailure, cause: Text, next: Text) {
    super(kind, cause, next);
    this.line = line;
    this.actor = operation && (kind === 'threw' || kind === 'hung') ? { process, operation } : undefined;
  }
}

export function clientError(failure: ClientFailure): ClientError {
  const { sentence, next } = messages[failure.kind]({ ...failure, error: redactOutput(failure.error) });
  return new ClientError(failure, sentence, next);
}

/** Returns the error for a process that stalled outside the code under test. The run is retried. */
export function stalledError(process: string): HumanError {
  return new HumanError(
    'starved',
    text(
      `This run was aborted because ${process} stalled outside your code, probably because the machine was too busy.`,
      `${process} 在你的代码之外停滞，可能是机器太忙，这次运行不能说明代码的对错。`,
    ),
    text('Run the scene again when the machine is less busy.', '请在机器空闲一些时重新运行场景。'),
  );
}

/** Returns a suffix such as ' at redis-lock.ts:12', or empty text if the line is unknown. */
function at({ line }: ClientFailure): Text {
  if (!line) return text('', '');
  const location = `${line.file.split('/').at(-1)}:${line.line}`;
  return text(` at ${location}`, `（${location}）`);
}

/** ioredis reports an unanswered command by citing its retry limit, which the lab sets and the learner cannot change. */
function describeError({ error }: ClientFailure): Text {
  return error.startsWith('MaxRetriesPerRequestError:')
    ? text('the connection dropped before the response arrived.', '响应到达之前，连接就断开了。')
    : text(error, error);
}

const messages: Readonly<Record<ClientFailureKind, (failure: ClientFailure) => { sentence: Text; next: Text }>> = {
  'does-not-compile': ({ error }) => ({
    sentence: text(`The code does not compile: ${error}`, `代码无法编译：${error}`),
    next: loadAdvice(error),
  }),
  'does-not-fit': ({ error }) => ({
    sentence: text(`The code does not implement the required interface: ${error}`, `代码没有实现所需的接口：${error}`),
    next: text(
      'Compare your exports with those in the original exercise file.',
      '请对照练习文件最初的导出检查你的代码。',
    ),
  }),
  threw: (failure) => ({
    sentence: failure.operation
      ? text(
          `${failure.process}'s ${failure.operation} threw an error${at(failure).en}: ${describeError(failure).en}`,
          `${failure.process} 的 ${failure.operation} 抛出了异常${at(failure)['zh-cn']}：${describeError(failure)['zh-cn']}`,
        )
      : text(
          `${failure.process}'s code threw an error${at(failure).en}: ${describeError(failure).en}`,
          `${failure.process} 的代码抛出了异常${at(failure)['zh-cn']}：${describeError(failure)['zh-cn']}`,
        ),
    next: adviceFor(failure.error),
  }),
  hung: (failure) => ({
    sentence: failure.operation
      ? text(
          `${failure.process}'s ${failure.operation} did not finish.`,
          `${failure.process} 的 ${failure.operation} 一直没有结束。`,
        )
      : text(
          `${failure.process} hung: its main thread was blocked for 5 s${at(failure).en}.`,
          `${failure.process} 卡住了：主线程已阻塞 5 秒${at(failure)['zh-cn']}。`,
        ),
    next: hangAdvice(failure.operation),
  }),
  'ended-early': ({ process, error }) => ({
    sentence: text(
      `${process} exited unexpectedly during the scene (${error}).`,
      `${process} 在场景中途自行退出（${error}）。`,
    ),
    next: exitAdvice(error),
  }),
  flooded: ({ process }) => ({
    sentence: text(
      `${process} was killed because it wrote more than 4 MiB of output.`,
      `${process} 的输出超过 4 MiB，已被终止。`,
    ),
    next: outputAdvice,
  }),
  'out-of-memory': ({ process }) => ({
    sentence: text(`${process} ran out of memory and was killed.`, `${process} 内存耗尽，已被终止。`),
    next: memoryAdvice,
  }),
};

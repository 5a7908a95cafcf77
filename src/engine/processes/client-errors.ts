/** What can be wrong with a client's code apart from what it does to the lock: said in a sentence, with its line. */
import { HumanError } from '../../protocol/errors.ts';
import type { SourceLine } from '../../protocol/history.ts';
import type { Text } from '../../protocol/text.ts';
import { text } from '../../protocol/text.ts';
import { redactOutput } from '../../redaction/process-secrets.ts';
import { adviceFor, loadAdvice, memoryAdvice, outputAdvice } from './error-advice.ts';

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
  /** What the code or the system said, in one line. */
  readonly error: string;
  readonly stack: string;
  readonly line?: SourceLine | undefined;
  /** The operation that was under way, where that is known. */
  readonly operation?: string;
}

/** The error of a run that trouble has ended; it carries the line that is to blame. */
export class ClientError extends HumanError {
  readonly line: SourceLine | undefined;

  constructor({ kind, line }: ClientFailure, cause: Text, next: Text) {
    super(kind, cause, next);
    this.line = line;
  }
}

export function clientError(failure: ClientFailure): ClientError {
  const { sentence, next } = messages[failure.kind]({ ...failure, error: redactOutput(failure.error) });
  return new ClientError(failure, sentence, next);
}

/** ' at redis-lock.ts:12', where the line is known. */
function at({ line }: ClientFailure): Text {
  if (!line) return text('', '');
  const place = `${line.file.split('/').at(-1)}:${line.line}`;
  return text(` at ${place}`, `（${place}）`);
}

const messages: Readonly<Record<ClientFailureKind, (failure: ClientFailure) => { sentence: Text; next: Text }>> = {
  'does-not-compile': ({ error }) => ({
    sentence: text(`The code does not compile: ${error}`, `代码无法编译：${error}`),
    next: loadAdvice(error),
  }),
  'does-not-fit': ({ error }) => ({
    sentence: text(`The code does not fit its role: ${error}`, `代码不符合角色的要求：${error}`),
    next: text('Compare what it exports with what the exercise came with.', '请对照练习文件最初的导出检查你的代码。'),
  }),
  threw: (failure) => ({
    sentence: failure.operation
      ? text(
          `${failure.process}'s ${failure.operation} threw${at(failure).en}: ${failure.error}`,
          `${failure.process} 的 ${failure.operation} 抛出了异常${at(failure)['zh-cn']}：${failure.error}`,
        )
      : text(
          `${failure.process}'s code threw${at(failure).en}: ${failure.error}`,
          `${failure.process} 的代码抛出了异常${at(failure)['zh-cn']}：${failure.error}`,
        ),
    next: adviceFor(failure.error),
  }),
  hung: (failure) => ({
    sentence: failure.operation
      ? text(
          `${failure.process}'s ${failure.operation} did not come to its end.`,
          `${failure.process} 的 ${failure.operation} 一直没有结束。`,
        )
      : text(
          `${failure.process} hangs: its main thread has not been free for 5 s${at(failure).en}.`,
          `${failure.process} 卡住了：主线程已有 5 秒没有空闲${at(failure)['zh-cn']}。`,
        ),
    next: text(
      'Look for a loop without an await, or a wait for something that does not come.',
      '请检查有没有不含 await 的循环，或在等待不会发生的事。',
    ),
  }),
  'ended-early': ({ process, error }) => ({
    sentence: text(
      `${process} ended by itself in mid-scene (${error}).`,
      `${process} 在场景中途自行退出（${error}）。`,
    ),
    next: text('A client must not call process.exit().', '客户端不应调用 process.exit()。'),
  }),
  flooded: ({ process }) => ({
    sentence: text(
      `${process} wrote more than 4 MiB of output, and was ended.`,
      `${process} 的输出超过 4 MiB，已被终止。`,
    ),
    next: outputAdvice,
  }),
  'out-of-memory': ({ process }) => ({
    sentence: text(`${process} ran out of memory, and was ended.`, `${process} 内存耗尽，已被终止。`),
    next: memoryAdvice,
  }),
};

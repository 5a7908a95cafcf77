/** The requests behind a failure that the fault search found. The challenge `found` is built from them. */
import * as v from 'valibot';
import { text } from '../../text/text.ts';
import { maxMoves } from './moves.ts';

const name = v.pipe(v.string(), v.maxLength(100), v.regex(/^\w[\w.-]*$/));

const foundRequest = v.strictObject({
  process: name,
  operation: name,
  key: v.optional(v.string()),
  value: v.optional(v.unknown()),
  /** Whether the request can start before the process has finished its earlier ones. */
  concurrent: v.optional(v.boolean()),
});
export type FoundRequest = v.InferOutput<typeof foundRequest>;

export const foundFailure = v.strictObject({
  /** The name of the violation. */
  violation: name,
  /** The ID of the client that failed. */
  client: name,
  /** The processes whose commands are held. */
  processes: v.array(name),
  requests: v.pipe(v.array(foundRequest), v.maxLength(maxMoves)),
  /** The moves that reproduced the violation. */
  solution: v.pipe(v.array(v.string()), v.maxLength(maxMoves)),
});
export type FoundFailure = v.InferOutput<typeof foundFailure>;

export const foundChallengeText = {
  title: text('Reproduce the failure that Break My Code found', '重现“攻破我的代码”找到的错误'),
  setup: text(
    'The processes handle the requests of the failing run. Undo moves to see how the failure develops, or try another order.',
    '各进程处理出错那次运行中的请求。可以撤销几步，看看错误是怎样发生的，也可以换一种顺序试试。',
  ),
  hint: text('The solution has the moves of the failing run.', '答案就是出错那次运行的步骤。'),
  protection: text('These moves did not break this code.', '这些步骤没有攻破这份代码。'),
} as const;

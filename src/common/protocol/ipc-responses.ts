/** The messages that every child process of the extension host uses to respond to requests. */
import * as v from 'valibot';
import { bilingual } from './text-schema.ts';

export const requestId = v.pipe(v.number(), v.integer());

/** Aborts another request, which then fails with the error 'cancelled'. */
export const cancelRequest = v.object({ id: requestId, method: v.literal('cancel'), request: requestId });
export type CancelRequest = v.InferOutput<typeof cancelRequest>;

const position = v.object({ file: v.string(), line: v.number(), column: v.number() });
export const errorReport = v.object({
  code: v.string(),
  text: bilingual,
  next: v.optional(bilingual),
  stack: v.optional(v.string()),
  problems: v.optional(
    v.array(v.object({ file: v.string(), line: v.pipe(v.number(), v.integer(), v.minValue(1)), message: v.string() })),
  ),
  facts: v.optional(
    v.object({ position: v.optional(position), why: v.optional(bilingual), isFileMissing: v.optional(v.boolean()) }),
  ),
});

export const progressCount = v.object({ done: v.number(), total: v.number() });
export type ProgressCount = v.InferOutput<typeof progressCount>;

/** Each request receives exactly one `result` or `error` message, which may be preceded by `progress` messages. */
export const response = v.variant('type', [
  v.object({ type: v.literal('result'), id: requestId, result: v.optional(v.unknown()) }),
  v.object({ type: v.literal('error'), id: requestId, error: errorReport }),
  /** A progress update. `fraction` is the proportion of work completed, from 0 to 1. */
  v.object({
    type: v.literal('progress'),
    id: requestId,
    text: bilingual,
    fraction: v.optional(v.number()),
    count: v.optional(progressCount),
  }),
  /** What a canceled request had completed. The request's error follows. */
  v.object({ type: v.literal('partial'), id: requestId, result: v.unknown() }),
  v.object({ type: v.literal('log'), level: v.picklist(['debug', 'info', 'warn', 'error']), text: v.string() }),
]);
export type Response = v.InferOutput<typeof response>;
export type LogLevel = Extract<Response, { type: 'log' }>['level'];

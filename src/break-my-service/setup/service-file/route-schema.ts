/** The schema of a built-in test double's route. */
import * as v from 'valibot';
import { matching, optional, requestLine, scalars } from './schema-parts.ts';
import { patterns } from './syntax.ts';

export const route = v.strictObject({
  proposed: optional(
    v.boolean(),
    'Whether the reply is a guess that you have not accepted. A search that uses it cannot pass.',
    '该响应是否为尚未接受的猜测。用到它的搜索不会通过。',
  ),
  status: optional(
    v.pipe(v.number(), v.integer(), v.minValue(200), v.maxValue(599)),
    'The response status. Default: 200.',
    '响应状态码。默认为 200。',
  ),
  headers: optional(scalars, 'The response headers.', '响应头。'),
  json: optional(
    v.unknown(),
    'A JSON body. Default: the result of "list" or "find", or else an empty object.',
    'JSON 响应体。默认为 "list" 或 "find" 的结果，否则为空对象。',
  ),
  body: optional(v.string(), 'A text body.', '文本响应体。'),
  idempotencyKey: optional(
    v.union([v.boolean(), matching(patterns.callSelector)]),
    'A selector for the idempotency key, or true for the Idempotency-Key header. A call that repeats a key at the same path gets the first response and has no effect.',
    '幂等键的选择器，true 表示 Idempotency-Key 请求头。在同一路径上重复使用某个键的调用会得到第一次的响应，且不会生效。',
  ),
  unavailableFor: optional(
    scalars,
    'Values by selector. A call that has one of them gets status 503 and has no effect.',
    '以选择器为键的值。带有其中任何一个值的调用都会得到状态码 503，且不会生效。',
  ),
  list: optional(
    requestLine,
    'Another route, such as "POST /refunds". The result is the list of its earlier responses.',
    '另一条路由，例如 "POST /refunds"。结果是该路由此前各个响应的列表。',
  ),
  find: optional(
    requestLine,
    'Like "list", but the result is the latest response. If there is none, the status is 404.',
    '与 "list" 类似，但结果是最近的一个响应。如果没有，则返回 404。',
  ),
  where: optional(
    scalars,
    'The values that "list" or "find" looks for, by selector. A selector reads the earlier response, or else its call.',
    '"list" 或 "find" 要查找的值，以选择器为键。选择器先读取此前的响应，取不到时再读取对应的调用。',
  ),
});

export type Route = v.InferOutput<typeof route>;
export type Routes = Readonly<Record<string, Route>>;

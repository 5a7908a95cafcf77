/** The faults and key patterns that the user can apply while the Inspector is running. */
import * as v from 'valibot';

export const maxDelayMs = 60_000;

/** A fault to inject in the sandbox, by its alias in the fault table. `client`, `lock` and `server` are record IDs. */
export const sandboxFault = v.variant('kind', [
  /** Blocks traffic in both directions. When the partition heals, the buffered traffic is delivered in order. */
  v.object({ kind: v.literal('cut'), client: v.string(), on: v.boolean() }),
  /** Delays traffic by `ms` in each direction. 0 removes the delay. */
  v.object({
    kind: v.literal('delay'),
    client: v.string(),
    ms: v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(maxDelayMs)),
  }),
  /** The server executes the client's next command, but the reply is discarded and that connection is reset. */
  v.object({ kind: v.literal('sever'), client: v.string(), on: v.boolean() }),
  v.object({ kind: v.literal('expire'), lock: v.string() }),
  v.object({ kind: v.literal('restart'), server: v.string() }),
]);
export type SandboxFault = v.InferOutput<typeof sandboxFault>;

/** Glob patterns (`*`, `?`, backslash escapes) for Redis keys and ZooKeeper paths. `ignoreKeys` takes precedence. */
export const keyPatterns = v.object({
  lockKeys: v.optional(v.array(v.string()), []),
  ignoreKeys: v.optional(v.array(v.string()), []),
});
export type KeyPatterns = v.InferOutput<typeof keyPatterns>;

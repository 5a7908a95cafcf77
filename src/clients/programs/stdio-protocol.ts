/** What the lab and a program say to each other, a line of JSON each: `api.ts`, as far as JSON can carry it. See docs/programs.md. */
import * as v from 'valibot';
import type { LockLease } from '../../learner-api/api.ts';

/** Grows when a program of the version before would not work any more. */
export const protocol = 1;

export type ProgramRequest =
  | { readonly op: 'init'; readonly protocol: number; readonly name: string; readonly part?: string }
  | { readonly op: 'acquire'; readonly key: string; readonly ttl: number }
  | { readonly op: 'write'; readonly key: string; readonly value: string }
  | { readonly op: 'release'; readonly key: string }
  | { readonly op: string; readonly request: unknown };

const lease = {
  token: v.nullish(v.string()),
  fence: v.nullish(v.union([v.number(), v.string()])),
} satisfies { [Field in Exclude<keyof LockLease, 'validUntil' | 'lost'>]: v.GenericSchema<LockLease[Field] | null> };

const answer = v.object({
  id: v.number(),
  ok: v.nullish(v.boolean()),
  error: v.nullish(v.string()),
  /** It does not have the lock, and has left nothing behind. */
  refused: v.nullish(v.string()),
  ...lease,
  /** So long the lease is valid yet, ms. */
  valid: v.nullish(v.number()),
  /** Of a part. */
  reply: v.optional(v.unknown()),
});
export type ProgramResponse = v.InferOutput<typeof answer>;

/**
 * 'lost': its lock is; undefined: it is the program's own talk.
 * @throws Error when it is meant for an answer, and is none
 */
export function readLine(line: string): ProgramResponse | 'lost' | undefined {
  const json = v.safeParse(v.pipe(v.string(), v.parseJson(), v.record(v.string(), v.unknown())), line);
  if (!json.success) {
    if (/^\s*\{\s*["']?(id|ok)\b/.test(line)) throw invalidLineError(line, 'which is no JSON');
    return undefined;
  }
  if (json.output.lost === true) return 'lost';
  if (!['id', 'ok', 'reply'].some((field) => field in json.output)) return undefined;
  const read = v.safeParse(answer, json.output);
  if (read.success) return read.output;
  const [issue] = read.issues;
  const field = `"${v.getDotPath(issue)}"`;
  throw invalidLineError(
    line,
    issue.input === undefined ? `without ${field}` : `where ${field} is no ${issue.expected}`,
  );
}

export function invalidLineError(line: string, why: string): Error {
  const shown = line.length > 100 ? `${line.slice(0, 100)}…` : line;
  return new Error(`The program answered ${shown}, ${why}. What is no answer belongs on standard error.`);
}

/** The steps of a recording, and the values that link them. */
import type { IncomingHttpHeaders } from 'node:http';
import type { AppRequest, RedisStep } from '../service-file/schema.ts';

/** The user of the requests that identify nobody. */
export const guest = 'guest';

/** A request as the service handled it. */
export interface Exchange {
  readonly request: AppRequest;
  readonly response: { readonly headers: IncomingHttpHeaders; readonly body: string };
  succeeded(): boolean;
  /** The tables and keys that it used, those that it changed, and the tables to which it added rows. */
  readonly used: readonly string[];
  readonly changed: readonly string[];
  readonly inserted: readonly string[];
  /** The strings that it stored in Redis. */
  readonly stored: readonly { readonly key: string; readonly value: string; readonly db: number }[];
}

/** A value that one step's result has issued, and that later steps use. */
export interface Link {
  readonly variable: string;
  readonly source: RecordedStep;
  readonly selector: string;
  /** Whether it is sent as a credential, and not as the subject of a request. */
  readonly isSession: boolean;
}

export interface RecordedStep {
  /** Its place in the recording. A step that reads Redis has the position of the request that stored the value. */
  readonly position: number;
  readonly exchange: Exchange;
  /** It has the variables of `uses` in place of their values. */
  readonly step: AppRequest | RedisStep;
  readonly endpoint: string;
  readonly uses: readonly Link[];
  readonly user: string;
  /** Whether it registers or logs in its user. */
  readonly isLogin: boolean;
}

/** The steps of a scenario. */
export interface Plan {
  readonly before: readonly RecordedStep[];
  readonly together: readonly RecordedStep[];
}

/** Returns the steps whose results the given ones use, directly or not. */
export function sourcesOf(steps: readonly RecordedStep[]): RecordedStep[] {
  const found = new Set(steps.flatMap(({ uses }) => uses.map(({ source }) => source)));
  for (const { uses } of found) for (const { source } of uses) found.add(source);
  return [...found];
}

/** A step that uses another's result follows it. */
export const inOrder = (steps: Iterable<RecordedStep>): RecordedStep[] =>
  [...new Set(steps)].sort((a, b) => a.position - b.position || Number('redis' in a.step) - Number('redis' in b.step));

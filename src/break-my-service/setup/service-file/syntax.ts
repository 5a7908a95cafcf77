/** Parsers for the strings in a service file: durations, conditions, selectors and commands. */
import { type Text, text } from '../../../common/text/text.ts';

const numberWords = ['zero', 'one', 'two', 'three', 'four', 'five', 'six'];
const bound = `(?:no|(at most|at least|exactly) (\\d{1,4}|${numberWords.join('|')}))`;
const callFilter = '([A-Za-z]+ /[^\\s?]*)(?: to (\\S+))?(?: containing (.+))?';

export const patterns = {
  duration: /^(\d{1,7}(?:\.\d+)?) ?(ms|s|m|min|h|d)$/,
  address: /^(?:(?:[\w.-]+|\[[\da-fA-F:.]+\])(?::\d{1,5})?|[/@\\][^\n]+)$/,
  host: /^(?:[\w.-]+|\[[\da-fA-F:.]+\])(?::\d{1,5})?$/,
  request: /^([A-Za-z]+) +(\/.*)$/,
  condition: new RegExp(
    `^(?:no|(at most|at least|exactly) (\\d|${numberWords.join('|')})) ([1-5](?:\\d\\d|xx))(?: containing (.+))?$`,
  ),
  userName: /^[^\s:]+$/,
  userStep: /^([^\s:]+): (.+)$/,
  callCondition: new RegExp(`^${bound} ${callFilter}$`),
  callSelector: /^(?:\$(?:\.[^.[\]]+|\[\d+\])*|(?:header|query|path|regex):.+)$/,
  selector: /^(?:\$(?:\.[^.[\]]+|\[\d+\])*|status|(?:header|cookie|regex):.+)$/,
} as const;

/** What each pattern accepts, for error messages. */
export const patternDescriptions: ReadonlyMap<unknown, Text> = new Map([
  [
    patterns.duration,
    text('a duration such as "500ms", "2s", "5m" or "25h"', '时长，例如 "500ms"、"2s"、"5m" 或 "25h"'),
  ],
  [
    patterns.address,
    text(
      'an address such as "localhost:6380", or the absolute path of a socket',
      '"localhost:6380" 这样的地址，或套接字的绝对路径',
    ),
  ],
  [
    patterns.host,
    text('a host such as "api.pay.example", without a scheme', '"api.pay.example" 这样的主机名，不带协议'),
  ],
  [patterns.userName, text('a name without spaces or colons', '不含空格和冒号的名称')],
  [
    patterns.userStep,
    text('an object, or a step of a user, such as "ann: POST /cart"', '对象，或某个用户的步骤，例如 "ann: POST /cart"'),
  ],
  [patterns.request, text('a method and a path, such as "POST /orders"', '请求方法和路径，例如 "POST /orders"')],
  [
    patterns.condition,
    text(
      'a condition such as "at most one 200", "at least one 2xx" or "no 5xx"',
      '条件，例如 "at most one 200"、"at least one 2xx" 或 "no 5xx"',
    ),
  ],
  [
    patterns.callCondition,
    text(
      'a condition such as "at most one POST /refunds" or "no POST /refunds to payments containing order-1"',
      '条件，例如 "at most one POST /refunds" 或 "no POST /refunds to payments containing order-1"',
    ),
  ],
  [
    patterns.callSelector,
    text(
      'a selector such as "header:Idempotency-Key", "$.orderId", "query:key" or "path:id"',
      '选择器，例如 "header:Idempotency-Key"、"$.orderId"、"query:key" 或 "path:id"',
    ),
  ],
  [
    patterns.selector,
    text(
      'a selector such as "$.items[0].id", "header:Location" or "cookie:session"',
      '选择器，例如 "$.items[0].id"、"header:Location" 或 "cookie:session"',
    ),
  ],
]);

const units: Readonly<Record<string, number>> = { ms: 1, s: 1e3, m: 60e3, min: 60e3, h: 3600e3, d: 86_400e3 };

/** Converts a valid duration to milliseconds. */
export function parseDuration(duration: string): number {
  const [, amount, unit = ''] = patterns.duration.exec(duration) ?? [];
  return Math.round(Number(amount) * (units[unit] ?? Number.NaN));
}

interface Bounds {
  readonly min: number;
  readonly max: number;
}

function boundsOf(words: string | undefined, amount = '0'): Bounds {
  const count = numberWords.includes(amount) ? numberWords.indexOf(amount) : Number(amount);
  return { min: words === 'at most' ? 0 : count, max: words === 'at least' ? Number.POSITIVE_INFINITY : count };
}

export interface ResponseCondition extends Bounds {
  /** A status such as '200', or a class such as '2xx'. */
  readonly status: string;
  /** Text that the body must contain. */
  readonly containing: string;
}

/** Parses a valid condition, such as 'at most one 200'. */
export function parseCondition(condition: string): ResponseCondition {
  const [, words, amount, status = '', containing = ''] = patterns.condition.exec(condition) ?? [];
  return { ...boundsOf(words, amount), status, containing };
}

export interface CallFilter {
  /** A method and a path, which can have parameters and variables. */
  readonly route: string;
  readonly service: string | undefined;
  /** Text that the path, the query or the body must contain. */
  readonly containing: string;
}

/** Parses text such as 'POST /refunds to payments containing order-1'. */
export function parseCallFilter(filter: string): CallFilter | undefined {
  const [, route, service, containing = ''] = new RegExp(`^${callFilter}$`).exec(filter) ?? [];
  return route ? { route, service, containing } : undefined;
}

/** Parses a valid condition, such as 'at most one POST /refunds'. */
export function parseCallCondition(condition: string): CallFilter & Bounds {
  const [, words, amount, route = '', service, containing = ''] = patterns.callCondition.exec(condition) ?? [];
  return { ...boundsOf(words, amount), route, service, containing };
}

export function matchesStatus(pattern: string, status: number | undefined): boolean {
  return String(status).startsWith(pattern.replace('xx', ''));
}

/** Returns the pattern of a selector such as 'regex:code=(\d+)'. */
export function regexOf(selector: string): RegExp | undefined {
  return selector.startsWith('regex:') ? new RegExp(selector.slice('regex:'.length), 's') : undefined;
}

export function isSelector(selector: string, pattern: RegExp = patterns.selector): boolean {
  try {
    regexOf(selector);
    return pattern.test(selector);
  } catch {
    return false;
  }
}

/** Returns the value at a valid path, such as '$.items[0].id', or undefined if there is none. */
export function valueAt(json: unknown, path: string): unknown {
  let value = json;
  for (const key of path.slice(1).match(/[^.[\]]+/g) ?? []) {
    value =
      typeof value === 'object' && value !== null && Object.hasOwn(value, key) ? Reflect.get(value, key) : undefined;
  }
  return value;
}

const quoted = /"([^"]*)"|'([^']*)'/g;

/**
 * Splits a command at unquoted spaces, except inside `${calls.…}`. A backslash is an ordinary character, because Windows
 * paths contain them.
 */
export function splitCommand(command: string | readonly string[]): string[] {
  if (typeof command !== 'string') return [...command];
  return (command.match(/(?:"[^"]*"|'[^']*'|\$\{calls\.[^{}"']*\}|[^\s"'])+/g) ?? []).map((word) =>
    word.replace(quoted, '$1$2'),
  );
}

/** Returns the first part of a command that only a shell could interpret, or an unmatched quote. */
export function shellSyntaxIn(command: string): string | undefined {
  return /^\s*\w+=|&&|\s&(?!\S)|[|<>`"']|;(?!\S)|\$[\w(]+/.exec(command.replace(quoted, '_'))?.[0].trim();
}

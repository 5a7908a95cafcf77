/** Recognizes the secrets in paths, settings and source code, where a name often does not reveal them. */
import { unescape as percentDecoded } from 'node:querystring';
import { mask } from './credential-patterns.ts';
import { isDistinctive } from './known-passwords.ts';

const count = (value: string, pattern: RegExp): number => value.match(pattern)?.length ?? 0;
/** Matches where letters and digits alternate, and a capital that starts no word. Both are rare in names. */
const irregularity = /(?<=[A-Za-z])\d|(?<=\d)[A-Za-z]|(?<=[a-z])[A-Z](?![a-z])/g;

/** Tells random text, such as an API key or a UUID, from names such as 'order-created-v2' and 'findOrderByIdV2'. */
export function looksGenerated(value: string): boolean {
  if (!/^[\w+/=%.-]{20,}$/.test(value)) return false;
  const isUnbroken = /(?=[a-z]{0,64}\d)[a-z\d]{20}/i.test(value) && count(value, /[A-Z][a-z]{2}/g) < 3;
  return isUnbroken || count(value, irregularity) >= 3;
}

const records = 'order|invoice|payment|charge|refund|transaction|product|item|customer|account|user|event|request';
const idFormats = [
  // A UUID or an order number, with an optional prefix.
  /^(?:[a-z]{1,12}[-_]?)?(?:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|[\d_-]+)$/i,
  // A ULID, or MongoDB's ObjectId.
  /^(?:0[\dA-HJKMNP-TV-Z]{25}|[\da-f]{24})$/,
  new RegExp(`^(?:${records}|ord|inv|pay|txn|pi|ch|cus|evt|req|idem)[-_](?!.*(?:secret|token))`, 'i'),
];
/** The names of fields, variables and preceding path segments whose values identify something. */
const idName = new RegExp(
  `(?:(?<!key[_.-]?)id|no|number|sha|commit|hostname|cursor|type|(?:${records})s?)$|idempoten|trace`,
  'i',
);
const secretName =
  /(?:passw(?:or)?d|passphrase|secret|token|(?:api|secret|access|private|signing|encryption)[_.-]?key|[_.-](?:pass|pwd))$/i;
const base64 = /(?<![\w./+-])[A-Za-z\d+][A-Za-z\d+/]{21,}(?![\w/+-])/g;
/** Matches encoded content, such as an image. */
const blob = /;base64,[\w+/]+|(?<![\w+/-])[\w+/-]{4096}[\w+/-]*/g;
const assignedLiteral =
  /(?<![\w.-])([\w.-]{1,80})(["']?(?:: ?\w+)? {0,40}(?::=|[:=,]|\|\||\?\?) ?["'`])([^\s"'`]+)(?=["'`])/g;

export const isIdName = (name: string): boolean => idName.test(name);

/** Returns the generated words in a text, except those in a common format for IDs. */
function tokensIn(text: string): string[] {
  const words = [base64, /[\w-]{20,}/g].flatMap((pattern) => text.replace(blob, '').match(pattern) ?? []);
  return words.filter((word) => looksGenerated(word) && !idFormats.some((format) => format.test(word)));
}

function tokensUnder(name: string, value: string): string[] {
  // Some webhooks and API keys are UUIDs.
  if (/(?:hooks?|token|secret|key)$/i.test(name) && !isIdName(name) && looksGenerated(value)) return [value];
  // The paths in variables such as PATH and TMPDIR can contain hashes.
  return isIdName(name) || /^(?:[~.]*\/|[A-Z]:\\)/.test(value) ? [] : tokensIn(value);
}

/** Returns the decoded tokens in a path, in a request line, or in the URLs that a text contains. */
export function secretsInPaths(text: string): string[] {
  return [...text.matchAll(/(?:^|\s|:\/\/[^\s/"']{1,255})(\/[^\s#"'<>]{20,4096})/g)].flatMap(([, target = '']) => {
    const [path = '', query] = target.split('?');
    const segments = path.split('/').map(percentDecoded);
    // The caller decides about 'key', which can also be an idempotency key.
    const parameters = [...new URLSearchParams(query)].filter(([name]) => !/^key$|page|next|continuation/i.test(name));
    // In '/hooks/orders/…', the word names the hook.
    const nameBefore = (i: number): string =>
      /hook|callback|notify/i.test(segments[i - 2] ?? '') ? '' : (segments[i - 1] ?? '');
    return [
      ...segments.flatMap((segment, i) => tokensUnder(nameBefore(i), segment)),
      ...parameters.flatMap(([name, value]) => tokensUnder(name, value)),
    ];
  });
}

/** Returns the secrets in the value of an environment variable, a property or a header. */
export function secretsInSetting(name: string, value: string): string[] {
  if (value === '' || value.includes('${')) return [];
  if (secretName.test(name)) return [value];
  return value.includes('://') ? [...tokensIn(value), ...secretsInPaths(value)] : tokensUnder(name, value);
}

/** Returns the literals that are secrets wherever they appear. A name alone is too weak, as in TOKEN = 'X-Token'. */
export function secretsInSource(code: string): string[] {
  const named = [...code.matchAll(assignedLiteral)].flatMap(([, name = '', , value = '']) =>
    /\d/.test(value) && isDistinctive(value) ? secretsInSetting(name, value) : [],
  );
  return [...named, ...tokensIn(code), ...secretsInPaths(code.replace(/["'`]/g, ' '))];
}

/** Masks the literals that source code assigns to names such as `apiKey`, whatever they look like. */
export const withoutNamedLiterals = (code: string): string =>
  code.replace(assignedLiteral, (whole, name: string, operator: string, value: string) =>
    secretName.test(name) && !value.includes('${') ? name + operator + mask : whole,
  );

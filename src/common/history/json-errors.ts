/** Describes and locates JSON syntax errors and schema violations. */
import type * as v from 'valibot';
import { excessNestingAt, nestedTooDeeply } from '../platform/files/size-limits.ts';
import { joinTexts, type Text, text } from '../text/text.ts';
import { offsetOf, syntaxErrorOffset } from './json-position.ts';

export interface JsonError {
  /** Offset from the start of the text, in UTF-16 code units. */
  readonly offset: number;
  /** A clause that describes the problem and completes the error message. */
  readonly expected: Text;
}

/**
 * Parses JSON, or locates the syntax error or the point where the nesting limit is exceeded.
 * @param end the message to use if the input ends unexpectedly
 */
export function parseJson(json: string, end: Text): { readonly value?: unknown; readonly flaw?: JsonError } {
  const tooDeep = excessNestingAt(json);
  if (tooDeep !== undefined) return { flaw: { offset: tooDeep, expected: nestedTooDeeply } };
  try {
    return { value: JSON.parse(json) };
  } catch {
    const offset = syntaxErrorOffset(json);
    const what = offset < json.length ? unexpectedAt(json, offset) : end;
    return { flaw: { offset, expected: text(`invalid JSON (${what.en})`, `不是合法的 JSON：${what['zh-cn']}`) } };
  }
}

/**
 * Returns the description and position of a schema violation.
 * @param whole the name to use for the entire input in the error message, such as 'the line'
 */
export function schemaError(json: string, issue: v.BaseIssue<unknown>, whole: Text): JsonError {
  const path = (issue.path ?? []).map(({ key }) => key as string | number);
  return { offset: offsetOf(json, path), expected: expectedBy(issue, path, whole) };
}

function unexpectedAt(json: string, offset: number): Text {
  const char = json.charAt(offset);
  if (/^\/[/*]/.test(json.slice(offset))) return text('comments are not allowed', '不允许使用注释');
  if (']}'.includes(char) && json.slice(0, offset).trimEnd().endsWith(',')) {
    return text(`remove the comma before '${char}'`, `请删除 '${char}' 前面的逗号`);
  }
  if (json[offset - 1] === '\\') return text('write a backslash as \\\\', '反斜杠应写成 \\\\');
  if (char !== ' ' && /[\p{Cc}\p{Cf}\p{Z}]/u.test(char)) {
    const code = `U+${char.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`;
    return text(`the invisible character ${code} is not allowed here`, `此处不应出现不可见字符 ${code}`);
  }
  return text(`unexpected character '${char}'`, `此处不应出现 '${char}'`);
}

const kinds: Readonly<Record<string, Text>> = {
  string: text('a string', '字符串'),
  number: text('a number', '数字'),
  boolean: text('true or false', 'true 或 false'),
  Object: text('an object', '对象'),
  Array: text('an array', '数组'),
};

function expectedBy(issue: v.BaseIssue<unknown>, path: readonly (string | number)[], whole: Text): Text {
  const name = path.length > 0 ? `"${path.join('.')}"` : undefined;
  const subject = name === undefined ? whole : text(name, ` ${name} `);
  if (issue.received === 'undefined') return text(`${subject.en} is missing`, `缺少${subject['zh-cn']}`.trimEnd());
  if (issue.expected === 'never') {
    return text(`${subject.en} is not a recognized field`, `无法识别字段${subject['zh-cn']}`.trimEnd());
  }
  const wanted = wantedBy(issue);
  const got = issue.received.length > 60 ? `${issue.received.slice(0, 60)}…` : issue.received;
  return text(
    `${subject.en} must be ${wanted.en}, but is ${got}`,
    `${subject['zh-cn'].trimStart()}应为${wanted['zh-cn']}，实际是 ${got}`,
  );
}

function wantedBy(issue: v.BaseIssue<unknown>): Text {
  if (issue.type === 'integer') return text('an integer', '整数');
  if (issue.type === 'non_empty') return text('non-empty', '非空');
  const expected = issue.expected ?? '';
  const known = expected
    .replace(/^\(|\)$/g, '')
    .split(' | ')
    .map((name) => kinds[name]);
  if (known.every((one) => one !== undefined)) return joinTexts(known, ' or ', '或');
  const least = /^>=(\d+)$/.exec(expected)?.[1];
  if (least !== undefined) return text(`at least ${least}`, `不小于 ${least} 的数`);
  const choices = expected.match(/"[^"]*"/g);
  if (choices !== null && choices.length > 1)
    return text(`one of ${choices.join(', ')}`, ` ${choices.join('、')} 之一`);
  return text(expected, ` ${expected}`);
}

/** Short bilingual phrases for the values, responses and errors in a sequence diagram. */

import { asRow, fieldOf, parseRow } from '../../../src/common/run-model/json-rows.ts';
import { type Part, type Text, text } from '../../../src/common/text/text.ts';

/** The parts that each label was joined from. A string is a value from the history, and a `Text` is wording. */
const joinedParts = new WeakMap<Text, readonly (Text | string)[]>();
const partsOf = (label: Text | string): readonly (Text | string)[] =>
  (typeof label === 'object' && joinedParts.get(label)) || [label];

/** Returns the values that a label shows. */
export const valuesOf = (label: Text): string[] => partsOf(label).filter((part) => typeof part === 'string');

export const mentions = (label: Text, id: string): boolean => valuesOf(label).some((value) => value.includes(id));

/** Returns whether a label ends with all the parts of another one. */
export const endsWith = (label: Text, end: Text): boolean =>
  partsOf(end).every((part, i, { length }) => partsOf(label).at(i - length) === part);

function joined(all: readonly Part[], en: string, zh: string): Text {
  const shown = all.flatMap((part) => (typeof part === 'object' ? (part.en ? part : []) : part || []));
  let [english, chinese] = ['', ''];
  for (const part of shown) {
    english += (english && en) + (typeof part === 'string' ? part : part.en);
    const next = typeof part === 'string' ? part : part['zh-cn'];
    chinese += (chinese && !next.startsWith('（') ? zh : '') + next;
  }
  const label = text(english, chinese);
  joinedParts.set(label, shown.flatMap(partsOf));
  return label;
}

/** Returns text that is the same in both languages, such as a name in the code. */
export const verbatim = (words: string): Text => phrase(words);

/** Joins the parts that are not empty with spaces. */
export const phrase = (...parts: Part[]): Text => joined(parts, ' ', ' ');
export const withColon = (...parts: Part[]): Text => joined(parts, ': ', '：');
export const listOf = (parts: readonly Part[]): Text => joined(parts, ', ', '，');

/** Longer values are left out rather than truncated. The Commands tab shows them in full. */
const maxValueLength = 48;

/** Formats a scalar. Returns '' for structured values, long values, timestamps and random tokens. */
export function scalarText(value: unknown): string {
  if (typeof value === 'number' || typeof value === 'boolean') return String(value);
  if (typeof value !== 'string' || value.length > maxValueLength) return '';
  return /^[{[]|…|^\d{4}-\d\d-\d\dT|[\da-f]{12}|^-?infinity$/.test(value) ? '' : value;
}

/** Well-known errors and refusals. `$1` stands for the pattern's first group. */
const reasons: readonly (readonly [RegExp, string, string])[] = [
  [/not enough money|insufficient funds/i, 'insufficient funds', '余额不足'],
  [/sold out|not enough stock|out of stock/i, 'sold out', '库存不足'],
  [/order is not pending/, 'order is not pending', '订单不是待处理状态'],
  [/no reply within (\d+ ms)/, 'timed out after $1', '$1 后超时'],
  [/lock (wait )?timeout/i, 'lock timeout', '等锁超时'],
  [/quorum/i, 'no quorum', '未达到多数派'],
  [/no cluster leader/i, 'no leader', '没有主节点'],
  [/failed or timed out/i, 'failed or timed out', '失败或超时'],
  [/timed out|not respond in time/i, 'timed out', '超时'],
  [/not queryable|in closed state/, 'no database connection', '数据库连接已断开'],
  [/Stream isn't writeable/, 'no connection', '连接已断开'],
  [/connect ECONN/, 'cannot connect', '无法连接'],
  [/ECONNRESET|socket hang up|Connection ?(Loss|lost|terminated|is closed)/, 'connection lost', '连接断开'],
  [/(?:check constraint "|CONSTRAINT `)\w+?[_.]([a-z]+)/, '$1 check violated', '违反 $1 的检查约束'],
  [/Check constraint '(\w+?)(?:_chk_\d+)?'/, '$1 check violated', '违反 $1 的检查约束'],
  [/foreign key/, 'foreign key violation', '违反外键约束'],
  [/duplicate (key|entry)/i, 'duplicate key', '唯一键冲突'],
  [/deadlock/i, 'deadlock', '死锁'],
  [/could not serialize/, 'serialization failure', '序列化失败'],
  [/transaction is aborted/, 'transaction aborted', '事务已中止'],
  [/prepared transaction .* does not exist|XAER_NOTA/, 'unknown transaction', '找不到该事务'],
  [/column "?([\w.]+)"? does not exist/, 'no column $1', '$1 列不存在'],
  [/permission denied for \w+ (\w+)/, 'no access to $1', '无权访问 $1'],
  [/^\S+ ended$/, 'process exited', '进程已退出'],
];

/** Shortens an error message or the reason for a refusal. The result is empty if the message is long and unknown. */
export function reasonText(message: string): Text {
  const start = message.slice(0, 400);
  for (const [pattern, en, zh] of reasons) {
    const match = pattern.exec(start);
    if (match) return text(en.replace('$1', match[1] ?? ''), zh.replace('$1', match[1] ?? ''));
  }
  return verbatim(scalarText(start.replace(/^.*error: /i, '')));
}

export const rowCount = (n: number): Text => text(n === 1 ? '1 row' : `${n} rows`, `${n} 行`);

export const isRefusal = (reply: unknown): boolean =>
  fieldOf(reply, 'state') === 'refused' || Number(fieldOf(reply, 'status')) >= 400;

/** The names of the fields that hold the status of a row or response. */
export const statusFields: readonly string[] = ['state', 'status', 'outcome'];

/** Summarizes a response, without repeating the request's ID. The result is empty if there is nothing to report. */
export function responseText(reply: unknown, requestId = '', depth = 0): Text {
  if (Array.isArray(reply)) {
    if (reply.length === 0) return text('none', '空');
    const items = reply.slice(0, maxValueLength).map(scalarText);
    const list = items.every(Boolean) && scalarText(items.join(', '));
    return list ? verbatim(list) : rowCount(reply.length);
  }
  const fields = typeof reply === 'string' ? parseRow(reply) : asRow(reply);
  if (!fields || depth > 2) return verbatim(scalarText(reply));
  const nested = (value: unknown): Text => responseText(value, requestId, depth + 1);
  if (fields['state'] === 'refused') return withColon(text('refused', '拒绝'), reasonText(fieldOf(fields, 'reason')));
  if (typeof fields['unknown'] === 'string') return text('“unknown”', '“未知”');
  if (fields['unanswered'] === true) return text('no response', '没有响应');
  if (typeof fields['news'] === 'boolean')
    return fields['news'] ? phrase() : text('ignored as duplicate or stale', '重复或过时，已忽略');
  const main = [...statusFields, 'address', 'answer', 'body'].filter((name) => name in fields);
  if (main.length > 0) return listOf(main.map((name) => nested(fields[name])));
  const parts = Object.entries(fields).flatMap(([name, value]) => {
    const shown = Array.isArray(value)
      ? value.length > 0 && ((value.every(scalarText) && scalarText(value.join(', '))) || `×${value.length}`)
      : scalarText(value);
    return shown && value !== requestId && /^\w{1,24}$/.test(name) ? `${name} ${shown}` : [];
  });
  return listOf(parts.slice(0, parts.slice(0, 2).join().length > maxValueLength ? 1 : 2));
}

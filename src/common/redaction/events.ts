/**
 * Redacts history events. Names, numbers and source locations are preserved, so the result can still be checked and
 * opened.
 */
import { hasTrait } from '../commands/traits.ts';
import type { HistoryEvent } from '../protocol/history.ts';
import { mask } from './credential-patterns.ts';
import { processRedactor } from './process-secrets.ts';
import { mapStrings, type Redactor } from './redactor.ts';

/** The fields that can contain text from a program or a server. */
const dataFields = [
  'key',
  'value',
  'token',
  'queue',
  'error',
  'reason',
  'sentence',
  'cause',
  'ids',
  'keys',
  'diagnosis',
  'summary',
  'finding',
];
/** In a stored history, `text` and `words` may have been truncated to these lengths without a trailing ellipsis. */
const truncatedAt = { text: 2000, words: 200 };

function maybeTruncated(text: string, limit: number, redact: (text: string) => string): string {
  return text.length === limit ? redact(`${text}…`).replace(/…$/, '') : redact(text);
}

export function redactEvent<E extends HistoryEvent>(event: E, redactor: Redactor = processRedactor()): E {
  if (event.type === 'log') {
    return { ...event, text: maybeTruncated(event.text, truncatedAt.text, (text) => redactor.output(text)) };
  }
  if (event.type === 'fault' && event.at) {
    const words = maybeTruncated(event.at.words, truncatedAt.words, (text) => redactor.text(text));
    // Masking can make the text longer, so truncate it to the maximum length that the history format allows.
    return { ...event, at: { ...event.at, words: words.slice(0, 500) } };
  }
  const copy: Record<string, unknown> = { ...event };
  const hasCredentials = 'operation' in event && hasTrait(`redis.${event.operation.split('.').at(-1)}`, 'credentials');
  for (const field of dataFields) {
    if (copy[field] === undefined) continue;
    if (hasCredentials) copy[field] = mapStrings(copy[field], (text) => (redactor.isPassword(text) ? mask : text));
    copy[field] = redactor.json(copy[field], field === 'finding' ? ['file'] : []);
  }
  // The operation of an HTTP request includes its query string.
  if ('operation' in event && event.operation.includes('?')) copy.operation = redactor.text(event.operation);
  // Errors thrown by client code can be masked aggressively, because checkers do not parse them. Server errors need
  // more care, because checkers depend on their wording.
  if (event.type === 'info' && event.service === undefined && event.error) copy.error = redactor.output(event.error);
  return copy as E;
}

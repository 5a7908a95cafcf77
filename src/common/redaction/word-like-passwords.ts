/**
 * Masks word-like passwords in event data. Masking can affect a verdict, because the same word may appear in data that
 * a checker relies on.
 */
import type { HistoryEvent } from '../protocol/history.ts';
import { PasswordMask } from './known-passwords.ts';
import { mapStrings } from './redactor.ts';

const dataFields = ['key', 'value', 'token', 'queue', 'error'];
const verdictFields = ['sentence', 'cause', 'ids', 'keys', 'diagnosis', 'summary'];

/**
 * Copies an event, applying `change` to any text that came from a program or a server. Verdict messages are included,
 * because they may quote such text.
 */
export function mapData(event: HistoryEvent, change: (text: string) => string): HistoryEvent {
  if (event.type === 'fault')
    return event.at ? { ...event, at: { ...event.at, words: change(event.at.words) } } : event;
  const copy: Record<string, unknown> = { ...event };
  for (const field of event.type === 'verdict' ? verdictFields : dataFields) {
    if (field in copy) copy[field] = mapStrings(copy[field], change);
  }
  if (event.type === 'verdict' && event.incomplete)
    copy.incomplete = { ...event.incomplete, note: mapStrings(event.incomplete.note, change) };
  if (event.type === 'verdict' && event.finding)
    copy.finding = mapStrings(event.finding, (text, field) => (/^(text|fullText)$/.test(field) ? change(text) : text));
  return copy as HistoryEvent;
}

export function wordMasker(words: readonly string[]): (text: string) => string {
  const passwords = new PasswordMask(words);
  return (text) => passwords.asWords(text);
}

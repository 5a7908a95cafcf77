/** The text and the status of a row's values on the timeline. */
import type { Language } from '../../src/common/text/text.ts';
import { isPreparedKey, isWaitKey } from '../model/database-lanes.ts';
import { type RowField, rowFields, rowText, truncate } from '../model/format.ts';
import type { KeyLane, Span } from '../model/run-types.ts';
import { removals, strings } from './strings.ts';

/** Each status has a symbol, so that it can be recognized without its color. */
export const statusSymbols = {
  initial: '',
  pending: '○',
  prepared: '◆',
  committed: '●',
  undone: '↺',
  waiting: '‖',
} as const;
export type RowStatus = keyof typeof statusSymbols;

const undone = /\b(abort|cancel(led)?|compensated|refunded|refused|rejected|rolled.back)$/;
const pending = /^(pending|running|trying|tried|confirming|cancelling|compensating)$/;
/** Maximum number of characters shown for a value that is not a row. */
const longestValue = 200;
/** Number of a row's most recent versions that are compared to find the columns that change. */
const versions = 32;

const parsed = new Map<string, readonly RowField[] | undefined>();

function fieldsOf({ begin, value }: Span): readonly RowField[] | undefined {
  const { key } = begin.state;
  const id = `${key} ${value}`;
  if (parsed.size > 5000) parsed.clear();
  if (!parsed.has(id)) parsed.set(id, rowFields(key, value));
  return parsed.get(id);
}

/** Returns the status of a database row during a span. */
export function statusOf(span: Span): RowStatus {
  const { state: observed, cause, before, by } = span.begin;
  if (isPreparedKey(observed.key)) return 'prepared';
  if (isWaitKey(observed.key)) return 'waiting';
  if (cause === 'seen' && before === null && !by) return 'initial';
  const state = fieldsOf(span)?.find(({ name }) => /^(state|status|outcome)$/.test(name))?.text ?? '';
  if (undone.test(state)) return 'undone';
  return pending.test(state) ? 'pending' : 'committed';
}

/** Returns how a prepared transaction ended. */
export function outcomeOf({ end }: Span): RowStatus | undefined {
  if (end?.cause === 'committed') return 'committed';
  return end?.cause === 'aborted' ? 'undone' : undefined;
}

/**
 * Describes a value by its status and the columns that change during the run, or by all columns if there are none.
 * Documents and long strings are left to the tooltip.
 */
export function valueText({ key, spans }: KeyLane, span: Span, language: Language): string {
  if (isPreparedKey(key)) return strings.prepared[language];
  if (isWaitKey(key)) return strings.waitingFor(rowText(key, span.value))[language];
  const fields = fieldsOf(span)?.filter(({ text }) => !text.includes('…'));
  if (!fields) return truncate(span.value, longestValue) || strings.exists[language];
  const others = spans.slice(-versions).map(fieldsOf);
  const changes = (text: string): boolean => others.some((row) => !row?.some((field) => field.text === text));
  const notable = fields.filter(({ name, text }) => name === 'state' || name === 'status' || changes(text));
  return (notable.length > 0 ? notable : fields).map(({ text }) => text).join(' · ') || strings.exists[language];
}

/** Describes a row at the end of the run, or at the current time of a live run. */
export function finalText(lane: KeyLane, language: Language): string {
  const last = lane.spans.at(-1);
  if (!last) return '';
  return last.end ? (removals.get(last.end.cause) ?? strings.removed)[language] : valueText(lane, last, language);
}

/** Describes one run's side of the difference between two compared runs. */
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import { text } from '../../src/common/text/text.ts';
import type { Difference } from '../model/run-difference.ts';
import type { RunModel } from '../model/run-model.ts';
import { sequenceOf } from '../sequence/model/sequence.ts';
import type { Strings } from '../strings/strings.ts';
import { eventText } from './event-text.ts';

export function differenceLabel(t: Strings, { isDecisive }: Difference): string {
  return isDecisive ? t.story.localize(text('Key difference:', '关键差异：')) : t.beside.first;
}

/** Uses the wording of the event's sequence row, if it has one. */
export function differenceText(model: RunModel, t: Strings, event: HistoryEvent): string {
  return rowText(model, t, event) ?? eventText(model, t, event);
}

function rowText(model: RunModel, t: Strings, { index }: HistoryEvent): string | undefined {
  const row = sequenceOf(model).rows.findLast(({ events }) => events.includes(index));
  if (!row) return undefined;
  const { localize } = t.story;
  const reply = row.reply ? localize(row.reply) : ['unanswered', 'undelivered'].includes(row.status) && t.noReply;
  const action = [localize(row.label), reply].filter(Boolean).join(' → ');
  const subject = [row.from, row.to.join(', ')].filter(Boolean).join(' → ');
  return t.speaksOf(subject, [action, ...row.changes.map((change) => localize(change.text))].join(' · '));
}

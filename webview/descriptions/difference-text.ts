/** Describes one run's side of the difference between two compared runs. */
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import { text } from '../../src/common/text/text.ts';
import { isLockRun, lockEffect } from '../model/lock-effects.ts';
import type { Difference } from '../model/run-difference.ts';
import type { RunModel } from '../model/run-model.ts';
import { sequenceOf } from '../sequence/model/sequence.ts';
import { storyOf } from '../story/story.ts';
import type { Strings } from '../strings/strings.ts';
import { eventText } from './event-text.ts';

export function differenceLabel(t: Strings, { isDecisive }: Difference): string {
  return isDecisive ? t.story.localize(text('Key difference:', '关键差异：')) : t.beside.first;
}

/** Uses the wording of the run's steps or sequence diagram, if the event appears there. */
export function differenceText(model: RunModel, t: Strings, event: HistoryEvent): string {
  return (isLockRun(model) ? stepText(model, t, event) : rowText(model, t, event)) ?? eventText(model, t, event);
}

function stepText(model: RunModel, t: Strings, event: HistoryEvent): string | undefined {
  const call = 'op' in event ? model.operations.get(event.op) : undefined;
  if (event.index !== model.verdict?.summary?.decisive || (call?.name === 'release' && lockEffect(model, call)))
    return undefined;
  return storyOf(model)
    .find(({ seen }) => seen >= event.time)
    ?.describe(t.story);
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

/** Builds the rows that only the verdict asks for: cited events that would otherwise be hidden, and missing calls. */
import type { HistoryEvent } from '../../../src/common/protocol/history.ts';
import { type Text, text } from '../../../src/common/text/text.ts';
import { znodeName } from './change-text.ts';
import { type DraftRow, draftRow, weights } from './draft-row.ts';
import { phrase, scalarText, withColon } from './phrases.ts';
import type { RunIndex } from './run-index.ts';
import { stateRows } from './state-rows.ts';

const phases = {
  start: text('starts', '启动'),
  ready: text('is ready', '就绪'),
  paused: text('paused', '暂停'),
  resumed: text('resumes', '恢复运行'),
  exit: text('exits', '退出'),
};

/** Returns a row for each cited event that no draft represents. */
export function citedRows(run: RunIndex, drafts: readonly DraftRow[]): DraftRow[] {
  if (run.cited.size === 0) return [];
  const remaining = new Set(run.cited);
  for (const { events } of drafts) for (const index of events) remaining.delete(index);
  return run.model.events
    .filter(({ index }) => remaining.has(index))
    .flatMap((event) => {
      if (event.type === 'state') return stateRows(run, { state: event, before: null });
      const { index, time } = event;
      const from =
        'process' in event ? event.process : 'of' in event ? event.of : (run.columns.participants[0]?.id ?? '');
      return draftRow({
        id: `event-${index}`,
        time,
        from,
        label: labelOf(event),
        events: [index],
        weight: weights.detail,
      });
    });
}

function labelOf(event: HistoryEvent): Text {
  if (event.type === 'life') return phases[event.phase];
  if (event.type === 'log') return withColon(text('log output', '日志输出'), scalarText(event.text));
  if (event.type === 'watch') return phrase(event.event, scalarText(znodeName(event.key)));
  if (!('op' in event)) return phrase(event.type);
  return phrase(event.operation, event.type === 'invoke' ? text('starts', '开始') : text('ends', '结束'));
}

/** Inserts each call that was never made after the row of the event that should have triggered it. */
export function withMissingCalls({ model }: RunIndex, rows: readonly DraftRow[]): DraftRow[] {
  const result = [...rows];
  for (const [i, { from, to, label, after }] of (model.verdict?.summary?.missing ?? []).entries()) {
    const due = model.eventAt(after)?.time ?? model.end;
    let position =
      result.findIndex(({ events }) => events.includes(after)) + 1 ||
      result.findLastIndex(({ time }) => time <= due) + 1;
    while (result[position]?.kind === 'missing') position++;
    const previous = result[position - 1];
    if (
      previous?.kind === 'missing' &&
      previous.from === from &&
      previous.label.en === label.en &&
      !previous.to.includes(to)
    )
      previous.to.push(to);
    else {
      result.splice(
        position,
        0,
        draftRow({
          id: `missing-${i}`,
          kind: 'missing',
          time: previous?.time ?? due,
          from,
          to: [to],
          label,
          status: 'undelivered',
          line: model.verdict?.line,
          weight: weights.problem,
        }),
      );
    }
  }
  return result;
}

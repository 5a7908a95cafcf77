/** Turns the most important sequence rows of a finished run into its list of steps. */
import type { SourceLine } from '../../src/common/protocol/history.ts';
import { cachedIndex } from '../../src/common/run-model/operations.ts';
import { type Text, text } from '../../src/common/text/text.ts';
import { spansServices } from '../model/http-calls.ts';
import type { RunModel } from '../model/run-model.ts';
import { listOf, phrase, withColon } from '../sequence/model/phrases.ts';
import { sequenceOf } from '../sequence/model/sequence.ts';
import { essential, type SequenceRow } from '../sequence/model/sequence-types.ts';
import { statusLabels, strings } from '../sequence/strings.ts';

export interface StoryStep {
  /** When the event happened, in nanoseconds. */
  readonly time: number;
  /** The playhead time at which the step is shown, in nanoseconds. */
  readonly seen: number;
  /** Whether the verdict blames this step. */
  readonly isCause: boolean;
  /** Whether this step did or prevented the damage. */
  readonly isDecisive: boolean;
  readonly line: SourceLine | undefined;
  /** The source line of the step's last command, if known. */
  readonly did: SourceLine | undefined;
  /** The processes and servers involved. */
  readonly who: readonly string[];
  /** The ID of the related order or request, or '' if there is none. */
  readonly about: string;
  readonly text: Text;
}

const maxSteps = 5;
/** A timeout, a compensation and a late arrival take more steps to tell. */
const maxStepsWithCalls = 8;
/** A step lists only as many changes as fit in this many characters. */
const maxLength = 105;

function rankOf({ isHttp, role, kind, status, changes, priority }: SequenceRow): number {
  if (priority < essential) return priority;
  if (role) return priority + 5;
  if (kind === 'fault' || kind === 'missing') return priority + 3;
  if (isHttp && kind !== 'response') return priority + (status === 'ok' ? 2.5 : 3);
  return priority + (status !== 'ok' && status !== 'pending' ? 2 : Math.min(changes.length, 1));
}

/** Returns the index of the last step at or before the playhead, or -1 if there is none. */
export function stepAt(steps: readonly StoryStep[], at: number): number {
  return steps.findLastIndex(({ seen }) => seen <= at);
}

export const storyOf = cachedIndex((model: RunModel): readonly StoryStep[] => {
  if (!model.verdict || model.verdict.outcome === 'aborted') return [];
  const all = sequenceOf(model).rows;
  const rows = joinServers(model, all)
    .filter(({ kind, role, priority }) => priority > 0 && (kind !== 'recovery' || role))
    .sort((a, b) => rankOf(b) - rankOf(a) || b.time - a.time)
    .slice(0, spansServices(model) ? maxStepsWithCalls : maxSteps)
    .sort((a, b) => a.time - b.time);
  // A measurement only repeats one operation, so it has no steps unless the verdict points to an event.
  const isRoutine =
    rows.length < 2 ||
    (model.verdict?.figures !== undefined && new Set(all.map(({ requestId }) => requestId)).size > maxSteps);
  if (isRoutine && rows.every(({ priority }) => priority < essential)) return [];
  const cause = rows.find(({ role }) => role === 'cause') ?? rows.find(({ role }) => role === 'damage');
  return rows.map((row, i) => ({
    time: row.time,
    // A late report must not put a step behind the next one.
    seen: Math.max(...rows.slice(0, i + 1).map(({ time, seen = time }, j) => Math.max(time, seen) + i - j)),
    isCause: row === cause,
    isDecisive: row.role === 'damage' || row.role === 'protection',
    line: row === cause ? model.verdict?.line : undefined,
    did: row.line,
    who: row.involved,
    about: row.requestId,
    text: stepText(row),
  }));
});

/** Joins consecutive rows that say the same of different servers, such as 'redis-4, redis-5: killed'. */
function joinServers(model: RunModel, rows: readonly SequenceRow[]): SequenceRow[] {
  const joined: SequenceRow[] = [];
  for (const row of rows) {
    const last = joined.at(-1);
    const isAlike =
      last?.label.en === row.label.en &&
      Math.max(last.priority, row.priority) < essential &&
      !last.involved.includes(row.from);
    if (isAlike && [...last.involved, ...row.involved].every((name) => model.service(name)))
      joined.splice(-1, 1, { ...row, from: `${last.from}, ${row.from}`, involved: [...last.involved, row.from] });
    else joined.push(row);
  }
  return joined;
}

function stepText({ isHttp, kind, from, to, label, reply, status, changes, count }: SequenceRow): Text {
  const route = strings.route(from, to);
  if (kind === 'missing') return withColon(route, strings.neverSent(label));
  const result = reply ?? (kind === 'message' ? statusLabels[status] : undefined);
  const action = withColon(route, phrase(label, count > 1 && `×${count}`, result && '→', result));
  for (let shown = changes.length; shown > 0; shown--) {
    const list = listOf(changes.slice(0, shown).map((change) => change.text));
    const full = text(`${action.en} (${list.en})`, `${action['zh-cn']}（${list['zh-cn']}）`);
    if (full.en.length <= maxLength || isHttp) return full;
  }
  return action;
}

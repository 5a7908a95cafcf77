/** Tooltip content for the timeline element under the pointer or selected with the keyboard. */

import type { SourceLine } from '../../src/common/protocol/history.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { formatDuration } from '../../src/common/text/duration.ts';
import { framesOf } from '../../src/common/verdicts/call-stack.ts';
import { commandText, formatTime, replyText, rowText, shorten, sourceLineText } from '../model/format.ts';
import type { RunModel } from '../model/run-model.ts';
import type { FaultSpan } from '../model/run-types.ts';
import { pauseLabel, type Strings, stopLabel, withErrorCode } from '../strings/strings.ts';
import { violationText } from './violation-label.ts';

export interface TooltipContent {
  readonly title: string;
  /** The process that determines the tooltip's color. */
  readonly process: string | undefined;
  readonly rows: readonly (readonly [name: string, value: string])[];
  readonly line: SourceLine | undefined;
}

/**
 * Functions that build the short reference strings that identify timeline elements. {@link tooltipContent} uses these
 * strings to look up tooltips.
 */
export const refs = {
  operation: (op: number): string => `op|${op}`,
  hold: (process: string, index: number): string => `hold|${process}|${index}`,
  span: (service: string, row: number, index: number): string => `span|${service}|${row}|${index}`,
  frozen: (process: string, index: number): string => `frozen|${process}|${index}`,
  link: (process: string, index: number): string => `link|${process}|${index}`,
  down: (service: string, index: number): string => `down|${service}|${index}`,
  violation: 'violation',
} as const;

/** Precedes a reference to an element of the run selected for comparison. */
export const comparedPrefix = 'compared|';

/** Returns the tooltip for the timeline element identified by `ref`, or undefined if the run has no such element. */
export function tooltipContent(model: RunModel, t: Strings, ref: string): TooltipContent | undefined {
  const [kind, first = '', second = '', third = ''] = ref.split('|');
  switch (kind) {
    case 'op':
      return operationFacts(model.operations.get(Number(first)), t);
    case 'hold':
      return holdFacts(model, t, first, Number(second));
    case 'span':
      return spanFacts(model, t, first, Number(second), Number(third));
    case 'frozen': {
      const stretch = model.client(first)?.frozen[Number(second)];
      const frozen = stretch?.at ? stopLabel(t, stretch.at) : t.frozen;
      return stretchFacts(stretch, t, first, () => frozen, pauseLabel(t, first, model.header.debugged));
    }
    case 'link':
      return stretchFacts(model.client(first)?.links[Number(second)], t, first, (fault) => t.linkFaults[fault]);
    case 'down':
      return stretchFacts(model.service(first)?.down[Number(second)], t, undefined, (fault) => t.serverFaults[fault]);
    case 'violation': {
      const interval = model.verdict?.interval;
      if (!interval) return undefined;
      return {
        title: violationText(model, t),
        process: undefined,
        rows: [
          [t.facts.from, formatTime(interval.from)],
          [t.facts.until, formatTime(interval.to)],
        ],
        line: model.verdict?.line,
      };
    }
  }
  return undefined;
}

/** Returns an operation's title: the command as it would be typed, or a label for acquire, release and work. */
export function operationTitle(operation: RunOperation, t: Strings): string {
  const { name } = operation;
  if (name === 'acquire' || name === 'release' || name === 'work') {
    return operation.key ? `${t.operations[name]} ${operation.key}` : t.operations[name];
  }
  return commandText(operation);
}

function operationFacts(operation: RunOperation | undefined, t: Strings): TooltipContent | undefined {
  if (!operation) return undefined;
  const { from, to, outcome, process, line, token, fence } = operation;
  const reply =
    outcome === 'info' ? t.unknownOutcome : (replyText(operation) ?? (to === undefined ? t.stillOpen : undefined));
  const rows: [string, string][] = [[t.facts.from, formatTime(from)]];
  if (to !== undefined) rows.push([t.facts.took, formatDuration(to - from)]);
  if (reply !== undefined)
    rows.push([t.facts.reply, operation.name === 'release' && operation.reply === false ? t.releasedFalse : reply]);
  if (token !== undefined) rows.push([t.facts.token, shorten(token)]);
  if (fence !== undefined) rows.push([t.facts.fence, fence]);
  const frames = framesOf({ line, stack: operation.invoke.stack });
  if (frames.length > 0) rows.push([t.facts.line, frames.map(sourceLineText).join(' ← ')]);
  return { title: operationTitle(operation, t), process, rows, line };
}

function holdFacts(model: RunModel, t: Strings, process: string, index: number): TooltipContent | undefined {
  const hold = model.client(process)?.holds[index];
  if (!hold) return undefined;
  const { from, until, leaseEnd, token, key } = hold;
  const end = until ?? model.end;
  const rows: [string, string][] = [];
  if (key) rows.push([t.facts.key, key]);
  rows.push([t.facts.from, formatTime(from)], [t.facts.heldFor, formatDuration(end - from)]);
  rows.push([t.facts.lease, leaseEnd === undefined ? t.noLease : `${t.facts.until} ${formatTime(leaseEnd)}`]);
  if (leaseEnd !== undefined && end > leaseEnd) rows.push([t.facts.beyond, formatDuration(end - leaseEnd)]);
  if (token !== undefined) rows.push([t.facts.token, shorten(token)]);
  const line = hold.acquire.line ?? model.childrenOf(hold.acquire).at(-1)?.line;
  if (line) rows.push([t.facts.line, sourceLineText(line)]);
  return { title: t.speaksOf(process, t.holdsBar), process, rows, line };
}

function spanFacts(
  model: RunModel,
  t: Strings,
  service: string,
  row: number,
  index: number,
): TooltipContent | undefined {
  const lane = model.service(service)?.keys[row];
  const span = lane?.spans[index];
  if (!lane || !span) return undefined;
  const { by } = span.end ?? {};
  const isRow = model.holdsRows(service);
  const rows: [string, string][] = [
    [t.facts.value, isRow ? rowText(lane.key, span.value) || span.value : shorten(span.value)],
    ...ownerRow(t, span.owner, isRow),
    [t.facts.from, formatTime(span.from)],
    [t.facts.heldFor, formatDuration((span.to ?? model.end) - span.from)],
  ];
  const lease = span.leases[0];
  if (!isRow) rows.push([t.facts.lease, lease ? formatDuration(lease.left) : t.noLease]);
  if (span.end) {
    const cause = t.ends[span.end.cause] ?? span.end.cause.toUpperCase();
    rows.push([t.facts.cause, by ? t.speaksOf(by.process, commandText(by)) : cause]);
  }
  const line = isRow ? span.begin.by?.line : (by ?? span.begin.by)?.line;
  if (line) rows.push([t.facts.line, sourceLineText(line)]);
  return { title: t.speaksOf(service, lane.key), process: span.owner ?? undefined, rows, line };
}

/** Returns the tooltip row that names a value's owner or a database row's writer. */
function ownerRow(t: Strings, owner: string | null, isRow: boolean): [string, string][] {
  if (!isRow) return [[t.facts.owner, owner ?? t.ownerUnknown]];
  return owner === null ? [] : [[t.facts.by, owner]];
}

function stretchFacts(
  stretch: FaultSpan | undefined,
  t: Strings,
  process: string | undefined,
  describe: (fault: Exclude<FaultSpan['kind'], 'pause'>) => string,
  pause = t.paused,
): TooltipContent | undefined {
  if (!stretch) return undefined;
  const { from, to, by, target, kind } = stretch;
  const rows: [string, string][] = [[t.facts.from, formatTime(from)]];
  rows.push([t.facts.heldFor, to === Infinity ? t.stillOpen : formatDuration(to - from)]);
  if (by) rows.push([t.facts.by, by === 'scene' ? t.byScene : t.byLearner]);
  const label = kind === 'pause' ? pause : withErrorCode(describe(kind), stretch);
  return { title: t.speaksOf(target, label), process, rows, line: undefined };
}

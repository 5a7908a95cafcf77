/** Checks that no prepared transaction, unacknowledged message or reservation remains at the end of a run. */

import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { serverName } from '../../protocol/server-kinds.ts';
import { type Text, text } from '../../protocol/text.ts';
import { blameCommands } from '../core/blame.ts';
import { type CheckResult, passed } from '../core/check-result.ts';
import { mentionsTransaction, type Operation, type Operations, operationsOf } from '../core/operations.ts';
import { commandOf, rowId } from '../core/row-changes.ts';
import { longestWait, waitsOf } from './row-lock-waits.ts';

/** Something that a server has and that somebody has to finish. */
export interface OpenItem {
  readonly id: string;
  /** As people say it: 'a prepared transaction', '预备事务'. */
  readonly what: Text;
}

/** What a lab's rows say of open things: a try that is neither confirmed nor cancelled, a saga, a half message, an unsent row. */
export type OpenItemReader = (state: ServerState) => OpenItem | undefined;

export interface UnfinishedItem extends OpenItem {
  readonly service: string;
  /** The word that told of it first. */
  readonly state: ServerState;
  /** ns of the run. */
  readonly since: number;
}

const prepared = text('a prepared transaction', '预备事务');
const pending = text('a message that was taken and not acknowledged', '取走了却没有确认的消息');

/**
 * All that is open at the end, the oldest first: prepared transactions, entries pending in the groups of a stream, and what
 * `openIn` finds in rows. What was closed meanwhile and opened again is as old as its last opening.
 */
export function findUnfinished(
  events: readonly HistoryEvent[],
  openIn: OpenItemReader = () => undefined,
): UnfinishedItem[] {
  const open = new Map<string, Map<string, UnfinishedItem>>();
  for (const state of events) {
    if (state.type !== 'state') continue;
    const before = open.get(rowId(state));
    const now = new Map<string, UnfinishedItem>();
    for (const one of state.value === null ? [] : openOf(state, openIn)) {
      const left = { ...one, service: state.service, state, since: state.since ?? state.time };
      now.set(one.id, before?.get(one.id) ?? left);
    }
    open.set(rowId(state), now);
  }
  return [...open.values()].flatMap((each) => [...each.values()]).sort((a, b) => a.since - b.since);
}

function openOf(state: ServerState, openIn: OpenItemReader): readonly OpenItem[] {
  if (state.key.startsWith('prepared/')) return [{ id: state.key.slice('prepared/'.length), what: prepared }];
  const row = openIn(state);
  return row ? [row] : pendingIn(state.value ?? '').map((id) => ({ id, what: pending }));
}

/** Entries that the groups of a stream have handed out and not heard of since. */
function pendingIn(value: string): string[] {
  if (!value.startsWith('{"length":')) return [];
  const { groups } = JSON.parse(value) as { groups?: { pending: { id: string }[] }[] };
  return [...new Set((groups ?? []).flatMap((group) => group.pending.map(({ id }) => id)))];
}

/**
 * Judges by the servers' last word whether anything is left that nobody finished: a prepared transaction, a message that
 * was taken and not acknowledged, or what `openIn` finds in rows. Names the oldest, and blames what began it.
 */
export function checkUnfinished(events: readonly HistoryEvent[], openIn?: OpenItemReader): CheckResult {
  const [oldest, ...others] = findUnfinished(events, openIn);
  if (!oldest) {
    const sentence = text('Nothing is left unfinished.', '收尾干净，没有残留。');
    return passed('nothing-left-open', sentence);
  }
  const end = events.at(-1)?.time ?? oldest.since;
  const { id, what, since, service } = oldest;
  const where = serverName(service);
  const count = others.length;
  const more = text(
    count === 1 ? ' 1 more is left like it.' : ` ${count} more are left like it.`,
    `另外还有 ${count} 项也没收尾。`,
  );
  const rest = count > 0 ? more : text('', '');
  const operations = operationsOf(events);
  const cause = explainBlocking(events, oldest);
  return {
    outcome: 'violated',
    name: 'left-open',
    sentence: text(
      `${where} still has ${what.en} (${id}), and nobody has finished it.${rest.en}`,
      `${where} 里还留着${what['zh-cn']}（${id}），没有人收尾。${rest['zh-cn']}`,
    ),
    ...(cause ? { cause } : {}),
    ...blameCommands(operations, beginning(operations, oldest)),
    interval: { from: since, to: end },
  };
}

/** Who waited longest for what a prepared transaction keeps locked. */
function explainBlocking(events: readonly HistoryEvent[], { id, service, since }: UnfinishedItem): Text | undefined {
  const waits = waitsOf(events).filter(
    (wait) => wait.service === service && wait.to > since && wait.behind.includes(id),
  );
  const longest = longestWait(waits);
  if (!longest) return undefined;
  const { process, target } = longest;
  const length = formatDuration(longest.to - longest.from);
  return text(
    `It keeps ${target} locked: ${process} waited ${length} for it.`,
    `它一直锁着 ${target}：${process} 为此等了 ${length}。`,
  );
}

/** The command that made it: that wrote the row, or that named what it left open. */
function beginning(operations: Operations, { id, service, state, since }: UnfinishedItem): Operation | undefined {
  const row = commandOf(operations, state);
  if (row) return row;
  return [...operations.values()].findLast(
    (operation) =>
      operation.invoke.service === service &&
      operation.invoke.parent !== undefined &&
      operation.invoke.time <= since &&
      (mentionsTransaction(operation, id) || /\.xreadgroup$/i.test(operation.invoke.operation)),
  );
}

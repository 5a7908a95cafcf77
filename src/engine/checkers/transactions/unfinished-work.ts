/** Checks that no prepared transaction, unacknowledged message or reservation remains at the end of a run. */

import type { HistoryEvent, ServerState } from '../../../common/protocol/history.ts';
import { mentionsTransaction, type Operation } from '../../../common/run-model/operations.ts';
import { rowId, writtenAt } from '../../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import { serverName } from '../../../common/servers/server-kinds.ts';
import { formatElapsed } from '../../../common/text/run-times.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { formatStore } from '../../../common/verdicts/display-names.ts';
import { blameCommands, blameRecovery } from '../core/blame.ts';
import { type CheckResult, passed, violated } from '../core/check-result.ts';
import { longestWait, waitsOf } from './row-lock-waits.ts';

/** An item on a server that still needs to be resolved. */
export interface OpenItem {
  readonly id: string;
  /** A noun phrase for the verdict, such as 'a prepared transaction'. */
  readonly what: Text;
}

/**
 * Returns the unfinished work that a row represents, if any. Examples are an unresolved Try, an unfinished saga, a half
 * message and an unsent message.
 */
export type OpenItemReader = (state: ServerState) => OpenItem | undefined;

export interface UnfinishedItem extends OpenItem {
  readonly service: string;
  /** The first server state that contained the item. */
  readonly state: ServerState;
  /** The time when the item became pending, in ns since the start of the run. */
  readonly since: number;
}

const prepared = text('a prepared transaction', '已准备事务');
const pending = text('a delivered but unacknowledged message', '已投递但未确认的消息');

/**
 * Returns all work that is unfinished at the end of the run, oldest first. Unfinished work includes prepared
 * transactions, unacknowledged stream entries and any items returned by `openIn`. If a resolved item becomes pending
 * again, its age is reset.
 */
export function findUnfinished(
  events: readonly HistoryEvent[],
  openIn: OpenItemReader = () => undefined,
): UnfinishedItem[] {
  const open = new Map<string, Map<string, UnfinishedItem>>();
  for (const state of runModelOf(events).states) {
    const before = open.get(rowId(state));
    const now = new Map<string, UnfinishedItem>();
    for (const one of state.value === null ? [] : openOf(state, openIn)) {
      const left = { ...one, service: state.service, state, since: writtenAt(state) };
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

/** Returns the entries that were delivered to a stream's consumer groups but not acknowledged. */
export function pendingIn(value: string): string[] {
  if (!value.startsWith('{"length":')) return [];
  const { groups } = JSON.parse(value) as { groups?: { pending: { id: string }[] }[] };
  return [...new Set((groups ?? []).flatMap((group) => group.pending.map(({ id }) => id)))];
}

/**
 * Checks that no unfinished work remains on the servers. Unfinished work includes prepared transactions, delivered but
 * unacknowledged messages and any items returned by `openIn`. A violation is attributed to the command that created the
 * oldest item, or to the recovery pass that left a transaction prepared.
 */
export function checkUnfinished(events: readonly HistoryEvent[], openIn?: OpenItemReader): CheckResult {
  const [oldest, ...others] = findUnfinished(events, openIn);
  if (!oldest) {
    const sentence = text('No work was left unfinished.', '收尾干净，没有残留。');
    return passed('nothing-left-open', sentence);
  }
  const run = runModelOf(events);
  const end = run.end;
  const { id, what, since, service } = oldest;
  const where = serverName(service);
  const count = others.length;
  const more = text(
    count === 1 ? ' One other item was also left unfinished.' : ` ${count} other items were also left unfinished.`,
    `另外还有 ${count} 项也没收尾。`,
  );
  const rest = count > 0 ? more : text('', '');
  const cause = explainBlocking(events, oldest);
  const sentence = text(
    `At the end of the run, ${formatStore(service)} still had ${what.en} (${id}).${rest.en}`,
    `${where} 里还留着${what['zh-cn']}（${id}），没有人收尾。${rest['zh-cn']}`,
  );
  const interval = { from: since, to: end };
  const blame = what === prepared ? blameRecovery : blameCommands;
  const subjects = { ids: [id], keys: [oldest.state.key] };
  return violated('left-open', sentence, { cause, ...blame(run, openingCommand(run, oldest)), ...subjects, interval });
}

/** Describes the longest wait for a lock held by a prepared transaction. */
function explainBlocking(events: readonly HistoryEvent[], { id, service, since }: UnfinishedItem): Text | undefined {
  const waits = waitsOf(events).filter(
    (wait) => wait.service === service && wait.to > since && wait.behind.includes(id),
  );
  const longest = longestWait(waits);
  if (!longest) return undefined;
  const { process, target } = longest;
  const length = formatElapsed('for …', longest.from, longest.to);
  return text(
    `The transaction holds the lock on ${target}, which blocked ${process} ${length.en}.`,
    `它一直锁着 ${target}，使 ${process} 无法继续，${length['zh-cn']}。`,
  );
}

/**
 * Returns the command that created an unfinished item. Prefers the command that wrote the item's row. Otherwise,
 * returns the last preceding command that mentioned the item's ID or read from a stream.
 */
function openingCommand(run: RunModel, { id, service, state, since }: UnfinishedItem): Operation | undefined {
  const row = run.writeOf(state);
  if (row) return row;
  const sent = run.commands.filter((one) => one.service === service && one.from <= since);
  return sent.findLast((one) => mentionsTransaction(one, id) || /\.xreadgroup$/i.test(one.name));
}

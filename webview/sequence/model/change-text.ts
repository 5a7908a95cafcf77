/** Describes changes to rows, keys and messages, such as 'ann: balance 100.00 → 75.00'. */

import {
  fieldOf,
  isStreamEntry,
  parseRow,
  type Row,
  rowIdOf,
  tableOf,
} from '../../../src/common/run-model/json-rows.ts';
import type { Change } from '../../../src/common/run-model/model-types.ts';
import { isDatabase } from '../../../src/common/servers/server-kinds.ts';
import { type Text, text } from '../../../src/common/text/text.ts';
import { weights } from './draft-row.ts';
import { listOf, phrase, responseText, scalarText, statusFields, verbatim, withColon } from './phrases.ts';
import type { RunIndex } from './run-index.ts';

/** Tables in which the patterns in `src/patterns/` record a decision, a message or a processed request. */
const logTables = new Set([
  'decisions',
  'outbox',
  'inbox',
  'inbox_trouble',
  'message_transaction',
  'notification',
  'received',
  'idempotency_key',
  'saga',
  'tcc_log',
]);
/** Pattern tables that are shown only if a commit changed nothing else. */
export const internalTables = new Set(['saga_step', 'tcc_fence', 'outbox_key', 'queue_key', 'queue_partition']);
/** Columns that change on each attempt or lease renewal. */
const retryColumns = new Set(['tries', 'problem', 'error', 'next_try', 'until', 'claimed_until', 'epoch']);

const isPatternTable = (table: string): boolean => logTables.has(table) || internalTables.has(table);
const inDatabase = (run: RunIndex, { state }: Change): boolean => isDatabase(run.model.service(state.service)?.kind);

function changedColumns(before: Row | undefined, after: Row): string[] {
  const differs = (a: unknown, b: unknown): boolean =>
    a !== b && (typeof a !== 'object' || JSON.stringify(a) !== JSON.stringify(b));
  return Object.keys(after).filter((name) => scalarText(name) && differs(before?.[name], after[name]));
}

/** Returns whether a change only counts another attempt or renews a lease. */
export function isRetryUpdate({ state, before }: Change): boolean {
  if (!isPatternTable(tableOf(state.key))) return false;
  const [old, row] = [parseRow(before ?? ''), parseRow(state.value ?? '')];
  return !!old && !!row && changedColumns(old, row).every((name) => retryColumns.has(name));
}

/** Returns whether a change adds a row to a database table. */
export function isInsert(run: RunIndex, change: Change): boolean {
  const { value, cause, by } = change.state;
  const isRow = value !== null && inDatabase(run, change) && Boolean(by || parseRow(value));
  return isRow && cause !== 'seen' && !parseRow(change.before ?? '');
}

export function weightOfChange(run: RunIndex, change: Change): number {
  const table = tableOf(change.state.key);
  if (!inDatabase(run, change)) return weights.message;
  if (!isPatternTable(table) || table === 'decisions') return weights.dataChange;
  return internalTables.has(table) || isRetryUpdate(change) ? weights.detail : weights.bookkeeping;
}

/** Returns the changes to display for one row. Successive changes to the same key are combined. */
export function displayedChanges(run: RunIndex, changes: readonly Change[]): Change[] {
  const combined = new Map<string, Change>();
  const isInternal = ({ state }: Change): boolean => internalTables.has(tableOf(state.key));
  const changedData = new Set(changes.filter((change) => !isInternal(change)).map(({ state }) => state.service));
  for (const change of changes) {
    const { state } = change;
    if (isInternal(change) && changedData.has(state.service) && !run.cited.has(state.index)) continue;
    // The command's label already says that it prepares, commits or acknowledges.
    if (tableOf(state.key) === 'prepared' || state.cause === 'acknowledged') continue;
    if (run.isHalfMessage(state.key) && state.value === null) continue;
    const id = `${state.service} ${state.key}`;
    combined.set(id, { state, before: (combined.get(id) ?? change).before });
  }
  return [...combined.values()];
}

/**
 * @param requestId the request that the row's label already names
 * @param namesServer whether to say which server of a cluster stores the key
 */
export function changeText(run: RunIndex, change: Change, requestId = '', namesServer = false): Text {
  const { state, before } = change;
  const { key, value, cause, service } = state;
  const kind = run.model.service(service)?.kind;
  const row = parseRow(value ?? before ?? '');
  if (isStreamEntry(key) || kind === 'rocketmq') {
    if (value === null) return text('message removed', '消息已移除');
    return run.isHalfMessage(key) ? text('half message stored', '半消息已保存') : text('message queued', '消息已入队');
  }
  if (run.model.annotations.halfMessages?.some(({ parked }) => parked === key)) {
    if (!value) return text('unparked', '已解除搁置');
    return withColon(text('no longer checked', '不再回查'), responseText(Object.values((value && row) || {})));
  }
  if ((row || state.by) && inDatabase(run, change)) return rowChangeText(run, change, row ?? {}, requestId);
  const short = kind === 'zookeeper' ? znodeName(key) : keyName(key);
  const name = namesServer ? text(`${short} on ${service}`, `${service} 上的 ${short}`) : short;
  if (cause === 'expired') return phrase(name, text('expires', '过期'));
  if (value === null) return withColon(name, text('removed', '已删除'));
  const [old, now] = [scalarText(before), responseText(value)];
  return withColon(name, now.en ? phrase(old && `${old} →`, now) : text('set', '已写入'));
}

/** Returns the last part of a path. A sequential znode is named by its number, such as '#2'. */
export function znodeName(path: string): string {
  const [number] = /\d{10}$/.exec(path) ?? [];
  return number ? `#${Number(number)}` : path.slice(path.lastIndexOf('/') + 1);
}

/** Returns a key without the punctuation of an embedded JSON array. */
export function keyName(key: unknown): string {
  return typeof key === 'string' ? scalarText(key.replace(/"",|["[\]{}]/g, '')) : '';
}

function rowChangeText(run: RunIndex, { state, before }: Change, row: Row, namedId: string): Text {
  const table = tableOf(state.key);
  const id = scalarText(rowIdOf(state.key));
  const isPattern = isPatternTable(table);
  const requestId = scalarText(fieldOf(row, 'order_id'));
  const subject = table === 'outbox' ? run.requests.mentionedIn(state.value ?? '') : isPattern ? '' : requestId || id;
  // An ID such as 'order-1' already names its table.
  const name = id.startsWith(`${table.replace(/s$/, '')}-`)
    ? id
    : `${table} ${subject === namedId ? '' : subject}`.trim();
  if (state.value === null)
    return withColon(
      name,
      before === null ? text('inserted, then deleted', '插入后又删除') : text('deleted', '已删除'),
    );
  const old = parseRow(before ?? '');
  const changed = changedColumns(old, row);
  const readable = changed.filter((column) => scalarText(row[column]) || scalarText(old?.[column]));
  const statuses = readable.filter((column) => statusFields.includes(column));
  const describe = (column: string): string => {
    const values = (old ? [old, row] : [row]).map(
      (one) => scalarText(one[column]) || (one[column] === null ? 'NULL' : '?'),
    );
    return `${statuses.includes(column) || (!old && column === 'amount') ? '' : `${column} `}${values.join(' → ')}`;
  };
  if (!old) {
    const isQuantity = (column: string): boolean => /^-?[\d,.]+$/.test(fieldOf(row, column)) && column !== 'id';
    const quantities = readable.filter(
      (column) => isQuantity(column) && (column === 'version' ? row[column] !== 0 : !isPattern),
    );
    // A versioned row with an empty column is a tombstone.
    const empty = !isPattern && 'version' in row ? changed.filter((column) => row[column] === null) : [];
    const shown = statuses.length > 0 ? statuses : [...empty, ...quantities].slice(0, 3);
    return withColon(state.cause === 'seen' ? name : `+ ${name}`, listOf(shown.map(describe)));
  }
  const notices = run.model.annotations.notices?.find((one) => one.table === table);
  const progress = readable.filter((column) =>
    [notices?.tries ?? 'tries', 'parked', 'owner', 'version'].includes(column),
  );
  const shown = !isPattern ? readable : statuses.length > 0 ? statuses : progress;
  if (shown.length > 0)
    return withColon(isPattern || requestId || !/\D/.test(id) ? name : id, listOf(shown.slice(0, 4).map(describe)));
  if (changed.includes('sent_at') && row['sent_at']) return withColon(name, text('marked as sent', '标记为已发送'));
  if (changed.length === 0) return withColon(name, text('unchanged', '未改变'));
  return withColon(name, phrase(verbatim(changed.slice(0, 2).join(', ')), text('updated', '已更新')));
}

/**
 * Language-independent formatting of operations, values and source lines. For durations, see `protocol/duration.ts`.
 */

import type { SourceLine } from '../../src/common/protocol/history.ts';
import { argumentsOf, asRow, fieldOf, parseRow, rowIdOf } from '../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { type SqlCommand, sqlOf } from '../../src/common/run-model/sql-commands.ts';
import { analyzeCommand } from '../../src/common/sql/analyze.ts';
import { httpCallOf } from './http-calls.ts';

/** Formats a time as seconds with three decimals, so that the readout keeps a constant width. */
export function formatTime(ns: number): string {
  return `${(Math.max(0, ns) / 1e9).toFixed(3)} s`;
}

/** Abbreviates a process name to its first two letters, or to a letter and a digit ('payments-3' becomes 'p3'). */
export function initials(process: string): string {
  const [, number] = /-(\d)$/.exec(process) ?? [];
  return number === undefined ? process.slice(0, 2) : `${process.slice(0, 1)}${number}`;
}

/**
 * Summarizes a row on one line, omitting its key columns. For example, the row `stock/book` might become 'quantity 9',
 * and an order might become 'paid · amount 30'. If the value is not a row, returns the value itself, abbreviated if
 * necessary.
 */
export function rowText(key: string, value: string): string {
  const fields = rowFields(key, value);
  if (fields) return fields.map(({ text }) => text).join(' · ');
  try {
    const waits: unknown = JSON.parse(value);
    if (!Array.isArray(waits)) return shorten(value, longestField);
    return waits.map((one) => (one as { readonly for?: string })?.for ?? '').join(', ');
  } catch {
    return shorten(value, longestField);
  }
}

export interface RowField {
  readonly name: string;
  readonly text: string;
}

/** Formats each column that {@link rowText} shows. Returns undefined if the value is not a row. */
export function rowFields(key: string, value: string): RowField[] | undefined {
  const row = parseRow(value);
  if (!row) return undefined;
  const id = rowIdOf(key).split(',');
  // A quantity or a counter can equal a numeric ID by chance, so a number is hidden only if it is named like a key.
  const isKey = (name: string, field: unknown): boolean =>
    id.includes(String(field)) && (typeof field === 'string' || /^(id|number|version|step|partition)$/.test(name));
  const shown = Object.entries(row).filter(([name, field]) => isShown(field) && !isKey(name, field));
  // Status fields come first.
  const states = shown.filter(([name]) => stateNames.includes(name));
  const others = shown.filter(([name]) => !stateNames.includes(name));
  return [...states, ...others].map(([name, field]) => {
    // Omit the column name for a status to save space. A value such as 'paid' is self-explanatory.
    const isWord = stateNames.includes(name) && typeof field === 'string';
    return { name, text: isWord ? fieldText(field) : `${name} ${groupsText(field) ?? fieldText(field)}` };
  });
}

const stateNames: readonly string[] = ['state', 'status', 'groups', 'checks', 'order_id'];

/** A wall-clock timestamp in Postgres's JSON format. */
const timestamp = /^\d{4}-\d\d-\d\dT(\d\d:\d\d:\d\d(?:\.\d{1,3})?)\d*(?:[+-]\d\d:\d\d|Z)?$/;

/**
 * Returns whether to display a field. Empty values are hidden. Timestamps are also hidden, because the axis already
 * shows the time.
 */
function isShown(field: unknown): boolean {
  if (typeof field === 'string') return !timestamp.test(field);
  return field !== null && !(Array.isArray(field) && field.length === 0);
}

/**
 * Formats the number of unacknowledged messages in each consumer group. Returns undefined if `field` is not a list of
 * consumer groups.
 */
function groupsText(field: unknown): string | undefined {
  if (!Array.isArray(field)) return undefined;
  const groups = field
    .filter(Boolean)
    .flatMap(({ name, pending }: { readonly name?: unknown; readonly pending?: unknown }) =>
      typeof name === 'string' && Array.isArray(pending) ? [`${name}: ${pending.length} pending`] : [],
    );
  return groups.length === field.length ? groups.join(', ') : undefined;
}

/**
 * Formats a field for display. JSON values and long strings are abbreviated, and timestamps show only the time of day.
 * Returns '' for a missing field.
 */
export function fieldText(field: unknown): string {
  if (field === undefined || field === null) return '';
  // Use a placeholder for a JSON value, to leave room for the other fields.
  if (typeof field === 'object') return Array.isArray(field) ? '[…]' : '{…}';
  const text = String(field);
  const time = timestamp.exec(text)?.[1];
  if (time !== undefined) return time;
  return truncate(text, longestField);
}

export function truncate(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length)}…` : text;
}

/** Maximum number of characters shown for a field. */
const longestField = 32;

/** Shortens a long token in the middle, as in '9f3a…e1'. */
export function shorten(token: string, max = 12): string {
  return token.length <= max ? token : `${token.slice(0, 4)}…${token.slice(-2)}`;
}

/** Returns a command's display name, such as 'SET' for 'redis.set'. */
export function commandName(operation: string): string {
  // A name without a dot, or with a space, is a request or a call. Display such names unchanged.
  if (!operation.includes('.') || operation.includes(' ')) return operation;
  return operation.slice(operation.lastIndexOf('.') + 1).toUpperCase();
}

/**
 * Formats a command as it would be typed, with long arguments shortened: 'SET lock:order-42 9f3a…e1 NX PX 2000',
 * 'UPDATE stock SET …' or 'call charge order-1'.
 */
export function commandText(operation: RunOperation): string {
  const args = argumentsOf(operation);
  if (sqlOf(operation)) return truncate(String(args[0]).trim().replace(/\s+/g, ' '), longestStatement);
  const call = httpCallOf(operation);
  if (call) return truncate(call.requestLine, longestStatement);
  const id = asRow(operation.args)?.['id'];
  if (typeof id === 'string') return `${commandName(operation.name)} ${argument(id)}`;
  return [commandName(operation.name), ...args.map(argument)].join(' ');
}

const maxLabelLength = 72;

/** Returns a short name for a SQL command, such as 'UPDATE account' or 'XA PREPARE'. */
export function statementLabel({ ends, verb, table, writes, words, calls, lock, onConflict }: SqlCommand): string {
  if (ends) return verb;
  const write = writes.at(-1);
  const source = table ?? (verb === 'SELECT' ? calls[0] : undefined) ?? '';
  const name = write
    ? `${onConflict === 'update' ? 'UPSERT' : write.action.split(' ')[0]} ${write.table}`
    : `${verb || 'SQL'} ${source}`.trim() + (lock === 'update' ? ' FOR UPDATE' : '');
  const joins = write ? 0 : words.filter((word) => word === 'JOIN').length;
  return name.length > maxLabelLength ? 'SQL' : joins > 0 ? `${name} + ${joins} JOIN` : name;
}

/** Maximum number of characters shown for a statement. */
const longestStatement = 60;

/** Returns a response's `state` field, if any, such as 'done' for `{"state":"done"}`. */
export function replyState({ outcome, reply }: RunOperation): string | undefined {
  const state = asRow(reply)?.['state'];
  return outcome === 'ok' && typeof state === 'string' ? state : undefined;
}

/** Returns a command's timeline label. A result of 0 is included ('EVAL → 0'), because it indicates a rejection. */
export function markText(operation: RunOperation): string {
  const name = analyzeCommand(operation.invoke).verb.replace(' TRANSACTION', '') || commandName(operation.name);
  return operation.outcome === 'ok' && operation.reply === 0 ? `${name} → 0` : name;
}

/**
 * Formats an operation's response for display. If the response has a `state` field, only that field is shown. An error
 * takes priority over the response. Returns undefined if there is neither.
 */
export function replyText(operation: RunOperation): string | undefined {
  if (operation.error !== undefined) return operation.error;
  if (operation.outcome === 'pending' || operation.reply === undefined) return undefined;
  if (httpCallOf(operation)) return fieldOf(operation.reply, 'status');
  return operation.reply === null ? 'nil' : (replyState(operation) ?? argument(operation.reply));
}

/** Formats a source location, such as 'naive.ts:18'. */
export function sourceLineText(line: SourceLine): string {
  return `${fileName(line.file)}:${line.line}`;
}

/** Returns the last segment of a path. */
export function fileName(path: string): string {
  return path.slice(Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\')) + 1);
}

function argument(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  // The first few characters are enough to identify a script or document.
  if (/\s/.test(text)) return `'${text.trim().replace(/\s+/g, ' ').slice(0, 18)}…'`;
  return text.length > 24 ? shorten(text) : text;
}

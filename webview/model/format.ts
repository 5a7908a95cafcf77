/** How operations, values and places are written in the panel; the same in both languages. Lengths of time: `protocol/duration.ts`. */
import { isStatement } from '../../src/protocol/command-classification.ts';
import type { SourceLine } from '../../src/protocol/history.ts';
import type { Operation } from './run-types.ts';

/** A time of the run for the read-out: seconds with three decimals, so that its width does not jump. */
export function formatTime(ns: number): string {
  return `${(Math.max(0, ns) / 1e9).toFixed(3)} s`;
}

/** What stands for a process where there is no room for its name: two letters; of several that are alike, 'payments-3', 'p3'. */
export function initials(process: string): string {
  const [, number] = /-(\d)$/.exec(process) ?? [];
  return number === undefined ? process.slice(0, 2) : `${process.slice(0, 1)}${number}`;
}

/** What a row holds besides its key, in a line: 'quantity 9' for `stock/book`, 'paid · amount 30'. Of anything else, its beginning and end. */
export function rowText(key: string, value: string): string {
  try {
    const row: unknown = JSON.parse(value);
    if (Array.isArray(row)) return row.map((one) => (one as { readonly for?: string })?.for ?? '').join(', ');
    if (typeof row !== 'object' || row === null) return shorten(value, longestField);
    const id = key.slice(key.indexOf('/') + 1).split(',');
    const told = Object.entries(row).filter(([, field]) => isTold(field) && !id.includes(String(field)));
    // What a row has come to before what it is about.
    const states = told.filter(([name]) => stateNames.includes(name));
    const others = told.filter(([name]) => !stateNames.includes(name));
    // A state is a word that speaks for itself, and rows have little room.
    const isWord = (name: string, field: unknown): boolean => stateNames.includes(name) && typeof field === 'string';
    return [...states, ...others]
      .map(([name, field]) =>
        isWord(name, field) ? fieldText(field) : `${name} ${groupsText(field) ?? fieldText(field)}`,
      )
      .join(' · ');
  } catch {
    return shorten(value, longestField);
  }
}

const stateNames: readonly string[] = ['state', 'status', 'groups', 'checks', 'order_id'];

/** As Postgres writes a moment in JSON, by the wall clock. */
const timestamp = /^\d{4}-\d\d-\d\dT(\d\d:\d\d:\d\d(?:\.\d{1,3})?)\d*(?:[+-]\d\d:\d\d|Z)?$/;

/** Beside a time axis moments need not be told, and nothing never. */
function isTold(field: unknown): boolean {
  if (typeof field === 'string') return !timestamp.test(field);
  return field !== null && !(Array.isArray(field) && field.length === 0);
}

/** What the consumer groups of a stream have not acknowledged; undefined: it is no list of groups. */
function groupsText(field: unknown): string | undefined {
  if (!Array.isArray(field)) return undefined;
  const groups = field.flatMap(({ name, pending }: { readonly name?: unknown; readonly pending?: unknown }) =>
    typeof name === 'string' && Array.isArray(pending) ? [`${name}: ${pending.length} pending`] : [],
  );
  return groups.length === field.length ? groups.join(', ') : undefined;
}

/** A field of a row; nothing where it has none. Documents and long texts are cut, of a moment only the time of day is told. */
export function fieldText(field: unknown): string {
  if (field === undefined || field === null) return '';
  // A document would push all else aside.
  if (typeof field === 'object') return Array.isArray(field) ? '[…]' : '{…}';
  const text = String(field);
  const time = timestamp.exec(text)?.[1];
  if (time !== undefined) return time;
  return truncate(text, longestField);
}

export function truncate(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length)}…` : text;
}

/** Characters of a field that are told. */
const longestField = 32;

/** A token cut to its ends: '9f3a…e1'. Short ones stay whole. */
export function shorten(token: string, most = 12): string {
  return token.length <= most ? token : `${token.slice(0, 4)}…${token.slice(-2)}`;
}

/** The word that a command goes by: 'redis.set' is 'SET'. */
export function commandName(operation: string): string {
  // What services ask each other for has a name of the code's own.
  if (!operation.includes('.')) return operation;
  return operation.slice(operation.lastIndexOf('.') + 1).toUpperCase();
}

/** A command as it would be typed, with long arguments cut: 'SET lock:order-42 9f3a…e1 NX PX 2000', 'UPDATE stock SET …', 'call charge order-1'. */
export function commandText(operation: Operation): string {
  const args = Array.isArray(operation.args) ? operation.args : [];
  const statement = statementOf(operation);
  if (statement !== undefined) return truncate(statement, longestStatement);
  const id = idOf(operation.args);
  if (id !== undefined) return `${commandName(operation.name)} ${argument(id)}`;
  return [commandName(operation.name), ...args.map(argument)].join(' ');
}

/** What a process of a service does, in a word or a line: 'charge', 'UPDATE stock SET …', 'XADD'. */
export function taskText(operation: Operation): string {
  const { name } = operation;
  return statementOf(operation) ?? (name.startsWith('call ') ? name.slice('call '.length) : commandName(name));
}

/** Of a query, its statement in one line. */
function statementOf({ name, args }: Operation): string | undefined {
  const [first] = Array.isArray(args) ? args : [];
  return isStatement(name) && typeof first === 'string' ? first.trim().replace(/\s+/g, ' ') : undefined;
}

/** What a request is about, where it has an id. */
function idOf(request: unknown): string | undefined {
  if (typeof request !== 'object' || request === null || !('id' in request)) return undefined;
  return typeof request.id === 'string' ? request.id : undefined;
}

/** Characters of a statement that are told. */
const longestStatement = 60;

/** The state that a reply tells of, where it does: 'done' of `{"state":"done"}`. */
export function replyState({ outcome, reply }: Operation): string | undefined {
  if (outcome !== 'ok' || typeof reply !== 'object' || reply === null || !('state' in reply)) return undefined;
  return typeof reply.state === 'string' ? reply.state : undefined;
}

/** A command's word with what came of it where that is the point: 'EVAL → 0' was refused. */
export function markText(operation: Operation): string {
  const name = statementOf(operation)?.split(' ')[0]?.toUpperCase() ?? commandName(operation.name);
  return operation.outcome === 'ok' && operation.reply === 0 ? `${name} → 0` : name;
}

/** A reply as a client would print it, or the state that it tells of; nothing while there is none. */
export function replyText(operation: Operation): string | undefined {
  if (operation.error !== undefined) return operation.error;
  if (operation.outcome === 'pending' || operation.reply === undefined) return undefined;
  return operation.reply === null ? 'nil' : (replyState(operation) ?? argument(operation.reply));
}

/** Where in the code: 'naive.ts:18'. */
export function sourceLineText(line: SourceLine): string {
  return `${fileName(line.file)}:${line.line}`;
}

/** A path's last part. */
export function fileName(path: string): string {
  return path.slice(Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\')) + 1);
}

function argument(value: unknown): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  // A script or a document: its beginning tells which.
  if (/\s/.test(text)) return `'${text.trim().replace(/\s+/g, ' ').slice(0, 18)}…'`;
  return text.length > 24 ? shorten(text) : text;
}

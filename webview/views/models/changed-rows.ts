/** Derives each database row's initial value, current value and last writer from a history. */

import type { ServerState } from '../../../src/protocol/history.ts';
import { isDatabase } from '../../../src/protocol/server-kinds.ts';
import { fieldText } from '../../model/format.ts';
import { parseRow, type Row } from '../../model/json-rows.ts';
import { memoizeByRun } from '../../model/memoize.ts';
import type { RunModel } from '../../model/run-model.ts';

interface Version {
  readonly time: number;
  /** The row, or null if it does not exist. */
  readonly row: Row | null;
  readonly text: string | null;
  by: string | undefined;
}

interface RowHistory {
  readonly service: string;
  readonly key: string;
  /** The row's versions, starting with its state before any change. */
  readonly versions: Version[];
}

export interface Column {
  readonly name: string;
  /** The initial value, or '' if there was none. */
  readonly before: string;
  readonly now: string;
}

export interface ChangedRow {
  readonly service: string;
  readonly key: string;
  readonly change: 'inserted' | 'updated' | 'deleted';
  /**
   * The columns to display. An updated row lists the columns that changed. An inserted or deleted row lists all
   * nonempty columns except the key.
   */
  readonly columns: readonly Column[];
  /** The process that last wrote the row. */
  readonly by: string | undefined;
}

export interface ChangedRows {
  readonly changed: readonly ChangedRow[];
  /** Number of unchanged rows. */
  readonly same: number;
}

const modelOf = memoizeByRun((model) => (model.header.parts ? rowsOf(model) : []));

/** Compares the rows at `t` nanoseconds with their initial state. Returns undefined if the run has no rows. */
export function changedRowsAt(model: RunModel, t: number): ChangedRows | undefined {
  const rows = modelOf(model);
  if (rows.length === 0) return undefined;
  const changed: ChangedRow[] = [];
  let same = 0;
  for (const rowHistory of rows) {
    const version = rowHistory.versions.findLast(({ time }) => time <= t);
    if (!version) continue;
    const row = momentOf(rowHistory, version);
    if (row) changed.push(row);
    else if (version.row) same++;
  }
  return { changed, same };
}

function momentOf({ service, key, versions }: RowHistory, { row: now, text, by }: Version): ChangedRow | undefined {
  const [first] = versions;
  const before = first?.row ?? null;
  if (first?.text === text) return undefined;
  const change = before === null ? 'inserted' : now === null ? 'deleted' : 'updated';
  const id = key.slice(key.indexOf('/') + 1).split(',');
  const columns = Object.keys({ ...before, ...now })
    .map((name): Column => ({ name, before: fieldText(before?.[name]), now: fieldText(now?.[name]) }))
    .filter((column) => (change === 'updated' ? column.before !== column.now : isShown(column, id)));
  return { service, key, change, columns, by };
}

/** Returns whether a column has a value that is not already part of the row's key. */
function isShown({ before, now }: Column, id: readonly string[]): boolean {
  const value = before || now;
  return value !== '' && !id.includes(value);
}

function rowsOf(model: RunModel): RowHistory[] {
  const databases = new Set(model.services.filter(({ kind }) => isDatabase(kind)).map(({ service }) => service));
  const rows = new Map<string, RowHistory>();
  for (const event of model.events) {
    if (event.type !== 'state' || !databases.has(event.service) || /^(prepared|waiting)\//.test(event.key)) continue;
    const version = versionOf(event);
    if (!version) continue;
    const id = `${event.service} ${event.key}`;
    const rowHistory = rows.get(id) ?? { service: event.service, key: event.key, versions: [] };
    rows.set(id, rowHistory);
    const last = rowHistory.versions.at(-1);
    // The same change can be reported twice, first by sampling and then by the change journal. Only the journal
    // identifies the writer.
    if (last?.text === version.text) last.by ??= version.by;
    else if (last || event.cause !== 'insert') rowHistory.versions.push(version);
    else rowHistory.versions.push({ time: -1, row: null, text: null, by: undefined }, version);
  }
  return [...rows.values()];
}

function versionOf({ time, value, by }: ServerState): Version | undefined {
  if (value === null) return { time, row: null, text: null, by };
  const row = parseRow(value);
  return row && { time, row, text: value, by };
}

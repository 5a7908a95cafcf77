/** Rows of the services' databases, as a history tells them: what each held first, what it holds now, and who wrote it last. */

import type { ServerState } from '../../../src/protocol/history.ts';
import { isDatabase } from '../../../src/protocol/server-kinds.ts';
import { fieldText } from '../../model/format.ts';
import { parseRow, type Row } from '../../model/json-rows.ts';
import { memoizeByRun } from '../../model/memoize.ts';
import type { RunModel } from '../../model/run-model.ts';

interface Version {
  readonly time: number;
  /** null: there is none. */
  readonly row: Row | null;
  readonly text: string | null;
  by: string | undefined;
}

interface Told {
  readonly service: string;
  readonly key: string;
  /** The first is what the row held before anything was changed. */
  readonly versions: Version[];
}

export interface Column {
  readonly name: string;
  /** Empty: it was not there. */
  readonly before: string;
  readonly now: string;
}

export interface ChangedRow {
  readonly service: string;
  readonly key: string;
  readonly change: 'inserted' | 'updated' | 'deleted';
  /** Those that differ; of a row that came or went, all but its key. */
  readonly columns: readonly Column[];
  /** The process that wrote last. */
  readonly by: string | undefined;
}

export interface ChangedRows {
  readonly changed: readonly ChangedRow[];
  /** Rows that are as they were. */
  readonly same: number;
}

const modelOf = memoizeByRun((model) => (model.header.parts ? rowsOf(model) : []));

/** The rows at `t`, ns, against the first word of them; undefined: the run has none. */
export function changedRowsAt(model: RunModel, t: number): ChangedRows | undefined {
  const rows = modelOf(model);
  if (rows.length === 0) return undefined;
  const changed: ChangedRow[] = [];
  let same = 0;
  for (const told of rows) {
    const version = told.versions.findLast(({ time }) => time <= t);
    if (!version) continue;
    const row = momentOf(told, version);
    if (row) changed.push(row);
    else if (version.row) same++;
  }
  return { changed, same };
}

function momentOf({ service, key, versions }: Told, { row: now, text, by }: Version): ChangedRow | undefined {
  const [first] = versions;
  const before = first?.row ?? null;
  if (first?.text === text) return undefined;
  const change = before === null ? 'inserted' : now === null ? 'deleted' : 'updated';
  const id = key.slice(key.indexOf('/') + 1).split(',');
  const columns = Object.keys({ ...before, ...now })
    .map((name): Column => ({ name, before: fieldText(before?.[name]), now: fieldText(now?.[name]) }))
    .filter((column) => (change === 'updated' ? column.before !== column.now : isTold(column, id)));
  return { service, key, change, columns, by };
}

/** What the key says need not be said again. */
function isTold({ before, now }: Column, id: readonly string[]): boolean {
  const value = before || now;
  return value !== '' && !id.includes(value);
}

function rowsOf(model: RunModel): Told[] {
  const databases = new Set(model.services.filter(({ kind }) => isDatabase(kind)).map(({ service }) => service));
  const rows = new Map<string, Told>();
  for (const event of model.events) {
    if (event.type !== 'state' || !databases.has(event.service) || /^(prepared|waiting)\//.test(event.key)) continue;
    const version = versionOf(event);
    if (!version) continue;
    const id = `${event.service} ${event.key}`;
    const told = rows.get(id) ?? { service: event.service, key: event.key, versions: [] };
    rows.set(id, told);
    const last = told.versions.at(-1);
    // A look may have shown the change before the journal told of it, and who made it.
    if (last?.text === version.text) last.by ??= version.by;
    else if (last || event.cause !== 'insert') told.versions.push(version);
    else told.versions.push({ time: -1, row: null, text: null, by: undefined }, version);
  }
  return [...rows.values()];
}

function versionOf({ time, value, by }: ServerState): Version | undefined {
  if (value === null) return { time, row: null, text: null, by };
  const row = parseRow(value);
  return row && { time, row, text: value, by };
}

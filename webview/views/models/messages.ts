/** Derives messages in flight from server state: unsent outbox rows, unacknowledged stream entries and dead letters. */

import * as v from 'valibot';
import type { DataAnnotations } from '../../../src/protocol/lab-data-annotations.ts';
import { isDatabase } from '../../../src/protocol/server-kinds.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { KeyLane, ServiceLane } from '../../model/run-types.ts';
import { keyAt } from '../../model/state-at-time.ts';
import { type HalfMessages, halfMessagesAt } from './half-messages.ts';
import { type Notifications, notificationsAt } from './notifications.ts';

/** An outbox table, whose rows record when each message was sent. */
export interface Outbox {
  readonly service: string;
  readonly table: string;
  readonly rows: number;
  /** Keys of the rows that are not yet marked as sent. */
  readonly unsent: readonly string[];
}

export interface Pending {
  readonly id: string;
  readonly consumer: string;
  readonly deliveries: number;
}

export interface Stream {
  readonly service: string;
  readonly key: string;
  readonly length: number;
  readonly groups: readonly {
    readonly name: string;
    /** Number of entries not yet delivered to the group. */
    readonly waiting: number;
    /** Entries that were delivered but not acknowledged. */
    readonly pending: readonly Pending[];
  }[];
}

/** A message that could not be processed and was dead-lettered. */
export interface Parked {
  readonly service: string;
  readonly key: string;
  readonly tries: number | undefined;
  readonly error: string | undefined;
}

export interface MessagesState {
  readonly outboxes: readonly Outbox[];
  readonly notices: readonly Notifications[];
  readonly halves: readonly HalfMessages[];
  readonly streams: readonly Stream[];
  readonly parked: readonly Parked[];
}

const streamSummary = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    length: v.number(),
    groups: v.array(
      v.object({
        name: v.string(),
        delivered: v.string(),
        pending: v.array(v.object({ id: v.string(), consumer: v.string(), deliveries: v.number() })),
      }),
    ),
  }),
);

const outboxRow = v.pipe(v.string(), v.parseJson(), v.object({ sent_at: v.nullable(v.string()) }));
const parkedRow = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ parked: v.literal(true), tries: v.optional(v.number()), error: v.optional(v.nullable(v.string())) }),
);

/** Returns the messages at `t` nanoseconds, or undefined if there are none yet. */
export function messagesAt(model: RunModel, t: number, meanings: DataAnnotations = {}): MessagesState | undefined {
  if (!model.header.parts) return undefined;
  const databases = model.services.filter(({ kind }) => isDatabase(kind));
  const halfStreams = new Set(meanings.halfMessages?.map(({ stream }) => stream));
  const moment = {
    outboxes: databases.flatMap((one) => outboxesOf(one, t)),
    notices: notificationsAt(model, meanings, t),
    halves: halfMessagesAt(model, meanings, t),
    streams: model.services.flatMap((one) => streamsOf(one, t)).filter(({ key }) => !halfStreams.has(key)),
    parked: databases.flatMap((one) => parkedOf(one, t)),
  };
  return Object.values(moment).every(({ length }) => length === 0) ? undefined : moment;
}

function outboxesOf({ service, keys }: ServiceLane, t: number): Outbox[] {
  const tables = Map.groupBy(keys, ({ key }) => key.slice(0, key.indexOf('/')));
  return [...tables].flatMap(([table, lanes]): Outbox[] => {
    const rows = lanes.flatMap((lane) => {
      const row = v.safeParse(outboxRow, keyAt(lane, t)?.value);
      return row.success ? [{ key: lane.key, sent: row.output.sent_at !== null }] : [];
    });
    const unsent = rows.filter(({ sent }) => !sent).map(({ key }) => key);
    return rows.length === 0 ? [] : [{ service, table, rows: rows.length, unsent }];
  });
}

function parkedOf({ service, keys }: ServiceLane, t: number): Parked[] {
  return keys.flatMap((lane): Parked[] => {
    const row = v.safeParse(parkedRow, keyAt(lane, t)?.value);
    if (!row.success) return [];
    return [{ service, key: lane.key, tries: row.output.tries, error: row.output.error ?? undefined }];
  });
}

function streamsOf({ service, kind, keys }: ServiceLane, t: number): Stream[] {
  if (kind !== 'redis') return [];
  return keys.flatMap((lane): Stream[] => {
    const summary = v.safeParse(streamSummary, keyAt(lane, t)?.value);
    if (!summary.success) return [];
    const entries = entriesOf(keys, lane.key, t);
    const groups = summary.output.groups.map(({ name, delivered, pending }) => {
      return { name, waiting: entries.filter((id) => isAfter(id, delivered)).length, pending };
    });
    return [{ service, key: lane.key, length: summary.output.length, groups }];
  });
}

/** Returns a stream's entry IDs. The history records each entry as a separate key. */
function entriesOf(keys: readonly KeyLane[], stream: string, t: number): string[] {
  return keys.flatMap((lane) => {
    const id = lane.key.startsWith(`${stream}/`) ? lane.key.slice(stream.length + 1) : '';
    return /^\d+-\d+$/.test(id) && keyAt(lane, t) ? [id] : [];
  });
}

/** Compares stream IDs, which consist of a timestamp in milliseconds and a sequence number. */
function isAfter(id: string, other: string): boolean {
  const [[a = 0, b = 0], [c = 0, d = 0]] = [id.split('-').map(Number), other.split('-').map(Number)];
  return a === c ? b > d : a > c;
}

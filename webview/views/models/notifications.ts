/**
 * Derives the status of notifications from database rows. A notification is retried until the receiver acknowledges it
 * or the sender gives up.
 */
import type { DataAnnotations } from '../../../src/protocol/lab-data-annotations.ts';
import { fieldOf, parseRow, tableOf } from '../../model/json-rows.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { ServiceLane } from '../../model/run-types.ts';
import { keyAt } from '../../model/state-at-time.ts';

type Meaning = NonNullable<DataAnnotations['notices']>[number];

export interface OpenNotification {
  /** The row's key without the table name. */
  readonly name: string;
  readonly state: 'pending' | 'given-up';
  readonly tries: number;
  /** The error from the last attempt, or '' if there was none. */
  readonly problem: string;
}

export interface Notifications {
  readonly service: string;
  readonly table: string;
  readonly rows: number;
  /** Notifications that have not been acknowledged. */
  readonly unanswered: readonly OpenNotification[];
}

/** Returns the notifications at `t` nanoseconds, grouped by table. Empty tables are omitted. */
export function notificationsAt({ services }: RunModel, { notices = [] }: DataAnnotations, t: number): Notifications[] {
  return services.flatMap((service) => notices.flatMap((meaning) => noticesOf(service, meaning, t) ?? []));
}

function noticesOf({ service, keys }: ServiceLane, meaning: Meaning, t: number): Notifications | undefined {
  const { table } = meaning;
  const rows = keys.flatMap((lane) => {
    const row = tableOf(lane.key) === table ? parseRow(keyAt(lane, t)?.value) : undefined;
    return row ? [{ name: lane.key.slice(table.length + 1), row }] : [];
  });
  if (rows.length === 0) return undefined;
  const unanswered = rows.flatMap(({ name, row }): OpenNotification[] => {
    const state = fieldOf(row, meaning.state);
    if (state !== meaning.pending && state !== meaning.givenUp) return [];
    const tries = Number(fieldOf(row, meaning.tries)) || 0;
    const problem = fieldOf(row, meaning.problem);
    return [{ name, state: state === meaning.pending ? 'pending' : 'given-up', tries, problem }];
  });
  return { service, table, rows: rows.length, unanswered };
}

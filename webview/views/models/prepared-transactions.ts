/** Derives prepared transactions and lock waits from the state that a run's servers report. */

import * as v from 'valibot';
import type { ServerState } from '../../../src/protocol/history.ts';
import { isDatabase } from '../../../src/protocol/server-kinds.ts';
import { memoizeByRun } from '../../model/memoize.ts';
import type { RunModel } from '../../model/run-model.ts';
import { covers } from '../../model/state-at-time.ts';

interface Observation {
  readonly service: string;
  /** When the state was first reported, in nanoseconds. */
  readonly from: number;
  /** When the state began according to the server, in nanoseconds. */
  readonly since: number;
  to: number | undefined;
}

export interface Prepared extends Observation {
  readonly gid: string;
  /** The reported outcome ('committed' or 'aborted'), or undefined if it is still in doubt at the end of the run. */
  end: string | undefined;
}

export interface Waiting extends Observation {
  readonly process: string;
  /** A row such as 'accounts/ann', a table, or a lock type. */
  readonly target: string;
  readonly statement: string;
  readonly blockers: readonly Blocker[];
}

export interface Blocker {
  readonly kind: 'prepared' | 'session';
  /** The global transaction ID or process name, or '' if the server does not report it. */
  readonly name: string;
}

export interface PreparedState {
  /** All transactions that have been prepared so far. In-doubt transactions are listed first. */
  readonly prepared: readonly (Prepared & { readonly inDoubt: boolean })[];
  readonly waiting: readonly Waiting[];
}

const waits = v.pipe(
  v.string(),
  v.parseJson(),
  v.array(
    v.object({
      for: v.string(),
      statement: v.optional(v.string(), ''),
      blockedBy: v.optional(
        v.array(v.object({ prepared: v.optional(v.string()), name: v.optional(v.nullable(v.string())) })),
        [],
      ),
    }),
  ),
);

interface Known {
  readonly prepared: readonly Prepared[];
  readonly waiting: readonly Waiting[];
}

const modelOf = memoizeByRun(foldOf);

/** Returns prepared transactions and lock waits at `t` nanoseconds, or undefined if the whole run has neither. */
export function preparedAt(model: RunModel, t: number): PreparedState | undefined {
  const fold = modelOf(model);
  if (fold.prepared.length + fold.waiting.length === 0) return undefined;
  const prepared = fold.prepared.filter(({ from }) => from <= t).map((one) => ({ ...one, inDoubt: covers(one, t) }));
  return {
    prepared: prepared.toSorted((a, b) => Number(b.inDoubt) - Number(a.inDoubt)),
    waiting: fold.waiting.filter((one) => covers(one, t)),
  };
}

function foldOf(model: RunModel): Known {
  const prepared: Prepared[] = [];
  const waiting: Waiting[] = [];
  const hasDatabase = model.services.some(({ kind }) => isDatabase(kind));
  for (const event of hasDatabase ? model.events : []) {
    if (event.type !== 'state') continue;
    const { service, key, value, time } = event;
    const name = key.slice(key.indexOf('/') + 1);
    if (key.startsWith('prepared/')) {
      const open = prepared.find((one) => one.service === service && one.gid === name && one.to === undefined);
      if (value === null && open) [open.to, open.end] = [time, event.cause];
      else if (value !== null && !open) prepared.push({ ...observationOf(event), gid: name, end: undefined });
    } else if (key.startsWith('waiting/')) {
      const open = waiting.filter((one) => one.service === service && one.process === name && one.to === undefined);
      for (const one of open) one.to = time;
      const all = value === null ? undefined : v.safeParse(waits, value);
      for (const { for: target, statement, blockedBy } of all?.success ? all.output : []) {
        const blockers = blockedBy.map(({ prepared: gid, name: process }): Blocker => {
          return gid === undefined ? { kind: 'session', name: process ?? '' } : { kind: 'prepared', name: gid };
        });
        waiting.push({ ...observationOf(event), process: name, target, statement, blockers });
      }
    }
  }
  return { prepared, waiting };
}

function observationOf({ service, time, since }: ServerState): Observation {
  return { service, from: time, since: since ?? time, to: undefined };
}

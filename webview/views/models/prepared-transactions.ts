/** Prepared transactions and those that wait for locks, as the servers of a run tell of them. */

import * as v from 'valibot';
import type { ServerState } from '../../../src/protocol/history.ts';
import { isDatabase } from '../../../src/protocol/server-kinds.ts';
import { memoizeByRun } from '../../model/memoize.ts';
import type { RunModel } from '../../model/run-model.ts';
import { covers } from '../../model/state-at-time.ts';

interface Told {
  readonly service: string;
  /** From when on it is told, ns. */
  readonly from: number;
  /** Since when it is so, by the server's word, ns. */
  readonly since: number;
  to: number | undefined;
}

export interface Prepared extends Told {
  readonly gid: string;
  /** The server's word for what became of it: 'committed', 'aborted'; undefined: it is in doubt to the end of the run. */
  end: string | undefined;
}

export interface Waiting extends Told {
  readonly process: string;
  /** A row, 'accounts/ann', a table, or the kind of lock. */
  readonly target: string;
  readonly statement: string;
  readonly blockers: readonly Blocker[];
}

export interface Blocker {
  readonly kind: 'prepared' | 'session';
  /** The gid, or the process; empty: the server does not know it. */
  readonly name: string;
}

export interface PreparedState {
  /** All that were prepared so far: those in doubt first. */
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

/** What is in doubt at `t`, ns, and who waits; undefined: nothing was ever prepared or waited for in the run. */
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
  const isTold = model.services.some(({ kind }) => isDatabase(kind));
  for (const event of isTold ? model.events : []) {
    if (event.type !== 'state') continue;
    const { service, key, value, time } = event;
    const name = key.slice(key.indexOf('/') + 1);
    if (key.startsWith('prepared/')) {
      const open = prepared.find((one) => one.service === service && one.gid === name && one.to === undefined);
      if (value === null && open) [open.to, open.end] = [time, event.cause];
      else if (value !== null && !open) prepared.push({ ...told(event), gid: name, end: undefined });
    } else if (key.startsWith('waiting/')) {
      const open = waiting.filter((one) => one.service === service && one.process === name && one.to === undefined);
      for (const one of open) one.to = time;
      const all = value === null ? undefined : v.safeParse(waits, value);
      for (const { for: target, statement, blockedBy } of all?.success ? all.output : []) {
        const blockers = blockedBy.map(({ prepared: gid, name: process }): Blocker => {
          return gid === undefined ? { kind: 'session', name: process ?? '' } : { kind: 'prepared', name: gid };
        });
        waiting.push({ ...told(event), process: name, target, statement, blockers });
      }
    }
  }
  return { prepared, waiting };
}

function told({ service, time, since }: ServerState): Told {
  return { service, from: time, since: since ?? time, to: undefined };
}

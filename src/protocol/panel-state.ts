/**
 * What the panel shows, as data. The lab process owns all but the choice; it leaves as a snapshot with a sequence number
 * and then as numbered batches of changes. Both sides apply changes with the same function.
 */
import * as v from 'valibot';
import { labInfo } from './catalogue.ts';
import { historyEvent, runHeader } from './history.ts';

export const labServerStatus = v.object({
  id: v.string(),
  kind: v.string(),
  state: v.picklist(['stopped', 'starting', 'ready', 'failed']),
  version: v.string(),
  runtime: v.string(),
  /** host:port of the server itself, for a person who wants to look with another tool. */
  address: v.string(),
});
export type LabServerStatus = v.InferOutput<typeof labServerStatus>;

export const phase = v.picklist(['closed', 'starting', 'ready', 'running', 'stopping']);

export const outcome = v.picklist(['holds', 'violated', 'unknown', 'aborted']);

export const result = v.object({
  scene: v.string(),
  client: v.string(),
  outcome,
  /** Of an aborted run: why. */
  reason: v.optional(v.string()),
  expected: v.boolean(),
  /** What was measured: the verdict's own. */
  figures: v.optional(v.record(v.string(), v.number())),
  /** The run's history, an absolute path. */
  file: v.optional(v.string()),
  /** That of the run before it. */
  before: v.optional(v.string()),
});

/** What Run runs. The editor owns it, and puts it into the view on its way to the panel. */
export const chosen = v.object({
  scene: v.string(),
  client: v.string(),
  /** The learner's own file, which the client 'mine' runs: an absolute path. */
  mine: v.nullable(v.string()),
});
export type RunSelection = v.InferOutput<typeof chosen>;

const standing = v.object({
  lab: v.nullable(labInfo),
  services: v.array(labServerStatus),
  ...chosen.entries,
  phase,
  /** What is running goes on out of sight: a search, or scenes side by side. */
  aside: v.optional(v.boolean()),
  /** Latest result of each scene with each client. */
  results: v.array(result),
});
/** All of the view but the run. */
export type LabState = v.InferOutput<typeof standing>;

export const run = v.object({ header: runHeader, events: v.array(historyEvent) });

export const view = v.object({ ...standing.entries, run: v.nullable(run) });
export type View = v.InferOutput<typeof view>;

export const change = v.variant('type', [
  /** `run: null` takes the last run off the screen. */
  v.object({
    type: v.literal('standing'),
    standing: v.object({ ...v.partial(standing).entries, run: v.optional(v.null()) }),
  }),
  v.object({ type: v.literal('run'), header: runHeader }),
  v.object({ type: v.literal('events'), events: v.array(historyEvent) }),
]);
export type Change = v.InferOutput<typeof change>;

/** Time of the run's clock at the moment of sending, ns; -1 when no run is under way. The panel's 'now' runs on from it. */
const now = v.number();
export const snapshotMessage = v.object({ type: v.literal('snapshot'), seq: v.number(), now, view });
export const batchMessage = v.object({ type: v.literal('batch'), seq: v.number(), now, changes: v.array(change) });
export const viewMessage = v.variant('type', [snapshotMessage, batchMessage]);
export type ViewMessage = v.InferOutput<typeof viewMessage>;

export const emptyView: View = {
  lab: null,
  services: [],
  scene: '',
  client: '',
  mine: null,
  phase: 'closed',
  results: [],
  run: null,
};

/** The view after a change. Events are appended in place to the run's own array (it can hold many thousands); all else is copied. */
export function applyChange(before: View, c: Change): View {
  switch (c.type) {
    case 'standing':
      return { ...before, ...(c.standing as Partial<View>) };
    case 'run':
      return { ...before, run: { header: c.header, events: [] } };
    case 'events':
      for (const event of c.events) before.run?.events.push(event);
      return { ...before };
  }
}

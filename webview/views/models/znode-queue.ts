/** Derives znode queues, watches and expiring sessions from a history. */
import type { ServerState } from '../../../src/common/protocol/history.ts';
import { cachedIndex } from '../../../src/common/run-model/operations.ts';
import type { RunModel } from '../../model/run-model.ts';
import { covers } from '../../model/state-at-time.ts';

/** An interval in nanoseconds on the run's clock. `to` is undefined until the interval ends. */
interface Lasting {
  readonly from: number;
  to: number | undefined;
}

export interface Node extends Lasting {
  readonly path: string;
  readonly owner: string | null;
  deletion?: ServerState;
}

export interface Watch extends Lasting {
  readonly process: string;
  readonly path: string;
  /** Whether the client received a notification for this watch. */
  hasFired: boolean;
}

interface Queue {
  readonly service: string;
  readonly key: string;
  readonly nodes: Node[];
  readonly watches: Watch[];
  /** Each znode deletion. `earliest` is the earliest time at which it can have notified a watcher. */
  readonly ends: { readonly time: number; readonly earliest: number }[];
}

export interface QueueState {
  readonly service: string;
  readonly key: string;
  /** The znodes in creation order. */
  readonly nodes: readonly Node[];
  /** Each client's latest active watch. */
  readonly watches: readonly Watch[];
  /** The clients that were woken up by the most recent znode deletion. */
  readonly woken: ReadonlySet<string>;
}

/** Maximum delay between a change and its watch notifications, in nanoseconds. */
const wave = 400e6;

const modelOf = cachedIndex(queuesOf);

/** Returns a run's queues at `t` nanoseconds. */
export function queuesAt(model: RunModel, t: number): QueueState[] {
  return modelOf(model).map(({ service, key, nodes, watches, ends }) => {
    const set = new Map<string, Watch>();
    for (const watch of watches) if (covers(watch, t)) set.set(watch.process, watch);
    const last = ends.findLast(({ time }) => time <= t);
    const woken = watches.filter(
      ({ hasFired, to }) =>
        hasFired && last !== undefined && to !== undefined && to <= t && to >= last.earliest && to < last.time + wave,
    );
    return {
      service,
      key,
      nodes: nodes.filter((node) => covers(node, t)),
      watches: [...set.values()],
      woken: new Set(woken.map(({ process }) => process)),
    };
  });
}

function queuesOf(model: RunModel): Queue[] {
  const queues = new Map<string, Queue>();
  const queueOf = (service: string, key: string): Queue => {
    const queue = queues.get(key) ?? { service, key, nodes: [], watches: [], ends: [] };
    queues.set(key, queue);
    return queue;
  };
  for (const event of model.states) {
    if (event.queue !== undefined) place(queueOf(event.service, event.queue), event);
    // A single-znode lock is treated as a queue of length one.
    else if (typeof event.session === 'string' && !event.value?.startsWith(`${event.key}/`))
      place(queueOf(event.service, event.key), event);
  }
  for (const queue of queues.values()) {
    addWatches(model, queue);
    addDeletions(model, queue);
  }
  return [...queues.values()];
}

function place(queue: Queue, state: ServerState): void {
  const { key: path, value, owner, time } = state;
  const existing = queue.nodes.findLast((node) => node.path === path && node.to === undefined);
  if (value === null && existing) {
    existing.to = time;
    existing.deletion = state;
  } else if (value !== null && !existing) {
    queue.nodes.push({ path, owner, from: time, to: undefined });
  }
}

/**
 * Adds the watches that clients set on a queue and its znodes. A watch ends when it fires or its client stops waiting.
 */
function addWatches(model: RunModel, queue: Queue): void {
  const firedAt = new Map<number, number>();
  for (const event of model.events) if (event.type === 'watch') firedAt.set(event.setBy, event.time);
  for (const { process, commands, exit, acquires } of model.clients) {
    for (const { op, parent, key, args, reply, outcome, from } of commands) {
      if (key !== queue.key && !key?.startsWith(`${queue.key}/`)) continue;
      if (outcome !== 'ok' || reply === null || !Array.isArray(args) || !args.includes('watch')) continue;
      // Treat the watch as ended once the `acquire` call completes, even if the watch never fired.
      const ends = [firedAt.get(op), exit?.time, acquires.find((acquire) => acquire.op === parent)?.to];
      const to = Math.min(...ends.map((end) => end ?? Number.POSITIVE_INFINITY));
      const over = Number.isFinite(to) ? to : undefined;
      queue.watches.push({ process, path: key, from, to: over, hasFired: firedAt.get(op) !== undefined });
    }
  }
  queue.watches.sort((a, b) => a.from - b.from);
}

/**
 * Records when each znode was deleted. The observer reports a deletion late, often after its effects, so the owner's
 * delete command or a watcher's notification takes precedence.
 */
function addDeletions(model: RunModel, { key, nodes, watches, ends }: Queue): void {
  const notified = Map.groupBy(
    watches.filter(({ hasFired, path }) => hasFired && path !== key),
    ({ path }) => path,
  );
  for (const node of nodes) {
    const { deletion } = node;
    if (!deletion) continue;
    const reported = deletion.time;
    const cause = model.reliableCauseOf(deletion);
    const command = cause?.outcome === 'ok' && cause.from > reported - wave ? cause : undefined;
    const notifications = (notified.get(node.path) ?? []).flatMap(({ to = 0 }) => (to > reported - wave ? to : []));
    node.to = Math.max(node.from, command?.from ?? Math.min(reported, ...notifications));
    ends.push({ time: node.to, earliest: command?.from ?? node.to - wave / 4 });
  }
  ends.sort((a, b) => a.time - b.time);
}

export interface SessionState {
  readonly process: string;
  /**
   * Present only if the server cannot receive heartbeats, because the client is frozen, paused, killed or cut off.
   * `since` is the time when the heartbeats stopped, and `timeout` is the session timeout. Both values are in
   * nanoseconds.
   */
  readonly silent: { readonly since: number; readonly timeout: number } | undefined;
  /** Whether the server has ended the session and deleted the client's znodes. */
  readonly ended: boolean;
}

/**
 * Returns the unhealthy sessions on `service` at `t` nanoseconds, ordered by client. A session is unhealthy if it has
 * ended or its heartbeats have stopped.
 */
export function sessionsAt(model: RunModel, service: string, t: number): SessionState[] {
  const timeout = model.header.services.find(({ id }) => id === service)?.sessionTimeout;
  if (timeout === undefined) return [];
  const ends = sessionEnds(model, t);
  return model.clients.flatMap((lane): SessionState[] => {
    const { process, frozen, links, exit } = lane;
    const cuts = links.filter(({ kind, target }) => kind === 'cut' && target === `${process}>${service}`);
    const silences = [...frozen, ...cuts].filter((stretch) => covers(stretch, t)).map(({ from }) => from);
    if (exit?.killed && exit.time <= t) silences.push(exit.time);
    const since = Math.min(...silences);
    const silent = silences.length > 0 ? { since, timeout } : undefined;
    const ended = ends.has(process);
    return silent || ended ? [{ process, silent, ended }] : [];
  });
}

/** Returns the clients whose most recent session had ended by time `t`. Considers only sessions that owned a znode. */
function sessionEnds(model: RunModel, t: number): ReadonlySet<string> {
  const processes = new Map<string, string>();
  const ended = new Set<string>();
  const queued = modelOf(model).flatMap(({ key, nodes }) => nodes.filter(({ path }) => path !== key));
  const deletions = new Map(queued.map(({ path, to }) => [path, to]));
  for (const event of model.states) {
    if (typeof event.session !== 'string') continue;
    const deleted = event.value === null ? deletions.get(event.key) : undefined;
    if (Math.min(event.time, deleted ?? event.time) > t) continue;
    if (event.owner !== null) {
      processes.set(event.session, event.owner);
      ended.delete(event.owner);
    }
    const process = processes.get(event.session);
    if (event.value === null && event.cause === 'closeSession' && process) ended.add(process);
  }
  return ended;
}

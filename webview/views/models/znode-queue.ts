/** Queues of znodes, as a history tells them: who stands where, who watches what, and whose session is running out. */
import type { HistoryEvent } from '../../../src/protocol/history.ts';
import { memoizeByRun } from '../../model/memoize.ts';
import type { RunModel } from '../../model/run-model.ts';
import { covers } from '../../model/state-at-time.ts';

/** Times are ns of the run; `to` is undefined while it lasts. */
interface Lasting {
  readonly from: number;
  to: number | undefined;
}

export interface Node extends Lasting {
  readonly path: string;
  readonly owner: string | null;
}

export interface Watch extends Lasting {
  readonly process: string;
  readonly path: string;
  /** It has told of a change, rather than died with its client. */
  told: boolean;
}

interface Queue {
  readonly service: string;
  readonly key: string;
  readonly nodes: Node[];
  readonly watches: Watch[];
  /** When something in it went, by the server's word. */
  readonly ends: number[];
}

export interface QueueState {
  readonly service: string;
  readonly key: string;
  /** In the order in which they were made. */
  readonly nodes: readonly Node[];
  /** One a client: the latest that it has set. */
  readonly watches: readonly Watch[];
  /** Clients whose watches the last end of a node has set off. */
  readonly woken: ReadonlySet<string>;
}

/** What is told of one change arrives within this time of it, ns. */
const wave = 400e6;

const modelOf = memoizeByRun(queuesOf);

/** The queues of a run at `t`, ns. */
export function queuesAt(model: RunModel, t: number): QueueState[] {
  return modelOf(model).map(({ service, key, nodes, watches, ends }) => {
    const set = new Map<string, Watch>();
    for (const watch of watches) if (covers(watch, t)) set.set(watch.process, watch);
    const last = ends.findLast((end) => end <= t);
    const woken = watches.filter(
      ({ told, to }) =>
        told && last !== undefined && to !== undefined && to <= t && to > last - wave / 4 && to < last + wave,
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
  const isTold = model.services.some(({ kind }) => kind === 'zookeeper');
  for (const event of isTold ? model.events : []) {
    if (event.type !== 'state') continue;
    if (event.queue !== undefined) place(queueOf(event.service, event.queue), event);
    // A lock that is one node is a queue of one.
    else if (typeof event.session === 'string' && !event.value?.startsWith(`${event.key}/`))
      place(queueOf(event.service, event.key), event);
  }
  for (const queue of queues.values()) addWatches(model, queue);
  return [...queues.values()];
}

function place(queue: Queue, { key: path, value, owner, time }: Extract<HistoryEvent, { type: 'state' }>): void {
  const standing = queue.nodes.findLast((node) => node.path === path && node.to === undefined);
  if (value === null && standing) {
    standing.to = time;
    queue.ends.push(time);
  } else if (value !== null && !standing) {
    queue.nodes.push({ path, owner, from: time, to: undefined });
  }
}

/** Watches that clients have set on the queue or on what stands in it, until they told or their client ended. */
function addWatches(model: RunModel, queue: Queue): void {
  const told = new Map<number, number>();
  for (const event of model.events) if (event.type === 'watch') told.set(event.setBy, event.time);
  for (const { process, commands, exit, acquires } of model.clients) {
    for (const { op, parent, key, args, reply, outcome, from } of commands) {
      if (key !== queue.key && !key?.startsWith(`${queue.key}/`)) continue;
      if (outcome !== 'ok' || reply === null || !Array.isArray(args) || !args.includes('watch')) continue;
      // Who is in does not wait any more, whatever it has still set.
      const ends = [told.get(op), exit?.time, acquires.find((acquire) => acquire.op === parent)?.to];
      const to = Math.min(...ends.map((end) => end ?? Number.POSITIVE_INFINITY));
      const over = Number.isFinite(to) ? to : undefined;
      queue.watches.push({ process, path: key, from, to: over, told: told.get(op) !== undefined });
    }
  }
  queue.watches.sort((a, b) => a.from - b.from);
}

export interface SessionState {
  readonly process: string;
  /** The client cannot be heard: since when, and for how long a server waits, ns; undefined: it can. */
  readonly silent: { readonly since: number; readonly timeout: number } | undefined;
  /** The server has ended the session, and with it the client's nodes. */
  readonly ended: boolean;
}

/** The sessions at `service` that are in doubt or over at `t`, ns, in the order of the clients. */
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

/** Clients whose latest session, of those that a node told of, was over by `t`. */
function sessionEnds(model: RunModel, t: number): ReadonlySet<string> {
  const processes = new Map<string, string>();
  const ended = new Set<string>();
  for (const event of model.events) {
    if (event.type !== 'state' || event.time > t || typeof event.session !== 'string') continue;
    if (event.owner !== null) {
      processes.set(event.session, event.owner);
      ended.delete(event.owner);
    }
    const process = processes.get(event.session);
    if (event.value === null && event.cause === 'closeSession' && process) ended.add(process);
  }
  return ended;
}

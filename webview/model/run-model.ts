/**
 * The panel's model of a run, built from its history one event at a time. It is used for live runs, finished runs and
 * history files, and does not depend on the DOM.
 */

import { isAppRun } from '../../src/common/protocol/app/lab-info.ts';
import { faults } from '../../src/common/protocol/faults.ts';
import type {
  Completion,
  Fault,
  HistoryEvent,
  Invoke,
  Life,
  RunHeader,
  ServerState,
  Verdict,
} from '../../src/common/protocol/history.ts';
import type { DataAnnotations } from '../../src/common/protocol/lab-data-annotations.ts';
import { isDatabase } from '../../src/common/protocol/server-kinds.ts';
import { ChangeAttribution } from './change-attribution.ts';
import { ChangeCauses } from './change-causes.ts';
import { ChangeDating } from './change-dating.ts';
import { DatabaseLanes } from './database-lanes.ts';
import { applyState } from './key-spans.ts';
import { KeyWrites } from './key-writes.ts';
import { skipLeases, updateHolds } from './leases.ts';
import { RowCommits } from './row-commits.ts';
import type { ClientLane, FaultSpan, KeyLane, Operation, ServiceLane, Span } from './run-types.ts';
import { insertInto, insertSorted, timeOf } from './sorted-lists.ts';

/** The time that an observer may need to reconnect after a server has restarted, in nanoseconds. */
const reconnectTime = 500e6;

export class RunModel {
  readonly header: RunHeader;
  /** The lab's description of its tables and streams. */
  readonly annotations: DataAnnotations;
  readonly clients: readonly ClientLane[];
  readonly services: readonly ServiceLane[];
  readonly operations = new Map<number, Operation>();
  readonly faults: FaultSpan[] = [];
  /** The events of each fault, by fault ID. */
  readonly faultEvents = new Map<number, Fault[]>();
  /**
   * All events except the verdict, sorted by time. This list is used to move the playhead from one event to the next.
   */
  readonly events: HistoryEvent[] = [];
  /** All events in the order in which they were added, so that readers can process only the new ones. */
  readonly received: HistoryEvent[] = [];
  /** The causes of each server's changes. */
  readonly causes = new Map<string | undefined, ChangeCauses>();
  verdict: Verdict | undefined;
  /** Time of the first operation in nanoseconds. */
  start = Number.POSITIVE_INFINITY;
  /** Time of the last event in nanoseconds. */
  end = 0;
  /** Number of events added. */
  size = 0;
  readonly #effects = new ChangeAttribution();
  readonly #databases = new Map<string | undefined, DatabaseLanes>();
  readonly #datings = new Map<string | undefined, ChangeDating>();
  /** The lanes of the servers that are not databases. Reading them from here does not trigger dating. */
  readonly #keys = new Map<string, KeyLane[]>();
  /** The servers that are not databases, and can therefore hold leases. */
  readonly #lockServers: readonly ServiceLane[];

  constructor(header: RunHeader, events: readonly HistoryEvent[] = [], annotations: DataAnnotations = {}) {
    this.annotations = annotations;
    this.header = header;
    this.clients = header.processes.map((process, ordinal) => ({
      process,
      ordinal,
      ready: undefined,
      exit: undefined,
      deaths: [],
      acquires: [],
      holds: [],
      works: [],
      releases: [],
      commands: [],
      frozen: [],
      links: [],
    }));
    this.services = header.services.map(({ id, kind, group }) => {
      const causes = new ChangeCauses(
        isDatabase(kind) ? new RowCommits() : new KeyWrites(this.faults),
        () => this.start,
      );
      const database = isDatabase(kind) ? new DatabaseLanes(id, causes) : undefined;
      const dating = !database && header.parts ? new ChangeDating(causes) : undefined;
      const keys: KeyLane[] = [];
      this.causes.set(id, causes);
      if (database) this.#databases.set(id, database);
      else this.#keys.set(id, keys);
      if (dating) this.#datings.set(id, dating);
      return {
        service: id,
        kind,
        grouped: group !== undefined,
        down: [],
        get keys() {
          dating?.apply(keys);
          return database?.lanes ?? keys;
        },
      };
    });
    this.#lockServers = this.services.filter(({ kind }) => !isDatabase(kind));
    for (const event of events) this.add(event);
  }

  client(process: string): ClientLane | undefined {
    return this.clients.find((lane) => lane.process === process);
  }

  service(id: string): ServiceLane | undefined {
    return this.services.find((lane) => lane.service === id);
  }

  /**
   * Returns whether a server stores rows rather than locks. Rows are labeled with their content, while locks are
   * labeled with their owner.
   */
  holdsRows(service: string): boolean {
    return this.header.parts !== undefined || isDatabase(this.service(service)?.kind);
  }

  /** Returns the names of a client's links. If the history lists no links, assumes one link to each server. */
  linksOf(process: string): string[] {
    const links = this.header.links ?? this.services.map(({ service }) => `${process}>${service}`);
    return links.filter((name) => name.startsWith(`${process}>`));
  }

  /** Adds an event. Events may arrive slightly out of order and are inserted by time. */
  add(event: HistoryEvent): void {
    // In a run of the user's service, states only record the results of checks.
    if (event.type === 'state' && isAppRun(this)) return;
    this.size++;
    this.received.push(event);
    if (event.time > this.end) this.end = event.time;
    if (event.type === 'verdict') this.verdict = event;
    else insertSorted(this.events, event, (e) => e.time);
    switch (event.type) {
      case 'invoke':
        return this.#invoke(event);
      case 'ok':
      case 'fail':
      case 'info':
        return this.#complete(event);
      case 'fault':
        return this.#fault(event);
      case 'state':
        return this.#state(event);
      case 'life':
        return this.#life(event);
    }
  }

  #invoke(event: Invoke): void {
    const operation: Operation = {
      op: event.op,
      parent: event.parent,
      process: event.process,
      name: event.operation,
      service: event.service,
      key: event.key,
      args: event.value,
      line: event.line,
      from: event.time,
      to: undefined,
      outcome: 'pending',
      reply: undefined,
      token: undefined,
      fence: undefined,
      error: undefined,
    };
    this.operations.set(event.op, operation);
    this.start = Math.min(this.start, event.time);
    this.causes.get(operation.service)?.sent(operation);
    this.#databases.get(operation.service)?.sent(operation);
    const lane = this.client(event.process);
    if (!lane) return;
    lane.ready ??= event.time;
    insertSorted(listFor(lane, operation.name), operation, (o) => o.from);
    if (operation.name !== 'release') return;
    const hold = lane.holds.findLast((h) => h.until === undefined && h.key === operation.key);
    if (!hold) return;
    hold.until = event.time;
    hold.release = operation;
  }

  #complete(event: Completion): void {
    const operation = this.operations.get(event.op);
    if (!operation) return;
    operation.to = event.time;
    operation.outcome = event.type;
    operation.reply = event.value;
    operation.token = event.token;
    operation.fence = event.fence;
    operation.error = event.error;
    this.causes.get(operation.service)?.completed(operation);
    this.#datings.get(operation.service)?.completed(operation);
    this.#databases.get(operation.service)?.invalidate();
    const lane = this.client(event.process);
    if (lane && event.operation === 'acquire' && event.type === 'ok') {
      lane.holds.push({
        process: event.process,
        key: event.key ?? operation.key,
        token: event.token,
        from: event.time,
        leaseEnd: undefined,
        leases: [],
        expectedEnd: event.lease ? event.lease.from + event.lease.length : undefined,
        sessionEnded: false,
        acquire: operation,
        until: lane.exit?.time,
        release: undefined,
      });
      this.#updateHolds(lane);
    }
    if (operation.parent !== undefined) this.#effects.completed(operation, this.operations.get(operation.parent));
  }

  #fault(event: Fault): void {
    insertInto(this.faultEvents, event.id, event, timeOf);
    const [process] = event.target.split('>');
    const client = this.client(process ?? '');
    const service = this.service(event.target);
    if (event.phase === 'end') {
      for (const list of [this.faults, client?.frozen, client?.links, service?.down]) {
        const stretch = list?.findLast((s) => s.id === event.id && s.kind === event.fault);
        if (stretch && stretch.to === undefined) stretch.to = event.time;
        if (stretch && event.length !== undefined) this.#skipped(stretch, event.length);
      }
      return;
    }
    const { id, fault: kind, target, by, at, error, time: from } = event;
    const stretch: FaultSpan = { id, kind, target, by, at, ...(error && { error }), from, to: undefined };
    this.faults.push(stretch);
    if (service && faults[kind].server?.silences) service.down.push(stretch);
    else if (client && event.target.includes('>')) client.links.push(stretch);
    else if (client && faults[kind].client?.silences) client.frozen.push(stretch);
  }

  #skipped(skip: FaultSpan, length: number): void {
    skip.length = length;
    skipLeases(skip, this.clients, this.#lockServers);
    for (const client of this.clients) this.#updateHolds(client);
  }

  #updateHolds(client: ClientLane | undefined): void {
    if (client) updateHolds(client, this.#lockServers);
  }

  #life(event: Life): void {
    const { of, phase, time } = event;
    const lane = this.client(of);
    if (!lane) return;
    if (phase === 'ready') {
      if (lane.exit) lane.deaths.push({ time: lane.exit.time, back: time });
      else lane.ready = time;
      lane.exit = undefined;
    }
    if (phase === 'exit') {
      lane.exit = { time, reason: event.reason, killed: event.reason?.startsWith('SIG') ?? false };
      for (const hold of lane.holds) hold.until ??= time;
      for (const stretch of lane.frozen) stretch.to ??= time;
    }
    // Record a pause only if it was not injected. An injected freeze has already been recorded from its fault event.
    if (phase === 'paused' && !lane.frozen.some((s) => s.kind === 'freeze' && s.to === undefined)) {
      lane.frozen.push({ id: -1, kind: 'pause', target: of, by: undefined, from: time, to: undefined });
    }
    if (phase === 'resumed') {
      const pause = lane.frozen.findLast((s) => s.kind === 'pause' && s.to === undefined);
      if (pause) pause.to = time;
    }
  }

  /**
   * Records that a client lost its lock because its session expired. Does nothing if the client had already stopped
   * acting as the holder.
   */
  #sessionEnded(process: string | null, key: string, time: number): void {
    const hold = this.client(process ?? '')?.holds.findLast((h) => h.key === key);
    if (!hold || hold.from > time || (hold.until !== undefined && hold.until <= time)) return;
    hold.leaseEnd = time;
    hold.sessionEnded = true;
  }

  /** Returns when a key was lost in a restart. The observer notices the loss only after it has reconnected. */
  #lossOf({ service, value, cause, time }: ServerState, span: Span | undefined): number | undefined {
    if (value !== null || cause !== 'seen' || !span) return undefined;
    const restart = this.faults.findLast(
      ({ kind, target, from }) => kind === 'restart-empty' && target === service && from > span.from && from < time,
    );
    return restart && time - (restart.to ?? time) < reconnectTime ? restart.from : undefined;
  }

  #state(event: ServerState): void {
    this.causes.get(event.service)?.observed(event);
    // Skip the individual znodes in a queue. The timeline draws the whole queue as a single key, with the first client
    // as its owner. Also skip cluster roles, which are shown in a separate diagram.
    if (event.queue !== undefined || event.key === 'replication' || event.key === 'standing') return;
    this.#databases.get(event.service)?.observed(event);
    const keys = this.#keys.get(event.service);
    if (!keys) return;
    let row = keys.findLast((k) => k.key === event.key);
    if (!row) {
      row = { service: event.service, key: event.key, spans: [] };
      keys.push(row);
    }
    const previous = row.spans.at(-1);
    const change = applyState(row, { state: event, time: this.#lossOf(event, previous) ?? event.time });
    if (change) this.#effects.changed(change);
    if (change) this.#datings.get(event.service)?.changed(change, event);
    if (change?.cause === 'closeSession' && previous?.end === change)
      this.#sessionEnded(previous.owner, event.key, event.time);
    this.#updateHolds(this.client(row.spans.at(-1)?.owner ?? ''));
  }
}

function listFor(lane: ClientLane, name: string): Operation[] {
  if (name === 'acquire') return lane.acquires;
  if (name === 'release') return lane.releases;
  if (name === 'work') return lane.works;
  return lane.commands;
}

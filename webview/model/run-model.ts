/** Extends the shared run model with the lanes that the panel draws. It does not depend on the DOM. */

import { isAppRun } from '../../src/common/course/service-lab-info.ts';
import { faults } from '../../src/common/faults/faults.ts';
import type {
  Completion,
  Fault,
  HistoryEvent,
  Life,
  RunHeader,
  ServerState,
  Verdict,
} from '../../src/common/protocol/history.ts';
import type { DataAnnotations } from '../../src/common/protocol/lab-data-annotations.ts';
import type { Position } from '../../src/common/protocol/step/step-state.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { RunModel as SharedRunModel } from '../../src/common/run-model/run-model.ts';
import { insertSorted, timeOf } from '../../src/common/run-model/sorted-lists.ts';
import { isDatabase } from '../../src/common/servers/server-kinds.ts';
import { ChangeDating } from './change-dating.ts';
import { databaseLanes } from './database-lanes.ts';
import { applyState } from './key-spans.ts';
import { LaneChange } from './lane-change.ts';
import { skipLeases, updateHolds } from './leases.ts';
import type { ClientLane, FaultSpan, KeyLane, ServiceLane, Span } from './run-types.ts';

/** The time that an observer may need to reconnect after a server has restarted, in nanoseconds. */
const reconnectTime = 500e6;

export class RunModel extends SharedRunModel {
  readonly header: RunHeader;
  /** The lab's description of its tables and streams. */
  readonly annotations: DataAnnotations;
  readonly clients: readonly ClientLane[];
  readonly services: readonly ServiceLane[];
  /**
   * All events except the verdict, sorted by time. This list is used to move the playhead from one event to the next.
   */
  readonly events: HistoryEvent[] = [];
  verdict: Verdict | undefined;
  /** Set if the run is displayed in step mode. */
  position: Position | undefined;
  /** The lanes of each database that has had no event since they were built. */
  readonly #databases = new Map<string | undefined, KeyLane[]>();
  readonly #datings = new Map<string | undefined, ChangeDating>();
  /** The lanes of the servers that are not databases. Reading them from here does not trigger dating. */
  readonly #keys = new Map<string, KeyLane[]>();
  /** The servers that are not databases, and can therefore hold leases. */
  readonly #lockServers: readonly ServiceLane[];

  constructor(header: RunHeader, events: readonly HistoryEvent[] = [], annotations: DataAnnotations = {}) {
    super();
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
      const dating = !isDatabase(kind) && header.parts ? new ChangeDating(this) : undefined;
      const keys: KeyLane[] = [];
      const lanes = (): KeyLane[] => (isDatabase(kind) ? this.#databaseLanes(id) : keys);
      if (!isDatabase(kind)) this.#keys.set(id, keys);
      if (dating) this.#datings.set(id, dating);
      return {
        service: id,
        kind,
        grouped: group !== undefined,
        down: [],
        get keys() {
          dating?.apply(keys);
          return lanes();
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

  /** Returns the names of a client's links. */
  linksOf(process: string): string[] {
    return this.header.links?.filter((name) => name.startsWith(`${process}>`)) ?? [];
  }

  override add(event: HistoryEvent): void {
    // In a run of the user's service, states only record the results of checks.
    if (event.type === 'state' && isAppRun(this)) return;
    super.add(event);
    if (event.type === 'verdict') this.verdict = event;
    else insertSorted(this.events, event, timeOf);
    const operation = 'op' in event ? this.operations.get(event.op) : undefined;
    this.#databases.delete(event.type === 'state' ? event.service : operation?.service);
    if (operation?.completion) this.#complete(operation, operation.completion);
    else if (operation) this.#invoke(operation);
    else if (event.type === 'fault') this.#fault(event);
    else if (event.type === 'state') this.#state(event);
    else if (event.type === 'life') this.#life(event);
  }

  /** Number of events added. */
  get size(): number {
    return this.received.length;
  }

  #databaseLanes(service: string): KeyLane[] {
    const lanes = this.#databases.get(service) ?? databaseLanes(this, service);
    this.#databases.set(service, lanes);
    return lanes;
  }

  #invoke(operation: RunOperation): void {
    const lane = this.client(operation.process);
    if (!lane) return;
    lane.ready ??= operation.from;
    insertSorted(listFor(lane, operation.name), operation, (o) => o.from);
    if (operation.name !== 'release') return;
    const hold = lane.holds.findLast((h) => h.until === undefined && h.key === operation.key);
    if (!hold) return;
    hold.until = operation.from;
    hold.release = operation;
  }

  #complete(operation: RunOperation, event: Completion): void {
    this.#datings.get(operation.service)?.completed(operation);
    const lane = this.client(operation.process);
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
  }

  #fault(event: Fault): void {
    const fault = this.faults.findLast(({ begin, end }) => begin === event || end === event);
    if (fault?.length !== undefined) this.#skipped(fault);
    if (!fault || fault.end) return;
    const [source = '', receiver] = fault.target.split('>');
    const { server, client } = faults[fault.kind];
    const service = this.service(fault.target);
    if (service && server?.silences) service.down.push(fault);
    else if (receiver !== undefined) this.client(source)?.links.push(fault);
    else if (client?.silences) this.client(source)?.frozen.push(fault);
  }

  #skipped(skip: FaultSpan): void {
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
      for (const pause of lane.frozen) if (pause.to === Infinity) pause.to = time;
    }
    // Record a pause only if it was not injected. An injected freeze has already been recorded from its fault event.
    if (phase === 'paused' && !lane.frozen.some((s) => s.kind === 'freeze' && s.to === Infinity)) {
      lane.frozen.push({ kind: 'pause', target: of, from: time, to: Infinity });
    }
    if (phase === 'resumed') {
      const pause = lane.frozen.findLast((s) => s.kind === 'pause' && s.to === Infinity);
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
    return restart && time - restart.to < reconnectTime ? restart.from : undefined;
  }

  #state(event: ServerState): void {
    // Skip the individual znodes in a queue. The timeline draws the whole queue as a single key, with the first client
    // as its owner. Also skip cluster roles, which are shown in a separate diagram.
    if (event.queue !== undefined || event.key === 'replication' || event.key === 'standing') return;
    const keys = this.#keys.get(event.service);
    if (!keys) return;
    let row = keys.findLast((k) => k.key === event.key);
    if (!row) {
      row = { service: event.service, key: event.key, spans: [] };
      keys.push(row);
    }
    const previous = row.spans.at(-1);
    const change = new LaneChange(this, event, this.#lossOf(event, previous));
    if (applyState(row, change)) this.#datings.get(event.service)?.changed(change);
    if (event.cause === 'closeSession' && previous?.end === change)
      this.#sessionEnded(previous.owner, event.key, event.time);
    this.#updateHolds(this.client(row.spans.at(-1)?.owner ?? ''));
  }
}

function listFor(lane: ClientLane, name: string): RunOperation[] {
  if (name === 'acquire') return lane.acquires;
  if (name === 'release') return lane.releases;
  if (name === 'work') return lane.works;
  return lane.commands;
}

/**
 * Lookup tables over a run's whole history, and the selection of events for which rows are built. The tables grow with
 * the run, so the cost of building rows depends only on the size of the selection.
 */
import { mine } from '../../../src/common/protocol/catalogue.ts';
import type { HistoryEvent, ServerState } from '../../../src/common/protocol/history.ts';
import { tableOf } from '../../model/json-rows.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { Operation } from '../../model/run-types.ts';
import { insertInto, lastIndex, latestAt, startTime, timeOf } from '../../model/sorted-lists.ts';
import { type Columns, columnsOf } from './columns.ts';
import { RequestIds } from './request-ids.ts';

export const isCall = ({ name }: Operation): boolean => name.startsWith('call ');

/** A lab's files have relative paths. The learner's file has an absolute path, or starts with '~' in a stored history. */
const isLearnerFile = (path: string): boolean => /^(~|[a-z]:)?[\\/]/i.test(path);

function testedFileOf({ header, verdict }: RunModel, files: readonly string[]): string | undefined {
  const stemOf = (path: string): string => path.replace(/^.*[\\/]|\.\w+$/g, '');
  const blamed = verdict?.line?.file;
  const own = [blamed ?? '', ...files].find(isLearnerFile);
  const named = (stem: string): string | undefined => files.find((file) => stemOf(file) === stem);
  return named(stemOf(header.client)) ?? (header.client === mine ? own : undefined) ?? named('solution') ?? blamed;
}

export class RunIndex {
  readonly model: RunModel;
  readonly columns: Columns;
  readonly requests = new RequestIds();
  /** The selected operations, sorted by start time. */
  operations: readonly Operation[] = [];
  /** The selected states, sorted by time. */
  states: readonly ServerState[] = [];
  /** The states that were observed before the first operation. */
  readonly initialStates: ServerState[] = [];
  /** The servers that report a role in a consensus cluster. */
  readonly clusterMembers = new Set<string>();
  /** The first delivery of each message to each process. It is recorded when the delivery is labeled. */
  readonly deliveries = new Map<string, string>();
  /** The `index` of each event that must have a row. */
  readonly cited = new Set<number>();
  /** The `index` of the event that the verdict blames. */
  blamed: number | undefined;
  /** The file that contains the code under test, if any command came from it. */
  testedFile: string | undefined;
  readonly #byIndex = new Map<number, HistoryEvent>();
  readonly #events = new Map<number, number[]>();
  readonly #children = new Map<number | undefined, Operation[]>();
  readonly #waits = new Map<string, ServerState[]>();
  readonly #files = new Set<string>();
  #size = 0;

  constructor(model: RunModel) {
    this.model = model;
    this.columns = columnsOf(model);
  }

  /** Indexes the run's new events. Then selects `events`, with their operations, causes and enclosing requests. */
  select(events: Iterable<HistoryEvent>): void {
    const { model } = this;
    for (const event of model.received.slice(this.#size)) this.#add(event);
    this.#size = model.size;
    const operations = new Set<Operation>();
    const states: ServerState[] = [];
    for (const event of events) {
      if (event.type === 'state') states.push(event);
      for (let one = this.operationOf(event); one && !operations.has(one); one = this.parentOf(one))
        operations.add(one);
    }
    this.operations = [...operations].sort((a, b) => a.from - b.from);
    this.states = states.sort((a, b) => a.time - b.time || a.index - b.index);
    for (const one of this.operations)
      this.requests.assign(one, latestAt(this.#children.get(one.parent) ?? [], one.from - 1));
    this.testedFile = testedFileOf(model, [...this.#files]);
    if (model.verdict) this.#findCitations();
  }

  eventAt(index: number): HistoryEvent | undefined {
    return this.#byIndex.get(index);
  }

  /** Returns the operation that an event belongs to, or the command that caused a state. */
  operationOf(event: HistoryEvent | undefined): Operation | undefined {
    if (event?.type === 'state') return this.model.causes.get(event.service)?.causeOf(event)?.command;
    return event && 'op' in event ? this.model.operations.get(event.op) : undefined;
  }

  /** Returns the `index` of an operation's invocation, as a list. */
  startOf({ op }: Operation): number[] {
    return this.#events.get(op)?.slice(0, 1) ?? [];
  }

  /** Returns the `index` of an operation's completion, or an empty list if it is pending. */
  endOf({ op }: Operation): number[] {
    return this.#events.get(op)?.slice(1) ?? [];
  }

  isCited({ op }: Operation): boolean {
    return this.#events.get(op)?.some((index) => this.cited.has(index)) ?? false;
  }

  parentOf(operation: Operation | undefined): Operation | undefined {
    return this.model.operations.get(operation?.parent ?? -1);
  }

  childrenOf({ op }: Operation): readonly Operation[] {
    return this.#children.get(op) ?? [];
  }

  /** Returns whether a statement had to wait for a lock. */
  wasBlocked({ service, process, from, to = Infinity }: Operation): boolean {
    const waits = this.#waits.get(`${service} waiting/${process}`) ?? [];
    const wait = waits[lastIndex(waits, from, timeOf) + 1];
    return wait !== undefined && Math.min(wait.since ?? Infinity, wait.time) < to;
  }

  /** Returns whether a key is a stream of half messages or an entry in one. */
  isHalfMessage(key: unknown): boolean {
    const streams = this.model.annotations.halfMessages ?? [];
    return typeof key === 'string' && streams.some(({ stream }) => stream === key || stream === tableOf(key));
  }

  #add(event: HistoryEvent): void {
    const operation = 'op' in event ? this.model.operations.get(event.op) : undefined;
    this.#byIndex.set(event.index, event);
    this.requests.add(event, operation);
    if (event.type === 'state') {
      const { service, key, value, time } = event;
      if (time <= this.model.start) this.initialStates.push(event);
      if (key === 'standing') this.clusterMembers.add(service);
      if (value !== null && tableOf(key) === 'waiting') insertInto(this.#waits, `${service} ${key}`, event, timeOf);
    }
    if (!operation) return;
    this.#events.set(operation.op, [...this.startOf(operation), event.index]);
    if (event.type === 'invoke') insertInto(this.#children, operation.parent, operation, startTime);
    if (operation.line) this.#files.add(operation.line.file);
  }

  #findCitations(): void {
    // If a whole request is blamed, its result is at fault rather than its arrival.
    const guilty = this.model.operations.get(this.model.verdict?.guilty ?? -1);
    this.blamed = guilty && this.#events.get(guilty.op)?.at(guilty.service === undefined ? -1 : 0);
    const { summary, operations = [], interval } = this.model.verdict ?? {};
    const bounds = [interval?.from ?? -1, interval?.to ?? -1];
    const changes = this.states.filter(({ cause }) => cause !== 'seen');
    const evidence = summary
      ? [...summary.evidence, summary.decisive]
      : [
          ...operations.slice(0, 6).map((op) => this.#events.get(op)?.at(-1)),
          ...bounds.map((at) => changes.find(({ time, since }) => time === at || since === at)?.index),
        ];
    for (const index of [...evidence, this.blamed]) {
      if (index !== undefined) this.cited.add(index);
    }
  }
}

/** Lookup tables over a run's history, which keep the construction of the diagram linear in the number of events. */
import type { ServerState } from '../../../src/protocol/history.ts';
import { asRow, fieldOf, parseRow, rowIdOf, tableOf } from '../../model/json-rows.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { Operation } from '../../model/run-types.ts';
import { type Columns, columnsOf } from './columns.ts';

export const isCall = ({ name }: Operation): boolean => name.startsWith('call ');
export const argumentsOf = ({ args }: Operation): readonly unknown[] => (Array.isArray(args) ? args : []);
export const isStreamEntry = (key: string): boolean => /\/\d{10,}-\d+$/.test(key);

/** Returns the order or request ID in a request or message, or '' if it has none. */
export function requestIdIn(request: unknown): string {
  const fields = asRow(request);
  const ids = fields ? ['order', 'id', 'transaction', 'branch', 'key'].map((name) => fields[name]) : [];
  return ids.find((id): id is string => typeof id === 'string' && id.length <= 40) ?? '';
}

function testedFileOf({ header, verdict }: RunModel, operations: readonly Operation[]): string | undefined {
  const stemOf = (path: string): string => path.replace(/^.*[\\/]|\.\w+$/g, '');
  const files = new Set(operations.map(({ line }) => line?.file ?? ''));
  return [...files].find((file) => [stemOf(header.client), 'solution'].includes(stemOf(file))) ?? verdict?.line?.file;
}

export class RunIndex {
  readonly model: RunModel;
  readonly columns: Columns;
  /** All operations, sorted by start time. */
  readonly operations: Operation[] = [];
  readonly states: ServerState[] = [];
  /** The `index` of each event that must have a row. */
  readonly cited = new Set<number>();
  /** The `index` of the event that the verdict blames. */
  readonly blamed: number | undefined;
  /** The file that contains the code under test, if any command came from it. */
  readonly testedFile: string | undefined;
  /** The payload of each stream entry, by entry ID. */
  readonly payloads = new Map<string, unknown>();
  readonly #events = new Map<number, number[]>();
  readonly #children: ReadonlyMap<number | undefined, Operation[]>;
  /** Maps request IDs, and the IDs of the messages about those requests, to request IDs. */
  readonly #knownIds = new Map<string, string>();
  readonly #requestIds = new Map<number | undefined, string>();

  constructor(model: RunModel) {
    this.model = model;
    this.columns = columnsOf(model);
    for (const event of model.events) {
      if (event.type === 'state') this.states.push(event);
      else if ('op' in event) {
        const indexes = this.#events.get(event.op) ?? [];
        indexes[event.type === 'invoke' ? 0 : 1] = event.index;
        this.#events.set(event.op, indexes);
        const operation = event.type === 'invoke' && model.operations.get(event.op);
        if (operation) this.operations.push(operation);
      }
    }
    this.#children = Map.groupBy(this.operations, ({ parent }) => parent);
    this.#findRequestIds();
    // If a whole request is blamed, its result is at fault rather than its arrival.
    const guilty = model.operations.get(model.verdict?.guilty ?? -1);
    this.blamed = guilty && this.#events.get(guilty.op)?.at(guilty.service === undefined ? -1 : 0);
    this.testedFile = testedFileOf(model, this.operations);
    this.#findCitations();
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

  /** Returns the ID of the order or request that an operation works on, or '' if it is unknown. */
  requestIdOf(op: number | undefined): string {
    return this.#requestIds.get(op) ?? '';
  }

  /** Returns the first request that a text refers to, or '' if there is none. */
  requestIdMentioned(words: string): string {
    const known = words
      .slice(0, 600)
      .match(/[\w-]+/g)
      ?.find((word) => this.#knownIds.has(word));
    return this.#knownIds.get(known ?? '') ?? '';
  }

  /** Returns whether a key is a stream of half messages or an entry in one. */
  isHalfMessage(key: unknown): boolean {
    const streams = this.model.annotations.halfMessages ?? [];
    return typeof key === 'string' && streams.some(({ stream }) => stream === key || stream === tableOf(key));
  }

  #findRequestIds(): void {
    for (const { args } of this.#children.get(undefined) ?? []) {
      const id = requestIdIn(args);
      if (id) this.#knownIds.set(id, id);
    }
    if (this.#knownIds.size === 0) return;
    const addEntry = (entry: string, json: string): void => {
      if (this.payloads.has(entry)) return;
      this.payloads.set(entry, parseRow(json));
      this.#knownIds.set(entry, this.requestIdMentioned(json));
    };
    for (const { key, value } of this.states) {
      if (value && isStreamEntry(key)) addEntry(rowIdOf(key), fieldOf(parseRow(value), 'payload') || value);
    }
    for (const command of this.operations) {
      const last = argumentsOf(command).at(-1);
      if (command.name === 'redis.xadd' && typeof command.reply === 'string' && typeof last === 'string')
        addEntry(command.reply, last);
    }
    // A background loop works on one request after another, so a command without an ID continues the previous one.
    const latest = new Map<number | undefined, string>();
    for (const { op, parent, args, reply } of this.operations) {
      const own = requestIdIn(args);
      const id =
        parent === undefined || this.#knownIds.has(own)
          ? own
          : this.requestIdOf(parent) || this.requestIdMentioned(JSON.stringify([args, reply])) || latest.get(parent);
      this.#requestIds.set(op, id ?? '');
      latest.set(parent, id ?? '');
    }
  }

  #findCitations(): void {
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

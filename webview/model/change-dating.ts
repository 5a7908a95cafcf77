/**
 * Dates the changes on a broker, a registry or Redis in a run with services. Observers report them late, so each change
 * moves back to the first response that proves it: the response to its cause, or to a read that returned it.
 */
import type { ServerState } from '../../src/common/protocol/history.ts';
import { confirmedAt } from '../../src/common/run-model/cause-matching.ts';
import {
  addressOf,
  argumentsOf,
  entryIdsIn,
  fieldOf,
  isStreamEntry,
  parseRow,
} from '../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import type { RunModel } from '../../src/common/run-model/run-model.ts';
import { insertInto, lastIndex } from '../../src/common/run-model/sorted-lists.ts';
import type { LaneChange } from './lane-change.ts';
import type { KeyLane } from './run-types.ts';

export class ChangeDating {
  readonly #model: RunModel;
  readonly #contents = new Map<LaneChange, string>();
  /** The reads that returned each message or value, in the order of their responses. */
  readonly #reads = new Map<string, RunOperation[]>();
  /** The first change that reported each message or value. */
  readonly #firstReports = new Map<string, LaneChange>();
  #isStale = false;

  constructor(model: RunModel) {
    this.#model = model;
  }

  completed(command: RunOperation): void {
    if (command.outcome === 'ok')
      for (const content of contentsRead(command)) insertInto(this.#reads, content, command, confirmedAt);
    this.#isStale = true;
  }

  changed(change: LaneChange): void {
    const content = contentOf(change.state);
    this.#contents.set(change, content);
    if (!this.#firstReports.has(content)) this.#firstReports.set(content, change);
    this.#isStale = true;
  }

  /** Updates the times in the server's lanes, while keeping each key's changes in order. */
  apply(lanes: readonly KeyLane[]): void {
    if (!this.#isStale) return;
    this.#isStale = false;
    for (const { spans } of lanes) {
      let next = Infinity;
      for (const [i, span] of [...spans.entries()].reverse()) {
        const { begin, end } = span;
        const previous = spans[i - 1];
        const before = previous?.end === begin ? previous.begin : previous?.end;
        const from = this.#timeOf(begin, before?.observed ?? 0);
        if (end?.state.value === null) {
          const to = this.#timeOf(end, begin.observed);
          // RocketMQ can keep checking a half message for a while after its commit or rollback.
          end.time = Math.min(next, to < from && end.cause === 'ended' ? end.observed : to);
        }
        span.to = end?.time;
        begin.time = Math.min(span.to ?? next, from);
        span.from = begin.time;
        next = begin.time;
      }
    }
  }

  /** @param previous when the key's previous value was observed */
  #timeOf(change: LaneChange, previous: number): number {
    const content = this.#contents.get(change) ?? '';
    const cause = this.#model.causeOf(change.state);
    // An earlier read may have returned an earlier occurrence of the same value.
    const earliest = cause?.command.from ?? (this.#firstReports.get(content) === change ? 0 : previous);
    const reads = this.#reads.get(content) ?? [];
    return Math.min(
      change.observed,
      confirmedAt(change.by),
      confirmedAt(reads[lastIndex(reads, earliest, confirmedAt) + 1]),
    );
  }
}

const delivery = (message: unknown): string => `delivery ${fieldOf(message, 'key')}`;
const statusCheck = (message: unknown): string => `check ${fieldOf(message, 'key')} ${fieldOf(message, 'checks')}`;

/** Identifies the message or value in a state, in the same format as {@link contentsRead}. */
function contentOf({ key, value, cause }: ServerState): string {
  if (value === null) return '';
  if (cause === 'delivered') return delivery(parseRow(value));
  if (cause === 'checked') return statusCheck(parseRow(value));
  return isStreamEntry(key) ? key : `${key} ${value}`;
}

function contentsRead(command: RunOperation): string[] {
  const { name, reply } = command;
  if (!reply) return [];
  if (name === 'rocketmq.receive') return [delivery(reply)];
  if (name === 'rocketmq.check') return [statusCheck(reply)];
  const args = argumentsOf(command);
  const [target] = args;
  // Entry IDs are unique only within a stream, so a read of several streams proves nothing.
  if (/^streams$/i.test(String(args.at(-3)))) return entryIdsIn(reply).map((id) => `${args.at(-2)}/${id}`);
  if (!name.endsWith('.get') || typeof target !== 'string') return [];
  // Consul forwards a read to its leader, unless the read allows stale data.
  const key = name === 'consul.get' ? /([^/?]+)\?.*\bstale\b/.exec(target)?.[1] : target;
  const values = [reply].flat().map(addressOf);
  return key && values.every((value) => typeof value === 'string') ? [`${key} ${values.sort().join(', ')}`] : [];
}
